package io.lattice.statemachine.raft;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.security.MessageDigest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.MD5FileUtil;
import org.jspecify.annotations.Nullable;

/// Defines the protocol for resumable snapshot transfers from a leader to a follower.
///
/// A snapshot is sent on Ratis' `installSnapshot` stream, as chunks of the files of a RocksDB
/// checkpoint. The last chunk of each file carries the MD5 digest of the whole file. So that an
/// interrupted transfer can resume, two requests without chunks are sent first:
///
/// 1. The response to request 0 lists what the follower has already received from this leader.
/// 2. Request 1 lists the files of the checkpoint that the leader has then chosen. The follower
///    deletes all others.
///
/// The leader starts each file at the offset where the follower's copy ends. A [Listing] travels in
/// a protobuf field that Ratis does not know. A node that speaks only Ratis' protocol therefore
/// ignores it, and receives or sends whole files.
///
/// A follower whose store is damaged asks for a snapshot by rejecting a heartbeat as if its log were
/// empty, which every leader understands. Another such field says that its log is intact. A leader that
/// knows this field keeps sending entries during the transfer.
public final class SnapshotWire {
    /// The size of a chunk. It is less than half of the garbage collector's smallest region, so
    /// that a chunk is not a humongous object.
    public static final int CHUNK_BYTES = 256 << 10;

    private static final int LISTING_FIELD = 1000;

    private static final int REPAIR_FIELD = 1001;

    private SnapshotWire() {}

    /// Turns the response to a heartbeat into a request for a snapshot.
    static AppendEntriesReplyProto askForRepair(AppendEntriesReplyProto response) {
        return response.toBuilder()
                .setServerReply(response.getServerReply().toBuilder().setSuccess(false))
                .setResult(AppendEntriesReplyProto.AppendResult.INCONSISTENCY)
                .setNextIndex(0)
                .setFollowerCommit(-1)
                .setMatchIndex(-1)
                .setUnknownFields(
                        UnknownFieldSet.newBuilder()
                                .addField(
                                        REPAIR_FIELD,
                                        UnknownFieldSet.Field.newBuilder().addVarint(1).build())
                                .build())
                .build();
    }

    /// Returns whether a rejection only asks for a snapshot with which to repair a store.
    public static boolean asksForRepair(AppendEntriesReplyProto response) {
        return response.getUnknownFields().hasField(REPAIR_FIELD);
    }

    /// A list of a checkpoint's files with their lengths, exchanged to resume a transfer.
    ///
    /// @param checkpoint the term and index of the last entry in the checkpoint
    /// @param lengths the length of each file in bytes, by file name
    public record Listing(TermIndex checkpoint, Map<String, Long> lengths) {
        /// Returns the listing that a request or response carries, or null.
        public static @Nullable Listing of(Message message) throws InvalidProtocolBufferException {
            List<ByteString> found =
                    message.getUnknownFields().getField(LISTING_FIELD).getLengthDelimitedList();
            if (found.isEmpty()) {
                return null;
            }
            SnapshotChunkProto listing = SnapshotChunkProto.parseFrom(found.getFirst());
            Map<String, Long> lengths = new HashMap<>();
            listing.getFileChunksList()
                    .forEach(file -> lengths.put(file.getFilename(), file.getOffset()));
            return new Listing(TermIndex.valueOf(listing.getTermIndex()), lengths);
        }

        /// Returns the sum of the lengths.
        public long bytes() {
            return lengths.values().stream().mapToLong(Long::longValue).sum();
        }

        /// Returns the field that carries this listing in a request or response.
        public UnknownFieldSet toField() {
            SnapshotChunkProto.Builder listing =
                    SnapshotChunkProto.newBuilder().setTermIndex(checkpoint.toProto());
            lengths.forEach((name, length) ->
                    listing.addFileChunks(
                            FileChunkProto.newBuilder().setFilename(name).setOffset(length)));
            return UnknownFieldSet.newBuilder()
                    .addField(
                            LISTING_FIELD,
                            UnknownFieldSet.Field.newBuilder()
                                    .addLengthDelimited(listing.build().toByteString())
                                    .build())
                    .build();
        }
    }

    /// Returns the MD5 digest state of the first `length` bytes of a file, and leaves the file
    /// positioned after them.
    public static MessageDigest digest(RandomAccessFile file, long length) throws IOException {
        MessageDigest digest = MD5FileUtil.newMD5();
        byte[] buffer = new byte[(int) Math.min(length, CHUNK_BYTES)];
        file.seek(0);
        for (long left = length; left > 0; left -= buffer.length) {
            int count = (int) Math.min(left, buffer.length);
            file.readFully(buffer, 0, count);
            digest.update(buffer, 0, count);
        }
        return digest;
    }
}
