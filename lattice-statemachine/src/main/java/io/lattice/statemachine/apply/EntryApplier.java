package io.lattice.statemachine.apply;

import io.lattice.proto.command.Command;
import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.command.Proposal;
import io.lattice.proto.store.Sweep;
import io.lattice.statemachine.auth.TokenListener;
import io.lattice.statemachine.count.KeyCounts;
import io.lattice.statemachine.keyspace.Operations;
import io.lattice.statemachine.lease.Lessor;
import io.lattice.statemachine.metrics.CommandTimer;
import io.lattice.statemachine.mvcc.Change;
import io.lattice.statemachine.mvcc.EntryBatch;
import io.lattice.statemachine.mvcc.HeaderCache;
import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.StoreMetadata;
import io.lattice.statemachine.mvcc.SweepLimits;
import io.lattice.statemachine.mvcc.SweepStep;
import io.lattice.statemachine.mvcc.Sweeps;
import io.lattice.statemachine.storage.RecordCache;
import io.lattice.statemachine.storage.RocksStore;
import io.lattice.statemachine.storage.WriteBuffer;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.ResponseBudget;
import io.lattice.statemachine.txn.ResponseHeaders;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/// Applies committed Raft log entries to the store, normally with one atomic write batch per entry.
/// An entry holds a list of proposals, and a proposal holds the commands (client requests or
/// internal operations) that one node submitted together. Two mechanisms bound the time and memory
/// that applying an entry takes:
///
/// - A deletion of many keys becomes a sweep. Its keys are hidden at once, and are removed from the
///   store in steps that run before later entries. See [SweepStep].
/// - An entry that changes a lot of data is split into several batches. Each batch ends after a
///   command and records the progress, so that a restart after a crash applies only the rest.
///
/// Only the apply thread applies entries.
final class EntryApplier {
    /// With this many pending sweeps, one step runs before every entry; with twice as many, two
    /// steps run, and so on. The backlog must stay short, because every record that is read is
    /// compared with every pending sweep.
    private static final int SWEEPS_PER_STEP = 16;

    private final RocksStore store;
    private final HeaderCache headers;
    private final RecordCache records;
    private final KeyCounts counts;
    private final Lessor lessor;
    private final CommandApplier applier;
    private final SweepLimits limits;
    private final WriteBuffer buffer;
    private final IntConsumer erasing;

    /// Whether the store contains its format version. The first entry that writes to it adds that.
    private boolean marked;

    private int sweptKeys;
    private volatile Operations operations = Operations.NONE;

    /// Whether this process has started to apply an entry. Only the first entry can have been
    /// partly applied by an earlier process.
    private boolean begun;

    /// Creates the applier of an open store.
    ///
    /// @param erasing is called with a keyspace right before the batch that erases it is written
    EntryApplier(
            RocksStore store,
            HeaderCache headers,
            RecordCache records,
            KeyCounts counts,
            SweepLimits limits,
            ResponseHeaders responseHeaders,
            TokenListener tokens,
            IntConsumer erasing) {
        this.erasing = erasing;
        this.store = store;
        this.headers = headers;
        this.records = records;
        this.counts = counts;
        this.lessor = Lessor.load(store, limits);
        this.applier = new CommandApplier(lessor, responseHeaders, tokens);
        this.limits = limits;
        this.buffer = store.newBuffer();
        this.marked = StoreMetadata.isMarked(store);
    }

    Lessor lessor() {
        return lessor;
    }

    /// Returns the operations applied since the store was opened. Any thread may call this.
    Operations operations() {
        return operations;
    }

    /// Returns the number of keys that sweep steps have deleted since the previous call.
    int takeSweptKeys() {
        int taken = sweptKeys;
        sweptKeys = 0;
        return taken;
    }

    /// The result of applying one log entry.
    ///
    /// @param after the state after the entry
    /// @param changes the key changes for watchers, or null if they were not requested or are too
    ///     many
    /// @param untold the key ranges whose deletions are missing from `changes`
    /// @param compactions the compact revision of each keyspace (tenant) that may have more history
    ///     to remove
    /// @param outcomes the outcomes of each proposal's commands, or an empty list for a proposal
    ///     whose outcomes were not requested
    record Applied(
            StoreMetadata after,
            @Nullable List<Change> changes,
            List<KeyRange> untold,
            Map<Integer, Long> compactions,
            List<List<Outcome>> outcomes) {}

    /// Applies all commands of a log entry.
    ///
    /// @param before the state before the entry
    /// @param watched whether to collect the key changes for watchers
    Applied apply(
            StoreMetadata before,
            LogPosition position,
            CommandBatch batch,
            LongPredicate wantsOutcomes,
            boolean watched) {
        records.begin(position.index());
        int lastTick = lastTick(batch);
        Map<Integer, Long> compactions = new HashMap<>();
        StoreMetadata swept = sweep(before, position.index(), lastTick >= 0, compactions);
        try {
            return new Run(swept, position, batch.getSecond(), lastTick, compactions, watched)
                    .apply(batch, wantsOutcomes);
        } finally {
            lessor.entryEnded();
        }
    }

