package io.lattice.statemachine.raft;

import com.google.protobuf.ByteString;
import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.auth.TokenListener;
import io.lattice.statemachine.keyspace.Keyspaces;
import io.lattice.statemachine.metrics.Activity;
import io.lattice.statemachine.metrics.Count;
import io.lattice.statemachine.mvcc.SweepLimits;
import io.lattice.statemachine.storage.DamagedFile;
import io.lattice.statemachine.storage.DamagedFileException;
import io.lattice.statemachine.storage.DiskRoom;
import io.lattice.statemachine.storage.HeldDirectory;
import io.lattice.statemachine.storage.NoRoomException;
import io.lattice.statemachine.storage.StoreOptions;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.ResponseHeaders;
import io.lattice.statemachine.watch.WatchHub;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.StateMachineException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.SnapshotInstallation;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.AppliedEntries;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.function.CheckedConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The Ratis state machine of one Raft group. It applies committed batches of commands to a
/// [StateStore] in log order. Each log entry is one batch, which can combine the commands of many
/// clients. It also keeps checkpoints (point-in-time copies of the database), which are sent as
/// snapshots to followers that are too far behind.
///
/// Entries are applied synchronously on the apply thread (Ratis' updater thread). Any failure there
/// terminates the process through [ApplyListener#failed]. Otherwise Ratis would log the failure and
/// continue, and the replicas would diverge. The exception is a damaged file. The member then skips
/// all entries until [StoreRepair] has replaced its store, and Ratis replays what that store lacks.
///
/// The database has no write-ahead log of its own. After a crash it is at its last flush, and Ratis
/// replays the remaining entries.
public final class LatticeStateMachine extends BaseStateMachine {
    private static final Logger LOG = LoggerFactory.getLogger(LatticeStateMachine.class);

    /// The reply to every entry. It is empty because Ratis caches replies for a while. Outcomes are
    /// delivered through the listener.
    private static final CompletableFuture<Message> APPLIED =
            CompletableFuture.completedFuture(Message.EMPTY);

    private static final Duration APPLY_PATIENCE = Duration.ofSeconds(5);
    private static final Duration APPLY_POLL = Duration.ofMillis(1);

    private final Path dataDirectory;
    private final CheckpointStorage storage;
    private final LogExtent log;
    private final ApplyListener listener;
    private final WatchHub watches = new WatchHub();
    private final AppliedEntries cached = new AppliedEntries();
    private final TermHistory history = new TermHistory();
    private final Checkpointer checkpointer;
    private final StoreDamage damage;
    private final StoreVerifier verifier;
    private final RepairRecord repairs;
    private final StoreRepair repair;
    private final LiveStore live;
    private final GivenTokens tokens;
    private volatile ResponseHeaders headers = ResponseHeaders.REVISION_ONLY;

    private volatile CheckedConsumer<RaftStorage, IOException> storageCheck = _ -> {};
    private volatile boolean closing;
    private volatile boolean released;
    private volatile boolean installing;
    private volatile boolean applying;

    /// The last entry that Ratis has delivered, whether it was applied or skipped.
    private volatile long delivered = -1;

    /// Whether the store is to be replaced by a rebuilt one, and not by a snapshot in Ratis' folder.
    private volatile boolean rebuilt;

    /// Whether the newest committed configuration has a voter other than this member.
    private volatile boolean hasOtherVoters;

    /// Null before [#initialize], and if the file cannot be used.
    private volatile @Nullable CommitMark committed;

    /// Null before [#initialize].
    private volatile @Nullable Path segments;

    /// Creates a state machine, which opens its database when Ratis initializes it.
    ///
    /// @param dataDirectory the directory of the database and the checkpoints
    /// @param bounds the retention limits of the Raft log
    /// @param log the extent of the Raft log when the process started
    /// @param selfRepair whether a damaged store is replaced
    public LatticeStateMachine(
            Path dataDirectory,
            StoreOptions storeOptions,
            LogBounds bounds,
            LogExtent log,
            boolean selfRepair,
            ApplyListener listener) {
        this(dataDirectory, storeOptions, SweepLimits.DEFAULT, bounds, log, selfRepair, listener);
    }

