package io.lattice.statemachine.apply;

import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.etcdserverpb.AlarmMember;
import io.lattice.statemachine.auth.TokenListener;
import io.lattice.statemachine.count.KeyCounts;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.keyspace.Keyspaces;
import io.lattice.statemachine.keyspace.LeaseClock;
import io.lattice.statemachine.keyspace.Operations;
import io.lattice.statemachine.lease.LeaseChanges;
import io.lattice.statemachine.mvcc.Compactor;
import io.lattice.statemachine.mvcc.HeaderCache;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.StoreMetadata;
import io.lattice.statemachine.mvcc.SweepLimits;
import io.lattice.statemachine.storage.DamagedFileException;
import io.lattice.statemachine.storage.DiskRoom;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.NoRoomException;
import io.lattice.statemachine.storage.QuotaSize;
import io.lattice.statemachine.storage.RecordCache;
import io.lattice.statemachine.storage.RocksStore;
import io.lattice.statemachine.storage.StorageException;
import io.lattice.statemachine.storage.StoreOptions;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.ResponseHeaders;
import io.lattice.statemachine.watch.WatchHub;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/// The on-disk state machine of one Raft group. It applies log entries in order and exposes the
/// latest state to readers through views, which are consistent read snapshots. The state is divided
/// into keyspaces, one per tenant.
///
/// One thread, the apply thread, calls [#apply] for entries with commands and [#advance] for
/// entries without any. Any thread may take views, create checkpoints (point-in-time copies of the
/// store) and flush. The store has no write-ahead log of its own. After a crash it reopens at the
/// position of its last flush, and replaying the Raft log restores the rest.
///
/// An exception from [#apply] or [#advance] means that this replica cannot continue. After a
/// failure the store rejects all further entries.
public final class StateStore implements AutoCloseable {
    private final RocksStore store;
    private final StoreOptions options;
    private final RecordCache records;
    private final EntryApplier applier;
    private final Compactor compactor;
    private final KeyCounts counts;
    private final WatchHub watches;
    private StoreMetadata state;
    private @Nullable Throwable failure;
    private volatile LogPosition applied;
    private volatile ReadView published;
    private volatile boolean closed;

    private StateStore(
            RocksStore store,
            StoreOptions options,
            WatchHub watches,
            SweepLimits sweepLimits,
            ResponseHeaders responseHeaders,
            TokenListener tokens) {
        this.store = store;
        this.watches = watches;
        this.options = options;
        this.records = new RecordCache(options.recordCacheBytes());
        this.state = StoreMetadata.load(store);
        this.counts = new KeyCounts(store);
        this.applier =
                new EntryApplier(
                        store,
                        new HeaderCache(options.headerCacheEntries()),
                        records,
                        counts,
                        sweepLimits,
                        responseHeaders,
                        tokens,
                        this::forget);
        this.applied = new LogPosition(state.term(), state.index());
        this.compactor = new Compactor(store, state, this::writes);
        this.counts.start();
        this.published = new ReadView(store.snapshot(), records, state, counts.newest());
        watches.restart(state);
        tokens.lost();
    }

    private void forget(int keyspace) {
        compactor.forget(keyspace);
        counts.newest().past().compacted(keyspace, Long.MAX_VALUE);
    }

    private long writes() {
        Operations done = applier.operations();
        return done.puts() + done.deletions();
    }

    /// Opens the store in `directory`, creating it if absent.
    ///
    /// @throws StorageException if another process has locked the directory, or if the directory
    ///     holds unrelated data, an unsupported format or a damaged store
    public static StateStore open(Path directory, StoreOptions options) {
        return open(directory, options, new WatchHub(), SweepLimits.DEFAULT);
    }

    /// Opens the store with the given limits for large deletions, which must be equal on all
    /// replicas. Response headers contain only the revision.
    public static StateStore open(
            Path directory, StoreOptions options, WatchHub watches, SweepLimits sweepLimits) {
        return open(
                directory,
                options,
                watches,
                sweepLimits,
                ResponseHeaders.REVISION_ONLY,
                TokenListener.NONE);
    }

    /// Opens a store that serves clients and watchers, with the default limits for large deletions.
    public static StateStore open(
            Path directory,
            StoreOptions options,
            WatchHub watches,
            ResponseHeaders headers,
            TokenListener tokens) {
        return open(directory, options, watches, SweepLimits.DEFAULT, headers, tokens);
    }

    /// Opens the store with all options given explicitly.
    ///
    /// @param watches is notified of every applied entry once the entry is visible in [#view()]. It
    ///     may outlive this store and continue with another store that has applied at least as much
    /// @param sweepLimits the limits for large deletions; they must be equal on all replicas
    /// @param headers creates the headers of the responses to commands
    /// @param tokens is notified of the auth tokens that log entries issue and revoke; it may also
    ///     outlive this store
    public static StateStore open(
            Path directory,
            StoreOptions options,
            WatchHub watches,
            SweepLimits sweepLimits,
            ResponseHeaders headers,
            TokenListener tokens) {
        RocksStore store = RocksStore.open(directory, options);
        try {
            return new StateStore(store, options, watches, sweepLimits, headers, tokens);
        } catch (StorageException e) {
            store.close();
            throw e;
        }
    }

