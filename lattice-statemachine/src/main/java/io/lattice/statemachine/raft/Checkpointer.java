package io.lattice.statemachine.raft;

import io.lattice.proto.command.Command;
import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.command.Proposal;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.metrics.Activity;
import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.StorageException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.function.CheckedRunnable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Makes the applied state durable in the background, while entries continue to be applied. It
/// flushes RocksDB frequently, so that a restart has little of the Raft log to replay. Less often
/// it creates a checkpoint (a point-in-time copy of the database that serves as the Raft snapshot),
/// up to which the log can be purged.
///
/// The apply thread only counts the applied work. Periodic flushes and checkpoints run on a
/// dedicated thread, one task at a time. The checkpoints that are needed when the store is opened
/// or disk space is reclaimed are created on the calling thread.
final class Checkpointer {
    private static final Logger LOG = LoggerFactory.getLogger(Checkpointer.class);

    /// The number of applied commands that triggers a flush. A restart replays at most this many,
    /// plus those applied during a flush: about one second of work for a freshly started process.
    /// Each entry counts as its commands plus one, and a transaction as its operations.
    static final long FLUSH_COMMANDS = 20_000;

    static final long FLUSH_BYTES = 32L << 20;

    /// The number of keys removed by a sweep (a large range deletion that is written incrementally)
    /// that take as long to replay as one command.
    private static final int SWEPT_PER_COMMAND = 10;

    /// A sweep of at least this many keys is followed by a flush. Range reads must skip each
    /// deleted key until RocksDB compacts it away, and RocksDB compacts only flushed tables.
    private static final int SWEPT_MAX = 1 << 15;

    /// The most entries that a joining member should have to replay. They take less than a second.
    private static final int ENTRIES_FOR_NEWCOMER_MAX = 500;

    private final CheckpointStorage storage;
    private final LogBounds bounds;
    private final Owner owner;
    private final ExecutorService thread = OnDemandThread.named("lattice-checkpointer");
    private final AtomicBoolean busy = new AtomicBoolean();
    private final AtomicBoolean discarding = new AtomicBoolean();

    /// Held while a checkpoint is made and while the database is replaced.
    private final ReentrantLock database = new ReentrantLock();

    // Accessed only by the apply thread.
    private long unflushedCommands;
    private long unflushedBytes;
    private long unflushedDeletions;
    private long bytesSinceCheckpoint;

    /// The checkpointer's access to the state machine that owns it.
    interface Owner {
        /// Returns whether a store is the current one and is not about to be replaced by a
        /// snapshot.
        boolean isInForce(StateStore store);

        /// Returns the group's Raft log, which Ratis has opened.
        RaftLog log() throws IOException;

        /// Returns the folder that contains the log's segment files.
        Path segments();

        /// Reports that the state cannot be made durable.
        void failed(Throwable cause);
    }

    Checkpointer(CheckpointStorage storage, LogBounds bounds, Owner owner) {
        this.storage = storage;
        this.bounds = bounds;
        this.owner = owner;
    }

    /// Records an applied entry. Starts a flush or checkpoint if one is due and none is in
    /// progress.
    ///
    /// @param bytes the entry's size in the log
    void applied(StateStore store, LogPosition position, CommandBatch batch, int bytes) {
        discardOvertaken(position.index());
        unflushedCommands++;
        for (Proposal proposal : batch.getProposalsList()) {
            for (Command command : proposal.getCommandsList()) {
                unflushedCommands += operations(command);
            }
        }
        int swept = store.takeSweptKeys();
        unflushedCommands += swept / SWEPT_PER_COMMAND;
        unflushedDeletions += swept;
        unflushedBytes += bytes;
        bytesSinceCheckpoint += bytes;
        boolean checkpoint =
                position.index() - checkpointed() >= bounds.checkpointEntries()
                        || bytesSinceCheckpoint >= LogBounds.CHECKPOINT_BYTES;
        boolean flush =
                unflushedCommands >= FLUSH_COMMANDS
                        || unflushedBytes >= FLUSH_BYTES
                        || (unflushedDeletions >= SWEPT_MAX && !store.isSweeping());
        if ((checkpoint || flush) && busy.compareAndSet(false, true)) {
            unflushedCommands = 0;
            unflushedBytes = 0;
            unflushedDeletions = 0;
            if (checkpoint) {
                bytesSinceCheckpoint = 0;
            }
            thread.execute(() -> save(store, checkpoint));
        }
    }

    private static int operations(Command command) {
        TxnRequest txn = command.getTxn();
        return Math.max(1, Math.max(txn.getSuccessCount(), txn.getFailureCount()));
    }

    /// Deletes a partially received snapshot once log replication, for example from another leader,
    /// has brought the state up to it.
    private void discardOvertaken(long applied) {
        if (storage.receiver().isOvertakenBy(applied) && discarding.compareAndSet(false, true)) {
            cleanUp(() -> {
                discarding.set(false);
                storage.receiver().discardOvertaken(applied);
            });
        }
    }

    /// Returns a hold that keeps nothing yet.
    FollowerHold newHold() {
        FollowerHold hold = new FollowerHold(storage, () -> cleanUp(storage::deleteSuperseded));
        storage.holds().add(hold);
        return hold;
    }

    /// Deletes files in the background. What a failure leaves behind only takes space.
    private void cleanUp(CheckedRunnable<IOException> deletion) {
        try {
            thread.execute(() -> {
                try {
                    deletion.run();
                } catch (IOException | UncheckedIOException e) {
                    LOG.warn(
                            "could not delete obsolete files, which still take up disk space. No data is affected. If it repeats, check this node's disk and the permissions of its data directory.",
                            e);
                }
            });
        } catch (RejectedExecutionException e) {
            LOG.debug("the state machine is closed, so files are left to the next start", e);
        }
    }