    /// Creates a state machine with custom limits for sweeps (large deletions that are written
    /// incrementally). All replicas must use the same limits.
    LatticeStateMachine(
            Path dataDirectory,
            StoreOptions storeOptions,
            SweepLimits sweepLimits,
            LogBounds bounds,
            LogExtent log,
            boolean selfRepair,
            ApplyListener listener) {
        this.dataDirectory = dataDirectory;
        this.log = log;
        this.listener = listener;
        this.tokens = new GivenTokens(log);
        this.storage = new CheckpointStorage(dataDirectory);
        this.checkpointer = new Checkpointer(storage, bounds, new Saved());
        this.repairs = new RepairRecord(dataDirectory);
        this.damage = new StoreDamage(storage.damageMarker(), repairs, listener);
        this.live =
                new LiveStore(
                        storage,
                        checkpointer,
                        damage,
                        () -> openDatabase(storeOptions, sweepLimits));
        this.verifier = new StoreVerifier(live::get, storage, checkpointer, damage);
        StoreRebuild rebuild =
                new StoreRebuild(
                        storage, checkpointer, damage, storeOptions, sweepLimits, new Repaired());
        this.repair = new StoreRepair(selfRepair, repairs, rebuild, listener);
        storage.receiver().keepWhile(repair::isWanted);
    }

    /// Returns the index of the last entry in the newest complete checkpoint below a data
    /// directory, or -1 if there is none. Log entries up to that index are not needed for recovery.
    public static long checkpointIndex(Path dataDirectory) throws IOException {
        return new CheckpointStorage(dataDirectory).newestIndex();
    }

    /// Returns the size of the store below a data directory, or 0 if there is none.
    public static long storeBytes(Path dataDirectory) throws IOException {
        return new CheckpointStorage(dataDirectory).databaseBytes();
    }

    /// Returns the store to read from. Installing a snapshot replaces the store, so call this
    /// method for each read.
    ///
    /// @throws StoreUnavailableException before [#initialize], while a snapshot is being installed,
    ///     and until a store that could not be opened has been repaired
    public StateStore store() {
        return live.get();
    }

    /// Returns whether [#store()] would return a store now.
    public boolean hasStore() {
        return live.find() != null;
    }

    /// Frees the disk space of the deleted and compacted data of a keyspace (one tenant's key-value
    /// store), including the space held by checkpoints. May take a long time.
    ///
    /// @throws NoRoomException if the disk is too full to begin
    /// @throws DamagedFileException if the store is damaged. RocksDB refuses all writes once a
    ///     compaction has met the damage, so the member could no longer serve its intact keys
    public void reclaim(int keyspace) throws IOException {
        StateStore current = store();
        try (Activity.Run run = Activity.DEFRAGMENTATION.begin()) {
            // An erasure must reach the evidence even if the rest has to wait.
            repairs.deleteSample();
            StoreDamage.Found found = damage.found();
            if (found != null) {
                throw found.cause();
            }
            try (DiskRoom _ = current.reserveForReclaim(keyspace)) {
                current.flush();
                current.reclaim(keyspace);
            }
            checkpointer.renew(current);
            run.succeed();
        }
    }

    /// Ensures that a recent checkpoint exists, so that a member that joins the group receives
    /// nearly the whole state as a snapshot. May take seconds.
    public void readyForNewcomer() throws IOException {
        checkpointer.readyForNewcomer(store());
    }

    /// Returns the verifier of this member's files.
    public StoreVerifier verifier() {
        return verifier;
    }

    /// Returns a hold for one follower of this node, which keeps nothing yet. The caller closes it.
    public FollowerHold newHold() {
        return checkpointer.newHold();
    }