    /// Returns the position of the last entry that was applied or skipped. Right after opening,
    /// this is the last durable position.
    public LogPosition applied() {
        return applied;
    }

    /// Applies one log entry and publishes the result to readers. A crash never leaves a command
    /// partly applied. If it interrupts the entry, [#applied()] returns the previous entry after
    /// the restart.
    ///
    /// @param position the position of the entry, which must follow all earlier ones
    /// @param batch the contents of the entry
    /// @param wantsOutcomes tests, given a proposal's origin, whether this node needs its outcomes;
    ///     no responses are built for other proposals
    /// @return the outcomes of each proposal's commands in order, or an empty list for a proposal
    ///     whose outcomes are not needed
    /// @throws StorageException if the store fails; the entry may or may not have been applied, but
    ///     no command is applied in part
    public List<List<Outcome>> apply(
            LogPosition position, CommandBatch batch, LongPredicate wantsOutcomes) {
        requireInOrder(position);
        try {
            EntryApplier.Applied result =
                    applier.apply(state, position, batch, wantsOutcomes, watches.wantsChanges());
            StoreMetadata after = result.after();
            publish(after);
            watches.publish(after, result.changes(), result.untold());
            result.compactions()
                    .keySet()
                    .forEach(keyspace -> compactor.schedule(keyspace, after.droppable(keyspace)));
            result.compactions().forEach(counts.newest().past()::compacted);
            return result.outcomes();
        } catch (RuntimeException | Error e) {
            failure = e;
            throw e;
        }
    }

    /// Returns the number of keys that sweeps (large deletions that are written in steps) have
    /// removed since the previous call. Only the apply thread may call this.
    public int takeSweptKeys() {
        return applier.takeSweptKeys();
    }

    /// Returns whether any sweep is unfinished. Only the apply thread may call this.
    public boolean isSweeping() {
        return !state.sweeps().isEmpty();
    }

    /// Skips a log entry that carries no command. The position becomes durable with the next batch.
    /// Until then, a restart skips the entry again.
    public void advance(LogPosition position) {
        requireInOrder(position);
        try {
            publish(state.at(position.term(), position.index()));
        } catch (RuntimeException | Error e) {
            failure = e;
            throw e;
        }
    }

    private void requireInOrder(LogPosition position) {
        Throwable earlier = failure;
        // History that damage keeps from being deleted only takes space.
        if (earlier == null && !(compactor.failure() instanceof DamagedFileException)) {
            earlier = compactor.failure();
        }
        if (earlier == null) {
            earlier = counts.failure();
        }
        if (earlier != null) {
            throw new IllegalStateException("the store failed before", earlier);
        }
        if (position.index() <= state.index()) {
            throw new IllegalStateException(
                    "internal error: entry "
                            + position.index()
                            + " comes after "
                            + state.index()
                            + " was applied");
        }
    }

    private void publish(StoreMetadata after) {
        ReadView fresh = new ReadView(store.snapshot(), records, after, counts.newest());
        ReadView old = published;
        state = after;
        published = fresh;
        applied = new LogPosition(after.term(), after.index());
        old.close();
    }

    /// Returns a view of the latest state. The caller must close it promptly.
    ///
    /// @throws StoreUnavailableException after [#close()]
    public ReadView view() {
        while (!closed) {
            ReadView view = published;
            if (view.tryAcquire()) {
                return view;
            }
        }
        throw new StoreUnavailableException("the store is closed");
    }

    /// Returns the active alarms of a keyspace. Any thread may call this, and it is cheaper than
    /// taking a view.
    public List<AlarmMember> alarms(int keyspace) {
        return published.alarms(keyspace);
    }

    /// Returns the latest revisions, alarms, users and roles of all keyspaces. Any thread may call
    /// this, even after the store is closed.
    public Keyspaces keyspaces() {
        return published.keyspaces();
    }

    /// Returns the feature level that all members support. Any thread may call this.
    public int featureLevel() {
        return published.featureLevel();
    }

    /// Returns the number of leases in all keyspaces. Any thread may call this.
    public int leaseCount() {
        return applier.lessor().count();
    }

    /// Returns the number of leases in a keyspace. Any thread may call this.
    public int leaseCount(int keyspace) {
        return applier.lessor().count(keyspace);
    }

    /// Returns whether no lease expires soon, and none has got a deadline since the clock's last tick. Any
    /// thread may call this.
    public boolean areLeasesCalm(LeaseClock clock) {
        return applier.lessor().isCalm(clock);
    }

