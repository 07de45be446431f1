package io.lattice.statemachine.raft;

import com.google.protobuf.UnknownFieldSet;
import io.lattice.statemachine.metrics.Activity;
import io.lattice.statemachine.raft.CheckpointStorage.Checkpoint;
import io.lattice.statemachine.raft.SnapshotWire.Listing;
import io.lattice.statemachine.storage.DamagedFileException;
import io.lattice.statemachine.storage.DiskRoom;
import io.lattice.statemachine.storage.HeldDirectory;
import io.lattice.statemachine.storage.NoRoomException;
import io.lattice.statemachine.storage.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Receives Raft snapshots on a follower, using the resumable protocol of [SnapshotWire]. It stores
/// the chunks that the leader sends, and lets Ratis install the snapshot once it is complete,
/// verified and fsynced.
///
/// Each request is also passed to Ratis, without its data and its configuration. Ratis decides whether the
/// sender is the leader and whether the snapshot is needed. Ratis' own receiver is not used for the
/// data for two reasons. It writes and fsyncs under the server's lock, which blocks heartbeats and
/// their event loop. It also restarts the transfer from scratch after every failure.
///
/// Thread-safe. Requests are handled one at a time, on the caller's thread.
public final class SnapshotReceiver {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotReceiver.class);

    private final Path tmp;
    private final Consumer<Checkpoint> verifier;
    private final ReentrantLock lock = new ReentrantLock();

    /// Written under the lock.
    private volatile @Nullable PartialSnapshot partial;

    private volatile BooleanSupplier repairing = () -> false;

    // The transfer in progress, guarded by the lock.
    private String requestId = "";
    private int nextRequest;
    private Activity.@Nullable Run transfer;
    private @Nullable DiskRoom room;

    /// Passes an `installSnapshot` request to Ratis. Only the request that completes a snapshot has a configuration,
    /// which must be adopted only if the snapshot is installed.
    @FunctionalInterface
    public interface Installer {
        InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request)
                throws IOException;
    }

    /// Creates a receiver.
    ///
    /// @param tmp the folder from which Ratis moves a complete snapshot into place
    /// @param verifier throws a [StorageException] if a complete snapshot must not be installed
    SnapshotReceiver(Path tmp, Consumer<Checkpoint> verifier) {
        this.tmp = tmp;
        this.verifier = verifier;
    }

    /// Deletes everything that the previous process left in the folder, except a partial snapshot
    /// whose transfer can resume.
    void recover() throws IOException {
        partial = PartialSnapshot.recover(tmp);
    }

    /// Keeps a partial snapshot that the log has passed, for as long as a repair needs it.
    void keepWhile(BooleanSupplier repairWanted) {
        repairing = repairWanted;
    }

    /// Returns whether a partial snapshot exists that is obsolete at the given applied index.
    boolean isOvertakenBy(long applied) {
        PartialSnapshot current = partial;
        return current != null
                && current.checkpoint().getIndex() <= applied
                && !repairing.getAsBoolean();
    }

    /// Returns the first log entry that a repair will apply to the partial snapshot, or
    /// [FollowerHold#NONE].
    long firstEntryNeeded() {
        PartialSnapshot current = partial;
        return current != null && repairing.getAsBoolean()
                ? current.checkpoint().getIndex() + 1
                : FollowerHold.NONE;
    }

    /// Returns the verified snapshot. Only the [Installer] of a transfer's last request may call this.
    Checkpoint received() {
        return Objects.requireNonNull(partial).content();
    }

    /// Deletes the partial snapshot, so that the next transfer begins with another checkpoint.
    void abandon() throws IOException {
        lock.lock();
        try {
            discard();
        } finally {
            lock.unlock();
        }
    }

    /// Ends the transfer in progress, because the member closes. The partial snapshot stays.
    void close() {
        if (lock.tryLock()) {
            try {
                endTransfer(false);
            } finally {
                lock.unlock();
            }
        }
    }

    /// Deletes the partial snapshot if log replication has brought the state up to it.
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

    /// Ends the measurement of the transfer in progress, if there is one, and releases its disk space.
    private void endTransfer(boolean complete) {
        releaseRoom();
        if (transfer != null) {
            if (complete) {
                transfer.succeed();
            }
            transfer.close();
            transfer = null;
        }
    }

    private void discard() throws IOException {
        endTransfer(false);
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
            HeldDirectory.beforeWrite(tmp);
            SnapshotChunkProto chunk = request.getSnapshotChunk();
            InstallSnapshotReplyProto reply = ratis.installSnapshot(withoutData(request, false));
            if (reply.getResult() == InstallSnapshotResult.SUCCESS) {
                PartialSnapshot target = store(request);
                if (chunk.getDone()) {
                    LogEntryProto configuration = configurationOf(request);
                    requireIntact(target, request);
                    try (Activity.Run run = Activity.SNAPSHOT_SYNC.begin()) {
                        target.complete(configuration);
                        run.succeed();
                    }
                    reply =
                            ratis.installSnapshot(
                                    withoutData(request, true).toBuilder()
                                            .setLastRaftConfigurationLogEntryProto(configuration)
                                            .build());
                    if (reply.getResult() == InstallSnapshotResult.SUCCESS) {
                        endTransfer(true);
                        // Ratis has moved the folder away, or a repair has linked its files.
                        discard();
                    }
                } else if (chunk.getRequestIndex() == 0) {
                    reply = reply.toBuilder().setUnknownFields(target.listing().toField()).build();
                }
            }
            if (reply.getResult() != InstallSnapshotResult.SUCCESS
                    && chunk.getRequestId().equals(requestId)) {
                endTransfer(false);
            }
            return reply.toBuilder().setRequestIndex(chunk.getRequestIndex()).build();
        } finally {
            lock.unlock();
        }
    }

    /// Verifies RocksDB's own checksums. The digests only prove that the files equal the leader's,
    /// and a leader of version 0.4.0 or earlier sends them unverified. A snapshot that fails is
    /// discarded, or the leader would resume with the same checkpoint.
    private void requireIntact(PartialSnapshot snapshot, InstallSnapshotRequestProto request)
            throws IOException {
        try {
            verifier.accept(snapshot.content());
        } catch (StorageException e) {
            String reason =
                    e instanceof DamagedFileException damage
                            ? damage.file().getFileName() + " is damaged"
                            : e.getMessage();
            LOG.error(
                    "refusing the snapshot from {}: {}. If this repeats, move the leadership to another member, and replace the sender's data.",
                    request.getServerRequest().getRequestorId().toStringUtf8(),
                    reason);
            discard();
            throw new IOException("the follower refuses the snapshot: " + reason, e);
        }
    }

    /// Returns a snapshot's configuration under the snapshot's index. It thus overrides all entries that the snapshot
    /// replaces, and no later append discards it.
    private static LogEntryProto configurationOf(InstallSnapshotRequestProto request)
            throws IOException {
        LogEntryProto sent = request.getLastRaftConfigurationLogEntryProto();
        if (!sent.hasConfigurationEntry()) {
            throw new IOException("the last request of a snapshot has no configuration");
        }
        return sent.toBuilder()
                .setIndex(request.getSnapshotChunk().getTermIndex().getIndex())
                .build();
    }

    /// Strips a request of its data, and presents it to Ratis as the first request of a transfer
    /// into the partial snapshot's folder.
    private static InstallSnapshotRequestProto withoutData(
            InstallSnapshotRequestProto request, boolean done) {
        return request.toBuilder()
                .setUnknownFields(UnknownFieldSet.getDefaultInstance())
                .clearLastRaftConfigurationLogEntryProto()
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
            requireRoom(chosen.bytes() - target.listing().bytes());
        }
        for (FileChunkProto file : chunk.getFileChunksList()) {
            target.write(file);
        }
        // Incremented last, so that after a failure the rest of this transfer is out of order.
        nextRequest++;
        return target;
    }

    private void releaseRoom() {
        if (room != null) {
            room.close();
            room = null;
        }
    }

    private void requireRoom(long missingBytes) throws IOException {
        releaseRoom();
        try {
            room = DiskRoom.reserve(tmp, Math.max(0, missingBytes), "the leader's checkpoint");
        } catch (NoRoomException e) {
            discard();
            throw e;
        }
    }

    /// Starts a transfer, keeping the partial snapshot if the transfer can resume it. Files from
    /// another node are discarded, because its database has different files under the same names.
    /// They are also discarded if the first request has data, because such a leader does not resume
    /// transfers.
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
        endTransfer(false);
        transfer =
                Activity.SNAPSHOT_RECEIVE.begin(
                        request.getServerRequest().getRequestorId().toStringUtf8());
    }
}