    /// Returns the repair of this member's store. It knows whether the store is damaged, and takes the
    /// snapshots that leaders send.
    public StoreRepair repair() {
        return repair;
    }

    /// Returns the hub that distributes applied changes to watchers. The hub stays the same when
    /// the store is replaced.
    public WatchHub watches() {
        return watches;
    }

    /// Sets the factory for the headers of command responses. Until then, headers contain only
    /// revisions, which suffices because no client waits for a response during log replay.
    public void answerWith(ResponseHeaders responseHeaders) {
        headers = responseHeaders;
    }

    /// Returns the newest users and roles of a keyspace that this node knows. Unlike [#store()],
    /// this method also works while no store is open.
    public AuthState auth(int keyspace) {
        return keyspaces().get(keyspace).auth();
    }

    /// Returns the feature level that all members support, or 0 while a snapshot is being
    /// installed.
    public int featureLevel() {
        StateStore current = live.find();
        return current == null ? 0 : current.featureLevel();
    }

    /// Returns the latest state of all keyspaces, even while a snapshot is being installed.
    public Keyspaces keyspaces() {
        return live.keyspaces();
    }

    /// Sets the listener that receives subsequent auth token events. See [GivenTokens].
    public void tellOfTokens(TokenListener listener) {
        tokens.tell(listener);
    }

    /// Sets a check of Ratis' storage, which runs in [#initialize] before any file is changed.
    public void checkStorageBy(CheckedConsumer<RaftStorage, IOException> check) {
        storageCheck = check;
    }

    private ResponseHeader header(long revision) {
        return headers.at(revision);
    }

