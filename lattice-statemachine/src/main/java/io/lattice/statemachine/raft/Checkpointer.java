package io.lattice.statemachine.raft;

import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.command.Proposal;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.apply.StateStore;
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

/// Makes the state durable beside applying: flushes it often, so that a restart has little to replay, and now and then makes a
/// checkpoint, up to which the Raft log can be cut.
///
/// The apply thread counts what it applies; all else runs on a thread of its own, one task at a time.
final class Checkpointer {
    private static final Logger LOG = LoggerFactory.getLogger(Checkpointer.class);

    /// What a restart replays at most, beside what is applied while a flush is under way: about a second's work for a process that has
    /// just begun. An entry counts as one command more than it has.
    static final long FLUSH_COMMANDS = 20_000;

    static final long FLUSH_BYTES = 32L << 20;

    /// Keys of long deletions that take a restart as long as a command.
    private static final int SWEPT_PER_COMMAND = 10;

    /// At the end of a longer deletion there is a flush. Whoever reads the range passes over each deleted key until RocksDB compacts
    /// them away, which it does with tables only.
    private static final int SWEPT_MAX = 1 << 15;

    /// Who joins a group replays so many entries in less than a second.
    private static final int ENTRIES_FOR_NEWCOMER_MAX = 500;

    private final CheckpointStorage storage;
    private final LogBounds bounds;
    private final Owner owner;
    private final ExecutorService thread = OnDemandThread.named("lattice-checkpointer");
    private final AtomicBoolean busy = new AtomicBoolean();
    private final AtomicBoolean discarding = new AtomicBoolean();

    /// Held while a checkpoint is made and while the database is replaced.
    private final ReentrantLock database = new ReentrantLock();

    // Of the apply thread.
    private long unflushedCommands;
    private long unflushedBytes;
    private long unflushedDeletions;
    private long bytesSinceCheckpoint;

    /// The state machine.
    interface Owner {
        /// Whether a store is the one in force, and no snapshot is about to take its place.
        boolean isInForce(StateStore store);

        /// The group's log, which Ratis has opened.
        RaftLog log() throws IOException;

        /// The folder with its segments.
        Path segments();

        /// The state can't be made durable.
        void failed(Throwable cause);
    }

    Checkpointer(CheckpointStorage storage, LogBounds bounds, Owner owner) {
        this.storage = storage;
        this.bounds = bounds;
        this.owner = owner;
    }

    /// An entry was applied. Begins what is due, unless something is under way.
    ///
    /// @param bytes its size in the log
    void applied(StateStore store, LogPosition position, CommandBatch batch, int bytes) {
        discardOvertaken(position.index());
        unflushedCommands++;
        for (Proposal proposal : batch.getProposalsList()) {
            unflushedCommands += proposal.getCommandsCount();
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

    /// Deletes a partial snapshot that the state has reached by the log, from another leader for example.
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
                    LOG.warn("files that are no longer needed were not deleted", e);
                }
            });
        } catch (RejectedExecutionException e) {
            LOG.debug("the state machine is closed, so files are left to the next start", e);
        }
    }

    private long checkpointed() {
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
            // Also after a flush: a process that ends before its first checkpoint here has one from
            // its start.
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

    /// Makes a checkpoint on this thread. Not while one is made in the background.
    void checkpoint(StateStore store) throws IOException {
        Path scratch = storage.scratch("checkpoint");
        LogPosition position = store.checkpoint(scratch);
        storage.publish(scratch, position);
        LOG.info("made a checkpoint at {}", position);
    }

    /// Waits until there is a checkpoint that leaves little to be replayed: Ratis sends the newest one to who joins.
    void readyForNewcomer(StateStore store) throws IOException {
        try {
            // The caller's thread may be a virtual one, which would take a processor along.
            thread.submit(
                            () -> {
                                renewForNewcomer(store);
                                return null;
                            })
                    .get();
        } catch (ExecutionException e) {
            throw new IOException("no checkpoint could be made", e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while a checkpoint is made", e);
        }
    }

    private void renewForNewcomer(StateStore store) throws IOException {
        database.lock();
        try {
            if (owner.isInForce(store)
                    && store.applied().index() - checkpointed() > ENTRIES_FOR_NEWCOMER_MAX) {
                checkpoint(store);
            }
        } finally {
            database.unlock();
        }
    }

    /// Makes a checkpoint on this thread and deletes all others, which keep on the disk what the
    /// database has left behind. A checkpoint that is being sent is deleted after its transfer.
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

    /// Ratis purges only for snapshots that it took itself, which would hold up applying.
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
                        .min()
                        .orElse(FollowerHold.NONE);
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
                                LOG.warn("the log was not purged up to {}", expendable, e);
                            }
                        });
    }

    /// Keeps checkpoints from being made, until [#release]: the database is about to be replaced.
    void hold() {
        database.lock();
    }

    void release() {
        database.unlock();
    }

    /// Waits for what is under way, and begins nothing more.
    void close() {
        thread.shutdown();
        try {
            if (!thread.awaitTermination(1, TimeUnit.MINUTES)) {
                LOG.warn("a checkpoint is still being made while the node stops");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
