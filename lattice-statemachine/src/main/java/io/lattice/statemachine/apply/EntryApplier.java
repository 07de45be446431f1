package io.lattice.statemachine.apply;

import io.lattice.proto.command.Command;
import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.command.Proposal;
import io.lattice.proto.store.Sweep;
import io.lattice.statemachine.auth.TokenListener;
import io.lattice.statemachine.count.KeyCounts;
import io.lattice.statemachine.keyspace.Operations;
import io.lattice.statemachine.lease.Lessor;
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
import io.lattice.statemachine.txn.ResponseBudget;
import io.lattice.statemachine.txn.ResponseHeaders;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/// Writes log entries to the store, each in one batch. Two things bound what that takes, whatever is in the log:
///
/// - Deletions of many keys are written bit by bit, before the entries that follow, see [SweepStep].
/// - An entry that changes very much gets several batches. Each ends behind a command and says how far the entry has come, so
///   that after a crash the rest is applied.
///
/// Apply thread only.
final class EntryApplier {
    /// With so many deletions left there is a step before every entry, with twice as many there are two, and so on: they are
    /// compared with every record that is read.
    private static final int SWEEPS_PER_STEP = 16;

    private final RocksStore store;
    private final HeaderCache headers;
    private final RecordCache records;
    private final KeyCounts counts;
    private final Lessor lessor;
    private final CommandApplier applier;
    private final SweepLimits limits;
    private final WriteBuffer buffer;

    /// Whether the store says what format it is in: it does with the first entry that writes to it.
    private boolean marked;

    private int sweptKeys;
    private volatile Operations operations = Operations.NONE;

    /// Whether an entry was applied. Only the first one may have been begun by an earlier process.
    private boolean begun;

    EntryApplier(
            RocksStore store,
            HeaderCache headers,
            RecordCache records,
            KeyCounts counts,
            SweepLimits limits,
            ResponseHeaders responseHeaders,
            TokenListener tokens) {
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

    /// What was applied since the store was opened. Any thread.
    Operations operations() {
        return operations;
    }

    /// How many keys were deleted bit by bit since this was last asked.
    int takeSweptKeys() {
        int taken = sweptKeys;
        sweptKeys = 0;
        return taken;
    }

    /// What became of an entry.
    ///
    /// @param after the state that holds now
    /// @param changes null if nobody wanted to know them, or they are too many
    /// @param untold ranges in which deletions are missing among `changes`
    /// @param compactions the keyspaces in whose history there may be more to drop, and up to where they are compacted
    /// @param outcomes for each proposal those of its commands, or an empty list if they are of no interest
    record Applied(
            StoreMetadata after,
            @Nullable List<Change> changes,
            List<KeyRange> untold,
            Map<Integer, Long> compactions,
            List<List<Outcome>> outcomes) {}

    /// Applies an entry whole.
    ///
    /// @param before the state before it
    /// @param watched whether the changes are of interest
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
            return new Run(swept, position, lastTick, compactions, watched)
                    .apply(batch, wantsOutcomes);
        } finally {
            lessor.entryEnded();
        }
    }

    /// The place of the last tick among the commands, or -1.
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

    /// The application of one entry.
    private final class Run {
        private final LogPosition position;
        private final int lastTick;
        private final Map<Integer, Long> compactions;
        private final boolean watched;

        /// Commands that an earlier process has applied.
        private final int done;

        private final ResponseBudget room = new ResponseBudget();
        private boolean parted;
        private EntryBatch entry;

        Run(
                StoreMetadata before,
                LogPosition position,
                int lastTick,
                Map<Integer, Long> compactions,
                boolean watched) {
            this.position = position;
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
                            limits);
            if (watched && !parted) {
                next.keepChanges();
            }
            return next;
        }

        Applied apply(CommandBatch batch, LongPredicate wantsOutcomes) {
            List<List<Outcome>> outcomes = new ArrayList<>(batch.getProposalsCount());
            int place = 0;
            for (Proposal proposal : batch.getProposalsList()) {
                // Nobody waits for what an earlier process has applied in part.
                boolean wanted = place >= done && wantsOutcomes.test(proposal.getOrigin());
                List<Outcome> answers =
                        wanted ? new ArrayList<>(proposal.getCommandsCount()) : List.of();
                for (Command command : proposal.getCommandsList()) {
                    if (place >= done) {
                        writePartIfLarge(place);
                        Outcome outcome = applier.apply(entry, command, position, wanted, room);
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
            counts.write(buffer);
            marked = true;
            compactions.putAll(entry.compactions());
            return new Applied(after, entry.changes(), entry.untold(), compactions, outcomes);
        }

        /// Not before a tick: which leases it revokes depends on the state before the entry.
        private void writePartIfLarge(int commands) {
            entry.makeRoom();
            if (commands <= lastTick || !entry.isLarge()) {
                return;
            }
            StoreMetadata soFar = entry.finishPart(position.index(), commands);
            operations = operations.plus(entry.operations());
            counts.write(buffer);
            compactions.putAll(entry.compactions());
            lessor.entryEnded();
            parted = true;
            entry = begin(soFar);
        }
    }
}
