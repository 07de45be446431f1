package io.lattice.statemachine.raft;

import com.google.protobuf.UnknownFieldSet;
import io.lattice.statemachine.raft.SnapshotWire.Listing;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/// A follower's side of [SnapshotWire]: stores the chunks that a leader sends, and has Ratis install
/// the snapshot when it is complete and synced.
///
/// Ratis sees each request without its data, so it still decides whether the sender is the leader
/// and whether the snapshot is needed. Ratis itself would write and sync under the server's lock,
/// which holds up heartbeats and their event loop, and would begin again after every failure.
///
/// Thread-safe. It handles one request at a time, on the caller's thread.
public final class SnapshotReceiver {
    private final Path tmp;
    private final ReentrantLock lock = new ReentrantLock();

    /// Written under the lock.
    private volatile @Nullable PartialSnapshot partial;

    // The transfer in progress, guarded by the lock.
    private String requestId = "";
    private int nextRequest;

    /// Ratis' own handling of a request.
    @FunctionalInterface
    public interface Installer {
        InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request)
                throws IOException;
    }

    /// @param tmp the folder from which Ratis moves a complete snapshot into place
    SnapshotReceiver(Path tmp) {
        this.tmp = tmp;
    }

    /// Deletes all that the last process left in the folder, except a snapshot that can be continued.
    void recover() throws IOException {
        partial = PartialSnapshot.recover(tmp);
    }

    /// Whether a partial snapshot is on disk that a state at this entry doesn't need any more.
    boolean isOvertakenBy(long applied) {
        PartialSnapshot current = partial;
        return current != null && current.checkpoint().getIndex() <= applied;
    }

    /// Deletes the partial snapshot if the state has reached it by the log.
    void discardOvertaken(long applied) throws IOException {
        lock.lock();
        try {
            if (isOvertakenBy(applied)) {
                discard();
            }
        } finally {
            lock.unlock();
        }
    }

    private void discard() throws IOException {
        PartialSnapshot current = partial;
        partial = null;
        requestId = "";
        if (current != null) {
            current.delete();
        }
    }

    /// Handles one request of a leader.
    ///
    /// @throws IOException if the request is out of order, a file is damaged, or the disk fails. The
    ///     leader then begins another transfer.
    public InstallSnapshotReplyProto receive(InstallSnapshotRequestProto request, Installer ratis)
            throws IOException {
        lock.lock();
        try {
            SnapshotChunkProto chunk = request.getSnapshotChunk();
            InstallSnapshotReplyProto reply = ratis.installSnapshot(withoutData(request, false));
            if (reply.getResult() == InstallSnapshotResult.SUCCESS) {
                PartialSnapshot target = store(request);
                if (chunk.getDone()) {
                    target.sync();
                    reply = ratis.installSnapshot(withoutData(request, true));
                    if (reply.getResult() == InstallSnapshotResult.SUCCESS) {
                        // Ratis has moved the folder away.
                        discard();
                    }
                } else if (chunk.getRequestIndex() == 0) {
                    reply = reply.toBuilder().setUnknownFields(target.listing().toField()).build();
                }
            }
            return reply.toBuilder().setRequestIndex(chunk.getRequestIndex()).build();
        } finally {
            lock.unlock();
        }
    }

    /// To Ratis, each request is the first one of a transfer into the partial snapshot's folder.
    private static InstallSnapshotRequestProto withoutData(
            InstallSnapshotRequestProto request, boolean done) {
        return request.toBuilder()
                .setUnknownFields(UnknownFieldSet.getDefaultInstance())
                .setSnapshotChunk(
                        request.getSnapshotChunk().toBuilder()
                                .setRequestId(source(request))
                                .setRequestIndex(0)
                                .clearFileChunks()
                                .setDone(done))
                .build();
    }

    private static String source(InstallSnapshotRequestProto request) {
        return PartialSnapshot.sourceOf(request.getServerRequest().getRequestorId());
    }

    private PartialSnapshot store(InstallSnapshotRequestProto request) throws IOException {
        SnapshotChunkProto chunk = request.getSnapshotChunk();
        if (chunk.getRequestIndex() == 0) {
            begin(request);
        }
        PartialSnapshot target = partial;
        if (target == null
                || !chunk.getRequestId().equals(requestId)
                || chunk.getRequestIndex() != nextRequest) {
            throw new IOException(
                    "request %d of snapshot transfer %s is out of order"
                            .formatted(chunk.getRequestIndex(), chunk.getRequestId()));
        }
        Listing chosen = Listing.of(request);
        if (chosen != null) {
            target = target.continueAs(chosen);
            partial = target;
        }
        for (FileChunkProto file : chunk.getFileChunksList()) {
            target.write(file);
        }
        // Only now: after a failure, the remaining requests of this transfer are out of order.
        nextRequest++;
        return target;
    }

    /// Files from another node are useless: its database has other files under the same names. A
    /// leader that begins with data doesn't continue transfers.
    private void begin(InstallSnapshotRequestProto request) throws IOException {
        SnapshotChunkProto chunk = request.getSnapshotChunk();
        PartialSnapshot current = partial;
        if (current == null || !current.isFrom(source(request)) || chunk.getFileChunksCount() > 0) {
            discard();
            partial =
                    PartialSnapshot.create(
                            tmp, source(request), TermIndex.valueOf(chunk.getTermIndex()));
        }
        requestId = chunk.getRequestId();
        nextRequest = 0;
    }
}