    @Override
    public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage raftStorage)
            throws IOException {
        super.initialize(server, groupId, raftStorage);
        try {
            open(raftStorage);
        } catch (IOException | RuntimeException e) {
            // Ratis forgets a division that fails to start without closing it, which would leave
            // the store and the log's directory locked.
            try (raftStorage) {
                release();
            } catch (IOException | RuntimeException unclosed) {
                e.addSuppressed(unclosed);
            }
            throw e;
        }
    }

    private void open(RaftStorage raftStorage) throws IOException {
        storageCheck.accept(raftStorage);
        Path current = raftStorage.getStorageDir().getCurrentDir().toPath();
        segments = current;
        readVoters();
        repairs.load();
        storage.discardUnfinished();
        getLifeCycle().startAndTransition(this::openStore, IOException.class);
        storage.receiver().discardOvertaken(appliedIndex());
        LogMishaps.dropIfOutrun(current, log, appliedIndex());
        long lastIndex = Math.max(log.last(), appliedIndex());
        committed = CommitMark.open(storage.commitMark(), lastIndex);
        history.open(current, lastIndex);
        history.applied(getLastAppliedTermIndex().getTerm(), appliedIndex(), null);
    }

    /// Opens the store. If damage prevents that and can be repaired, the member runs without a store.
    private void openStore() throws IOException {
        try {
            live.open(log);
        } catch (DamagedFileException e) {
            damage.fail("the store can't be opened", e);
            live.close();
            repair.requireRepairable();
            if (log.first() > checkpointer.checkpointed() + 1) {
                if (log.first() > log.committed() + 1) {
                    throw DamagedFile.refusal(
                            Objects.requireNonNull(segments),
                            "it begins at entry %d, but the store ends earlier: the entries between are missing"
                                    .formatted(log.first()));
                }
                storage.pretendCheckpoint(log.first() - 1);
            }
        }
        resumeAtCheckpoint();
    }

    /// Sets the applied position to that of the newest checkpoint, from which Ratis replays.
    private void resumeAtCheckpoint() {
        SnapshotInfo newest = storage.getLatestSnapshot();
        setLastAppliedTermIndex(newest == null ? TermIndex.INITIAL_VALUE : newest.getTermIndex());
        delivered = appliedIndex();
    }

    private long appliedIndex() {
        return getLastAppliedTermIndex().getIndex();
    }

    private void readVoters() throws IOException {
        LogEntryProto stored = configuration().read();
        if (stored != null) {
            noteVoters(stored.getConfigurationEntry());
        }
    }

    private void noteVoters(RaftConfigurationProto configuration) {
        hasOtherVoters =
                configuration.getPeersList().stream()
                        .anyMatch(peer -> !peer.getId().equals(getId().toByteString()));
    }

    /// Returns the commit index that this node knew when its previous process ended, or -1 if it is
    /// unknown. Ratis does not persist that index itself. Valid after [#initialize].
    public long committedBefore() {
        CommitMark mark = committed;
        return mark == null ? -1 : mark.found();
    }

    /// Returns what this member remembers of the entries that it has applied.
    public TermHistory history() {
        return history;
    }

    /// Records a committed entry.
    ///
    /// @param proposal the entry's data; null if it has none, or if that is unknown
    private void noteCommitted(LogPosition position, @Nullable ByteString proposal) {
        delivered = position.index();
        history.applied(position.term(), position.index(), proposal);
        CommitMark mark = committed;
        if (mark != null) {
            mark.advance(position.index());
        }
    }

    /// Prepares to install a leader's snapshot or a rebuilt store, which is complete. Ratis next moves
    /// a snapshot into place and purges the log that it covers, possibly before [#reinitialize] runs.
    /// The apply thread may still apply entries meanwhile, so the store stays open.
    @Override
    public void pause() {
        getLifeCycle().transition(LifeCycle.State.PAUSING);
        installing = true;
        try {
            storage.expectPlacing();
        } catch (IOException | RuntimeException e) {
            listener.failed("a received snapshot can't be found", e);
        }
        getLifeCycle().transition(LifeCycle.State.PAUSED);
    }

    /// Replaces the store by a leader's snapshot or a rebuilt store. Runs on the apply thread after
    /// [#pause].
    @Override
    public void reinitialize() throws IOException {
        boolean fromRebuild = rebuilt;
        rebuilt = false;
        String source = fromRebuild ? "the rebuilt store" : "a snapshot that the leader sent";
        LOG.info("installing {}", source);
        // A checkpoint that is being made reads the database that is about to be closed.
        checkpointer.hold();
        try (Activity.Run run = Activity.SNAPSHOT_INSTALL.begin()) {
            configuration().takeReceived(dataDirectory);
            readVoters();
            getLifeCycle().startAndTransition(() -> live.replace(fromRebuild), IOException.class);
            run.succeed();
        } catch (IOException | RuntimeException e) {
            listener.failed(source + " can't be opened", e);
            throw e;
        } finally {
            checkpointer.release();
        }
        repair.reset();
        resumeAtCheckpoint();
        LogPosition position = store().applied();
        noteCommitted(position, null);
        LOG.info("installed the snapshot at {}", position);
        listener.snapshotInstalled(position);

        installing = false;
    }

    /// Returns whether a completely received snapshot is still being installed.
    public boolean isInstalling() {
        return installing;
    }

    /// Checks the [HeldDirectory] of the Raft log. Call it before Ratis may begin a segment, or store a term.
    public void beforeLogWrite() {
        Path folder = segments;
        if (folder != null) {
            HeldDirectory.beforeWrite(folder);
        }
    }

    /// Returns the configuration that goes with this member's checkpoints. Valid after [#initialize].
    public CommittedConfiguration configuration() {
        return new CommittedConfiguration(Objects.requireNonNull(segments));
    }

    @Override
    public void notifyConfigurationChanged(long term, long index, RaftConfigurationProto changed) {
        noteVoters(changed);
        try {
            configuration()
                    .store(
                            LogEntryProto.newBuilder()
                                    .setTerm(term)
                                    .setIndex(index)
                                    .setConfigurationEntry(changed)
                                    .build());
        } catch (IOException e) {
            listener.failed("the group's members can't be stored", e);
        }
    }

    private StateStore openDatabase(StoreOptions storeOptions, SweepLimits sweepLimits) {
        StateStore opened =
                StateStore.open(
                        storage.database(),
                        storeOptions,
                        watches,
                        sweepLimits,
                        this::header,
                        tokens);
        opened.reportFailuresTo(damage::report);
        return opened;
    }

    @Override
    public StateMachineStorage getStateMachineStorage() {
        return storage;
    }

    @Override
    public TransactionContext startTransaction(RaftClientRequest request) {
        Message message = request.getMessage();
        return TransactionContext.newBuilder()
                .setStateMachine(this)
                .setClientRequest(request)
                .setLogData(message.getContent())
                .setStateMachineContext(message)
                .build();
    }

    @Override
    public TransactionContext preAppendTransaction(TransactionContext transaction)
            throws IOException {
        beforeLogWrite();
        if (transaction.getStateMachineContext() instanceof BatchMessage message) {
            // Under Ratis' locks, and so the term in which the entry will stand.
            long term = division().getInfo().getCurrentTerm();
            if (!message.beginAppend(term)) {
                // Ratis keeps the permit of what is refused here for as long as this node leads.
                boolean leaderShouldStepDown = false;
                throw new StateMachineException(
                        "the batch may not become an entry of term " + term, leaderShouldStepDown);
            }
        }
        return transaction;
    }

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
        applying = true;
        try {
            LogEntryProto entry = transaction.getLogEntry();
            LogPosition position = new LogPosition(entry.getTerm(), entry.getIndex());
            noteCommitted(position, entry.getStateMachineLogEntry().getLogData());
            if (damage.isStalled()) {
                releaseCached(entry);
                return APPLIED;
            }
            CommandBatch batch =
                    transaction.getStateMachineContext() instanceof BatchMessage submitted
                            ? submitted.batch()
                            : CommandCodec.decode(entry.getStateMachineLogEntry().getLogData());
            listener.committed(position, batch);
            tokens.begin(position.index());
            StateStore current = store();
            List<List<Outcome>> outcomes = current.apply(position, batch, listener::isOrigin);
            updateLastAppliedTermIndex(position.term(), position.index());
            listener.applied(position, batch, outcomes);
            checkpointer.applied(current, position, batch, entry.getSerializedSize());
            releaseCached(entry);
            if (position.index() > log.last()) {
                // Earlier entries are replayed from the log that the previous process wrote.
                Count.LOG_BYTES.add(entry.getSerializedSize());
            }
            return APPLIED;
        } catch (IOException | RuntimeException | Error e) {
            damage.fail("a committed log entry can't be applied", e);
            return damage.isStalled() ? APPLIED : CompletableFuture.failedFuture(e);
        } finally {
            applying = false;
        }
    }

    /// Stops applying entries for good, and makes a checkpoint with every write that this member has applied. That rescues
    /// them after the log's files have vanished. The process must end next.
    public void rescueState(Throwable cause) throws IOException {
        damage.stop("the Raft log is gone", cause);
        long deadlineNanos = System.nanoTime() + APPLY_PATIENCE.toNanos();
        while (applying) {
            if (System.nanoTime() - deadlineNanos > 0) {
                throw new IOException("an entry is still being applied");
            }
            LockSupport.parkNanos(APPLY_POLL.toNanos());
        }
        checkpointer.ensure(store(), store().applied().index());
    }

    @Override
    public void notifyTermIndexUpdated(long term, long index) {

        LogPosition position = new LogPosition(term, index);
        noteCommitted(position, null);
        if (damage.isStalled()) {
            return;
        }
        try {
            store().advance(position);
        } catch (RuntimeException e) {
            damage.fail("cannot record a committed log entry as applied", e);
            if (damage.isStalled()) {
                return;
            }
            throw e;
        }
        updateLastAppliedTermIndex(term, index);
        listener.advanced(position);
    }

    private void releaseCached(LogEntryProto applied) {
        try {
            cached.add(applied, this::raftLog);
        } catch (IOException e) {
            LOG.debug("the group is being closed, which empties the log's cache", e);
        }
    }

    private RaftLog raftLog() throws IOException {
        return division().getRaftLog();
    }

    private RaftServer.Division division() throws IOException {
        return getServer().join().getDivision(getGroupId());
    }

    /// Gives the repair access to this state machine.
    private final class Repaired implements StoreRepair.Member {
        @Override
        public boolean hasOtherVoters() {
            return hasOtherVoters;
        }

        @Override
        public boolean isInstalling() {
            return installing;
        }

        @Override
        public RaftLog log() throws IOException {
            return raftLog();
        }

        @Override
        public boolean hasStore() {
            return LatticeStateMachine.this.hasStore();
        }

        @Override
        public boolean isClosed() {
            return released;
        }

        @Override
        public long delivered() {
            return delivered;
        }

        @Override
        public void adoptNewDatabase() throws IOException {
            rebuilt = true;
            try {
                SnapshotInstallation.reload(division());
            } catch (IOException | RuntimeException e) {
                rebuilt = false;
                throw e;
            }
        }
    }

    /// Gives the checkpointer access to this state machine.
    private final class Saved implements Checkpointer.Owner {
        @Override
        public boolean isInForce(StateStore saved) {
            return !installing && saved == live.find();
        }

        @Override
        public RaftLog log() throws IOException {
            return raftLog();
        }

        @Override
        public Path segments() {
            return Objects.requireNonNull(segments);
        }

        @Override
        public void failed(Throwable cause) {
            if (!closing) {
                damage.fail("cannot sync the store to disk", cause);
            }
        }
    }

    /// Returns the index of the latest checkpoint without creating one. Ratis' own snapshot
    /// mechanism is not used, because it would block the apply thread.
    @Override
    public long takeSnapshot() {
        var latest = storage.getLatestSnapshot();
        return latest == null ? -1 : latest.getIndex();
    }

    @Override
    public void notifyLeaderChanged(RaftGroupMemberId self, @Nullable RaftPeerId newLeader) {
        listener.leaderChanged(newLeader == null ? null : newLeader.toString());
    }

    /// Notifies the listener that the log is about to be fsynced. Ratis calls this before each
    /// fsync, and treats entries as stored only after both this call and the fsync have completed.
    @Override
    public CompletableFuture<Void> flush(long index) {
        beforeLogWrite();
        try {
            listener.logSyncing(index);
            return CompletableFuture.completedFuture(null);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto failedEntry) {
        // Without its folder, the log cannot pass for a complete one.
        if (Files.notExists(Objects.requireNonNull(segments))) {
            try {
                rescueState(cause);
            } catch (IOException | RuntimeException e) {
                cause.addSuppressed(e);
            }
        }
        listener.failed(LogMishaps.describe(cause), cause);
    }

    /// Declares that Ratis may close this state machine without that being reported as a failure.
    /// Called before an orderly shutdown, or while Ratis may harmlessly close the group.
    public void expectClose() {
        closing = true;
    }

    /// Reverts [#expectClose], so that a close by Ratis is reported as a failure again.
    public void expectNoClose() {
        closing = false;
    }

    @Override
    public void close() throws IOException {
        if (!closing) {
            listener.failed(
                    "the Raft library (Ratis) shut down the group unexpectedly",
                    new IllegalStateException("unexpected close of the division"));
        }
        release();
    }

    private void release() {
        released = true;
        repair.close();
        storage.receiver().close();
        checkpointer.close();
        live.close();
        CommitMark mark = committed;
        committed = null;
        if (mark != null) {
            mark.close();
        }
    }
}