    /// Returns the index of the newest checkpoint that was made or received, or -1.
    long checkpointed() {
        var latest = storage.getLatestSnapshot();
        return latest == null ? -1 : latest.getIndex();
    }

    private void save(StateStore store, boolean checkpoint) {
        database.lock();
        try {
            if (!owner.isInForce(store)) {
                return;
            }
            if (checkpoint) {
                checkpoint(store);
            } else {
                store.flush();
            }
            // Purge after a flush too. A process that ends before its first periodic checkpoint
            // still has the checkpoint that it made at startup.
            cutLog(store);
        } catch (IOException | RuntimeException e) {
            if (owner.isInForce(store)) {
                owner.failed(e);
            }
        } finally {
            busy.set(false);
            database.unlock();
        }
    }

    /// Creates a checkpoint on the calling thread. Must not run concurrently with a background one.
    void checkpoint(StateStore store) throws IOException {
        Path scratch = storage.scratch("checkpoint");
        try (Activity.Run run = Activity.CHECKPOINT.begin()) {
            LogPosition position = store.checkpoint(scratch);
            if (position.index() < 0) {
                // No command has been applied yet, so there is no state to name.
                FileTrees.delete(scratch);
                return;
            }
            try (Activity.Run sync = Activity.CHECKPOINT_SYNC.begin()) {
                storage.publish(scratch, position);
                sync.succeed();
            }
            run.succeed();
            LOG.info("made a checkpoint at {}", position);
        }
    }

    /// Waits until a checkpoint exists that leaves few entries to replay. Ratis sends the newest
    /// checkpoint to a joining member.
    void readyForNewcomer(StateStore store) throws IOException {
        ensure(store, store.applied().index() - ENTRIES_FOR_NEWCOMER_MAX);
    }

    /// Makes a checkpoint and waits for it, unless one on disk already reaches an entry.
    void ensure(StateStore store, long index) throws IOException {
        try {
            // The caller may be a virtual thread, which would pin its carrier thread.
            thread.submit(
                            () -> {
                                makeUnlessReached(store, index);
                                return null;
                            })
                    .get();
        } catch (ExecutionException | RejectedExecutionException e) {
            throw new IOException("no checkpoint could be made: " + e.getMessage(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while a checkpoint is made", e);
        }
    }

    private void makeUnlessReached(StateStore store, long index) throws IOException {
        database.lock();
        try {
            if (owner.isInForce(store) && storage.newestIndex() < index) {
                checkpoint(store);
            }
        } finally {
            database.unlock();
        }
    }

    /// Replaces all checkpoints by a new one, on the calling thread. Must not run concurrently with a
    /// background one.
    void supersedeAll(StateStore store) throws IOException {
        CheckpointStorage.Checkpoint newest = storage.newest().orElse(null);
        if (newest == null) {
            checkpoint(store);
        } else {
            Path scratch = storage.scratch("checkpoint");
            storage.replace(newest, scratch, store.checkpoint(scratch));
        }
        storage.deleteAllButNewest();
    }

    /// Creates a checkpoint on the calling thread and deletes all others, because they keep files
    /// on disk that the database no longer uses. A checkpoint that is being sent is deleted after
    /// its transfer.
    void renew(StateStore store) throws IOException {
        database.lock();
        try {
            if (owner.isInForce(store)) {
                checkpoint(store);
                storage.deleteAllButNewest();
            }
        } finally {
            database.unlock();
        }
    }

    /// Replaces a damaged checkpoint on the calling thread.
    ///
    /// @throws IOException if no checkpoint can be made
    void replace(StateStore store, CheckpointStorage.Checkpoint damaged) throws IOException {
        database.lock();
        try {
            if (owner.isInForce(store) && storage.has(damaged)) {
                Path scratch = storage.scratch("checkpoint");
                storage.replace(damaged, scratch, store.checkpoint(scratch));
            }
        } catch (StorageException e) {
            throw new IOException("no checkpoint could be made", e);
        } finally {
            database.unlock();
        }
    }

    /// Purges the log entries that are no longer needed. Ratis purges only after snapshots that it
    /// takes itself, and those would block the apply thread.
    private void cutLog(StateStore store) throws IOException {
        long checkpointed = checkpointed();
        if (checkpointed < 0) {
            return;
        }
        RaftLog log = owner.log();
        long last = log.getNextIndex() - 1;
        long held =
                storage.holds().stream()
                        .mapToLong(FollowerHold::firstEntry)
                        .reduce(storage.receiver().firstEntryNeeded(), Math::min);
        long expendable =
                Math.min(
                        bounds.expendable(owner.segments(), last, store.sizeBytes(), held),
                        checkpointed);
        if (expendable < 0) {
            return;
        }
        var _ =
                log.purge(expendable)
                        .whenComplete((_, e) -> {
                            if (e != null) {
                                LOG.warn(
                                        "could not purge the Raft log up to entry {}. The node tries again later, so no action is needed unless it repeats. Then check the disk of the log directory.",
                                        expendable,
                                        e);
                            }
                        });
    }

    /// Blocks checkpoints until [#release], so that the database can be replaced.
    void hold() {
        database.lock();
    }

    void release() {
        database.unlock();
    }

    /// Stops accepting tasks and waits up to a minute for those in flight, also on other threads.
    void close() {
        thread.shutdown();
        try {
            if (thread.awaitTermination(1, TimeUnit.MINUTES)
                    && database.tryLock(1, TimeUnit.MINUTES)) {
                database.unlock();
            } else {
                LOG.warn(
                        "a checkpoint is still being made while the node stops. The node has waited a minute and does not wait longer. If it repeats, check whether its disk is slow.");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
