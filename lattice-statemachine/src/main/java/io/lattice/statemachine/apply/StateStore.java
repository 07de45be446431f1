package io.lattice.statemachine.apply;

import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.etcdserverpb.AlarmMember;
import io.lattice.statemachine.auth.TokenListener;
import io.lattice.statemachine.count.KeyCounts;
import io.lattice.statemachine.keyspace.Keyspaces;
import io.lattice.statemachine.keyspace.Operations;
import io.lattice.statemachine.mvcc.Compactor;
import io.lattice.statemachine.mvcc.HeaderCache;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.StoreMetadata;
import io.lattice.statemachine.mvcc.SweepLimits;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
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
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/// The replicated state of one Raft group, on disk: applies log entries in order and shows the newest result to readers.
///
/// One thread applies and advances; any thread may take views, checkpoints and flushes. The store has no log of its own: after
/// a crash it reopens at the position of its last flush, and the Raft log brings it forward again.
///
/// An exception out of [#apply] or [#advance] means that this replica can't go on; the store refuses everything after it.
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
                        tokens);
        this.applied = new LogPosition(state.term(), state.index());
        this.compactor = new Compactor(store, state);
        this.counts.start();
        this.published = new ReadView(store.snapshot(), records, state, counts.newest());
        watches.restart(state);
        tokens.lost();
    }

    /// Opens the store in `directory`, creating it if absent.
    ///
    /// @throws StorageException if another process holds the directory, or it holds something else, another format or damage
    public static StateStore open(Path directory, StoreOptions options) {
        return open(directory, options, new WatchHub(), SweepLimits.DEFAULT);
    }

    /// The same, with other limits, which must be those of all replicas, and headers that hold revisions only.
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

    /// The same, for a store whose changes are watched and whose responses are served.
    public static StateStore open(
            Path directory,
            StoreOptions options,
            WatchHub watches,
            ResponseHeaders headers,
            TokenListener tokens) {
        return open(directory, options, watches, SweepLimits.DEFAULT, headers, tokens);
    }

    /// The same with all that can be chosen.
    ///
    /// @param watches told of every applied entry, after it shows in [#view()]. It may outlive this store and go on with
    ///     another one that is not behind
    /// @param sweepLimits those of all replicas
    /// @param headers makes those of the responses to commands
    /// @param tokens hears of the tokens that the log gives; it may outlive this store, too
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

    /// The position of the last entry applied or passed over. Right after opening: the durable one.
    public LogPosition applied() {
        return applied;
    }

    /// Applies one log entry and publishes the result to readers. A crash leaves whole commands, and [#applied()] then is the
    /// entry before.
    ///
    /// @param position the entry's place, behind every earlier one
    /// @param batch the entry
    /// @param wantsOutcomes tells by a proposal's origin whether its outcomes are of interest here; for the others no response
    ///     is built
    /// @return for each proposal its commands' outcomes in order, or an empty list if they are of no interest
    /// @throws StorageException if the store fails; the entry may then be applied or not, in any case whole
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
                    .forEach((keyspace, revision) ->
                            compactor.schedule(
                                    keyspace, after.sweeps().droppable(keyspace, revision)));
            result.compactions().forEach(counts.newest().past()::compacted);
            return result.outcomes();
        } catch (RuntimeException | Error e) {
            failure = e;
            throw e;
        }
    }

    /// How many keys long deletions have written since this was last asked. Apply thread.
    public int takeSweptKeys() {
        return applier.takeSweptKeys();
    }

    /// Whether such deletions are left. Apply thread.
    public boolean isSweeping() {
        return !state.sweeps().isEmpty();
    }

    /// Passes over an entry that carries no command. The position becomes durable with the next batch; until then a restart
    /// passes over the entry again.
    public void advance(LogPosition position) {
        requireInOrder(position);
        publish(state.at(position.term(), position.index()));
    }

    private void requireInOrder(LogPosition position) {
        Throwable earlier = failure != null ? failure : compactor.failure();
        if (earlier == null) {
            earlier = counts.failure();
        }
        if (earlier != null) {
            throw new IllegalStateException("the store failed before", earlier);
        }
        if (position.index() <= state.index()) {
            throw new IllegalStateException(
                    "entry " + position.index() + " comes after " + state.index() + " was applied");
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

    /// The newest view. The caller closes it, soon.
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

    /// The alarms of a keyspace that stand. Any thread; cheaper than a view.
    public List<AlarmMember> alarms(int keyspace) {
        return published.alarms(keyspace);
    }

    /// The newest counters, alarms, users and roles of all keyspaces. Any thread, also when the store is closed.
    public Keyspaces keyspaces() {
        return published.keyspaces();
    }

    /// How many leases there are, in all keyspaces. Any thread.
    public int leaseCount() {
        return applier.lessor().count();
    }

    /// Returns how many leases a keyspace has. Any thread.
    public int leaseCount(int keyspace) {
        return applier.lessor().count(keyspace);
    }

    /// What was applied since it was opened. Any thread.
    public Operations operations() {
        return applier.operations();
    }

    /// Completes once all that a compaction at `revision` freed is gone from the disk and that is durable: what a client's
    /// `physical` compaction waits for. Call it after the compaction was applied.
    public CompletableFuture<Void> compacted(int keyspace, long revision) {
        return compactor.finished(keyspace, revision);
    }

    /// Writes a consistent, durable copy of the store into `target`, which must not exist, and returns the position that the
    /// copy holds. Any thread, beside applying.
    public LogPosition checkpoint(Path target) {
        try (ReadView _ = view()) {
            // Closing waits for views.
            store.checkpoint(target);
        }
        try (RocksStore copy = RocksStore.openReadOnly(target, options)) {
            StoreMetadata held = StoreMetadata.load(copy);
            return new LogPosition(held.term(), held.index());
        }
    }

    /// Makes everything applied so far durable.
    public void flush() {
        store.flush();
    }

    /// Bytes that the store takes, on disk and in memtables.
    public long sizeBytes() {
        try (ReadView _ = view()) {
            return store.sizeBytes();
        }
    }

    /// An estimate of the bytes that the live data takes.
    public long liveBytes() {
        try (ReadView _ = view()) {
            return store.liveBytes();
        }
    }

    /// A rough number of the live keys of all keyspaces, without reading them.
    public long estimatedKeys() {
        try (ReadView _ = view()) {
            return store.estimatedKeys(Family.CURRENT);
        }
    }

    /// About how many bytes a keyspace takes, see [RocksStore#rangeBytes].
    ///
    /// @param memory whether what is not in tables yet counts, by a rougher estimate
    public long keyspaceBytes(int keyspace, boolean memory) {
        try (ReadView _ = view()) {
            return store.rangeBytes(
                    KeyCodec.keyspaceStart(keyspace), KeyCodec.keyspaceEnd(keyspace), memory);
        }
    }

    /// Has what was deleted from a keyspace leave the disk. May take long; closing cuts it short.
    public void reclaim(int keyspace) {
        store.reclaim(KeyCodec.keyspaceStart(keyspace), KeyCodec.keyspaceEnd(keyspace));
    }

    /// Flushes and closes. Waits for readers that hold a view; see [RocksStore#close()]. The apply thread must have stopped.
    @Override
    public void close() {
        if (closed) {
            return;
        }
        closed = true;
        compactor.close();
        counts.close();
        store.flush();
        published.close();
        store.close();
    }
}
