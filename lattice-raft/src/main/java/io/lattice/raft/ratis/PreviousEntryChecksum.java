package io.lattice.raft.ratis;

import com.google.protobuf.UnknownFieldSet;
import java.io.IOException;
import java.util.List;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.LogReader;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The checksum of the entry that precedes the entries of an AppendEntries request.
///
/// Raft identifies that entry by its term and index alone. A majority that is put back from older disk images uses its
/// terms again, so a follower could continue one history with the entries of another. The checksum reveals that.
///
/// It travels in a protobuf field that Ratis does not know, and that older nodes ignore. If either side cannot read the
/// entry, because it is purged for example, nothing is compared.
final class PreviousEntryChecksum {
    private static final Logger LOG = LoggerFactory.getLogger(PreviousEntryChecksum.class);

    private static final int FIELD = 1000;

    private PreviousEntryChecksum() {}

    /// Returns the request with the checksum from the leader's log. May read from the disk.
    static AppendEntriesRequestProto add(AppendEntriesRequestProto request, RaftLog log) {
        Integer checksum = checksumIn(log, request);
        if (checksum == null) {
            return request;
        }
        UnknownFieldSet.Field field =
                UnknownFieldSet.Field.newBuilder().addFixed32(checksum).build();
        return request.toBuilder()
                .setUnknownFields(UnknownFieldSet.newBuilder().addField(FIELD, field).build())
                .build();
    }

    /// Returns whether the follower's log has another entry with the same term and index. May read from the disk.
    static boolean differs(AppendEntriesRequestProto request, RaftLog log) {
        if (!request.getUnknownFields().hasField(FIELD)) {
            return false;
        }
        Integer own = checksumIn(log, request);
        return own != null
                && !request.getUnknownFields().getField(FIELD).getFixed32List().contains(own);
    }

    private static @Nullable Integer checksumIn(RaftLog log, AppendEntriesRequestProto request) {
        if (!request.hasPreviousLog()) {
            return null;
        }
        TermIndexProto previous = request.getPreviousLog();
        List<LogEntryProto> entries;
        try {
            entries = LogReader.read(log, previous.getIndex(), 1, 1);
        } catch (IOException e) {
            LOG.debug("cannot read log entry {} to compare it", previous.getIndex(), e);
            return null;
        }
        if (entries.isEmpty() || entries.getFirst().getTerm() != previous.getTerm()) {
            return null;
        }
        CRC32C checksum = new CRC32C();
        checksum.update(
                entries.getFirst().getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer());
        return (int) checksum.getValue();
    }
}