    /// Returns whether a command counts as a success. As in etcd, a compacted revision does.
    private static boolean isSuccess(@Nullable Outcome outcome) {
        return !(outcome instanceof Outcome.Refused(var refusal)) || refusal == Refusal.COMPACTED;
    }

    /// Returns the index of the last lease clock tick among the commands, or -1 if there is none.
    private static int lastTick(CommandBatch batch) {
        int last = -1;
        int place = 0;
        for (Proposal proposal : batch.getProposalsList()) {
            for (Command command : proposal.getCommandsList()) {
                if (command.hasLeaseTick()) {
                    last = place;
                }
                place++;
            }
        }
        return last;
    }

    private StoreMetadata sweep(
            StoreMetadata before, long index, boolean ticks, Map<Integer, Long> compactions) {
        Sweeps sweeps = before.sweeps();
        if (sweeps.isEmpty() || sweeps.stepped() == index) {
            return before;
        }
        SweepStep step = new SweepStep(store, buffer, headers, records, counts, lessor.links());
        int steps = sweeps.all().size() / SWEEPS_PER_STEP + (ticks ? 1 : 0);
        for (int i = 0; i < steps && !sweeps.isEmpty(); i++) {
            Sweep first = sweeps.all().getFirst();
            int count = sweeps.all().size();
            buffer.clear();
            sweeps = step.write(sweeps, before, limits.step(), index);
            counts.write(buffer);
            boolean ended = sweeps.all().size() < count;
            sweptKeys += first.getLeft() - (ended ? 0 : sweeps.all().getFirst().getLeft());
            if (ended) {
                int keyspace = first.getKeyspace();
                compactions.put(keyspace, before.keyspace(keyspace).compactRevision());
            }
        }
        return before.withSweeps(sweeps);
    }

    /// Holds the working state while one log entry is applied, across all of its write batches.
    private final class Run {
        private final LogPosition position;
        private final long second;
        private final int lastTick;
        private final Map<Integer, Long> compactions;
        private final boolean watched;

        /// The number of commands of this entry that an earlier process has already applied.
        private final int done;

        private final ResponseBudget room = new ResponseBudget();
        private boolean parted;
        private EntryBatch entry;

        Run(
                StoreMetadata before,
                LogPosition position,
                long second,
                int lastTick,
                Map<Integer, Long> compactions,
                boolean watched) {
            this.position = position;
            this.second = second;
            this.lastTick = lastTick;
            this.compactions = compactions;
            this.watched = watched;
            this.done = begun ? 0 : StoreMetadata.loadPart(store, position.index());
            begun = true;
            this.parted = done > 0;
            this.entry = begin(before);
        }

        private EntryBatch begin(StoreMetadata before) {
            buffer.clear();
            EntryBatch next =
                    new EntryBatch(
                            store,
                            headers,
                            records,
                            counts,
                            buffer,
                            before,
                            lessor.links(),
                            limits,
                            second);
            if (watched && !parted) {
                next.keepChanges();
            }
            return next;
        }

        Applied apply(CommandBatch batch, LongPredicate wantsOutcomes) {
            List<List<Outcome>> outcomes = new ArrayList<>(batch.getProposalsCount());
            CommandTimer timer = new CommandTimer();
            int place = 0;
            for (Proposal proposal : batch.getProposalsList()) {
                // No client waits for a proposal that an earlier process has partly applied.
                boolean wanted = place >= done && wantsOutcomes.test(proposal.getOrigin());
                List<Outcome> answers =
                        wanted ? new ArrayList<>(proposal.getCommandsCount()) : List.of();
                for (Command command : proposal.getCommandsList()) {
                    if (place >= done) {
                        writePartIfLarge(place);
                        Outcome outcome = applier.apply(entry, command, position, wanted, room);
                        timer.ended(command, isSuccess(outcome));
                        if (wanted && outcome != null) {
                            answers.add(outcome);
                        }
                    }
                    place++;
                }
                outcomes.add(answers);
            }
            StoreMetadata after = entry.finish(position.term(), position.index());
            operations = operations.plus(entry.operations());
            after.complete(buffer, !marked, parted);
            write();
            marked = true;
            compactions.putAll(entry.compactions());
            return new Applied(after, entry.changes(), entry.untold(), compactions, outcomes);
        }

        private void write() {
            entry.erased().forEach(erasing::accept);
            counts.write(buffer);
        }

        /// Writes the batch so far if it is large. An entry is never split before a tick, because
        /// the leases that a tick revokes depend on the state before the entry.
        private void writePartIfLarge(int commands) {
            entry.makeRoom();
            if (commands <= lastTick || !entry.isLarge()) {
                return;
            }
            StoreMetadata soFar = entry.finishPart(position.index(), commands);
            operations = operations.plus(entry.operations());
            write();
            compactions.putAll(entry.compactions());
            lessor.entryEnded();
            parted = true;
            entry = begin(soFar);
        }
    }
}