    /// Starts to collect which leases of a keyspace change. Any thread may call this.
    public LeaseChanges followLeases(int keyspace) {
        return applier.lessor().follow(keyspace);
    }

    /// Returns the operations applied since the store was opened. Any thread may call this.
    public Operations operations() {
        return applier.operations();
    }

    /// Returns a future that completes once the history freed by a compaction at `revision` is
    /// durably deleted. A client's `physical` compaction waits for this. Call it after the
    /// compaction has been applied. It does not wait for history that a hold keeps.
    public CompletableFuture<Void> compacted(int keyspace, long revision) {
        Keyspace known = keyspaces().get(keyspace);
        return compactor.finished(
                keyspace,
                known.holdsCompactedHistory()
                        ? Math.min(revision, known.releasedRevision())
                        : revision);
    }

    /// Writes a consistent, durable copy of the store to `target`, which must not exist, and
    /// returns the log position of the copy. Any thread may call this while entries are being
    /// applied.
    public LogPosition checkpoint(Path target) {
        try (ReadView _ = view()) {
            // Holding a view keeps the store open, because closing waits for all views.
            store.checkpoint(target);
        }
        try (RocksStore copy = RocksStore.openReadOnly(target, options)) {
            StoreMetadata held = StoreMetadata.load(copy);
            return new LogPosition(held.term(), held.index());
        } catch (DamagedFileException e) {
            // The copy is temporary, so the original is named if it has the damage too.
            store.verify(_ -> {});
            throw e;
        }
    }

    /// Sets the listener for failed reads and damage. See [RocksStore#reportFailuresTo].
    public void reportFailuresTo(Consumer<StorageException> listener) {
        store.reportFailuresTo(listener);
    }

    /// Verifies the checksums of the store's files. See [RocksStore#verify]. Any thread may call
    /// this.
    ///
    /// @throws StoreUnavailableException if the store is closed meanwhile
    public void verify(LongConsumer verified) {
        try {
            store.verify(bytes -> {
                requireOpen();
                verified.accept(bytes);
            });
        } catch (StorageException e) {
            // The files of a closed store may have been moved or replaced.
            requireOpen();
            throw e;
        }
    }

    private void requireOpen() {
        if (closed) {
            throw new StoreUnavailableException("the store is closed");
        }
    }

    /// Makes everything applied so far durable.
    public void flush() {
        store.flush();
    }

    /// Changes the heap that recently read records may use. Any thread may call this method.
    public void limitRecordCache(long bytes) {
        records.limit(bytes);
    }

    /// Returns the size of the store in bytes, on disk and in memtables.
    public long sizeBytes() {
        try (ReadView _ = view()) {
            return store.sizeBytes();
        }
    }

    /// Returns an estimate of the size of the live data in bytes.
    public long liveBytes() {
        try (ReadView _ = view()) {
            return store.liveBytes();
        }
    }

    /// Returns an estimate of the number of live keys in all keyspaces, without reading them.
    public long estimatedKeys() {
        try (ReadView _ = view()) {
            return store.estimatedKeys(Family.CURRENT);
        }
    }

    /// Returns an estimate of the number of changes in the history of all keyspaces.
    public long estimatedChanges() {
        try (ReadView _ = view()) {
            return store.estimatedKeys(Family.EVENTS);
        }
    }

    /// Returns the bytes that count against a keyspace's quota. See [QuotaSize#counted].
    public long keyspaceBytes(int keyspace, boolean memory) {
        try (ReadView _ = view()) {
            return QuotaSize.counted(store, keyspace, memory);
        }
    }

    /// Returns the size of a keyspace as etcd's status reports it.
    public QuotaSize quotaSize(int keyspace) {
        try (ReadView _ = view()) {
            return QuotaSize.of(store, keyspace);
        }
    }

    /// Returns the size of all keyspaces as etcd's metrics report it.
    public QuotaSize quotaSize() {
        try (ReadView _ = view()) {
            return QuotaSize.of(store);
        }
    }

    /// Reserves the disk space for a flush and [#reclaim].
    public DiskRoom reserveForReclaim(int keyspace) throws NoRoomException {
        try (ReadView _ = view()) {
            return store.reserveForReclaim(
                    KeyCodec.keyspaceStart(keyspace), KeyCodec.keyspaceEnd(keyspace));
        }
    }

    /// Reclaims the disk space of data that was deleted from a keyspace. This may take a long time.
    /// Closing the store aborts it.
    public void reclaim(int keyspace) {
        store.reclaim(KeyCodec.keyspaceStart(keyspace), KeyCodec.keyspaceEnd(keyspace));
    }

    /// Flushes and closes the store. Waits for readers that hold a view; see [RocksStore#close()].
    /// The apply thread must have stopped.
    @Override
    public void close() {
        if (closed) {
            return;
        }
        closed = true;
        compactor.close();
        counts.close();
        try {
            store.flush();
        } finally {
            published.close();
            store.close();
        }
    }
}
