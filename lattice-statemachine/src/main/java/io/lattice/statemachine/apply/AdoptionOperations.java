package io.lattice.statemachine.apply;

import io.lattice.proto.command.AdoptionStep;
import io.lattice.proto.command.ImportStep;
import io.lattice.proto.store.Adoption;
import io.lattice.proto.store.BackupMark;
import io.lattice.proto.store.Residence;
import io.lattice.proto.store.SwitchAttempt;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.lease.Lessor;
import io.lattice.statemachine.mvcc.EntryBatch;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Applies the steps with which a keyspace follows a running etcd. An adoption is an import that only the
/// group's leader continues, so [ImportOperations] stores the records. Only the apply thread uses this class.
final class AdoptionOperations {

    /// How many fences of aborted switches are remembered. A late request may raise one again.
    private static final int ABORTED_FENCES_MAX = 8;

    private final Lessor lessor;
    private final ImportOperations imports;

    AdoptionOperations(Lessor lessor, ImportOperations imports) {
        this.lessor = lessor;
        this.imports = imports;
    }

    /// Applies a step.
    ///
    /// @param term the term of the step's log entry
    Outcome apply(EntryBatch batch, int keyspace, AdoptionStep step, long term) {
        Keyspace before = batch.keyspace(keyspace);
        Refusal refusal =
                isOutdated(before, step, term) ? Refusal.STALE_STEP : apply(batch, before, step);
        Keyspace after = batch.keyspace(keyspace);
        return refusal == null
                ? new Outcome.Applied(after.residence(), after.revision())
                : new Outcome.Refused(refusal);
    }

    private @Nullable Refusal apply(EntryBatch batch, Keyspace before, AdoptionStep step) {
        return switch (step.getStepCase()) {
            case BEGIN -> begin(batch, before, step.getBegin());
            case CANCEL -> {
                cancel(batch, before);
                yield null;
            }
            case RESTART -> restart(batch, before);
            case APPEND -> append(batch, before, step.getAppend());
            case REPORT -> edit(batch, before, adoption -> adoption.setReport(step.getReport()));
            case RELAYED_SECOND ->
                    edit(
                            batch,
                            before,
                            adoption -> adoption.setRelayedSecond(step.getRelayedSecond()));
            case ATTEMPT -> advance(batch, before, step.getAttempt());
            case LEASE_TIMES -> inheritTimes(batch, before.id(), step.getLeaseTimes());
            case FINISH -> {
                batch.setResidence(
                        before.id(),
                        before.residence().toBuilder().clearAdoption().clearClosed().build());
                yield null;
            }
            case STEP_NOT_SET ->
                    throw new IllegalStateException(
                            "the Raft log holds a step that this version of Lattice does not know, so this node needs a newer version");
        };
    }

    private static boolean isOutdated(Keyspace before, AdoptionStep step, long term) {
        if (step.hasBegin() || (step.hasFinish() && before.isClosedCopy())) {
            return false;
        }
        Adoption known = before.residence().getAdoption();
        if (!before.residence().hasAdoption() || known.getId() != step.getId()) {
            return true;
        }
        boolean stopped = known.getReport().getStopped();
        boolean runs = !stopped && !known.getCancelled();
        boolean leads = runs && step.getTerm() == term;
        boolean allowed =
                switch (step.getStepCase()) {
                    case CANCEL -> before.isAdopting() && (stopped || !before.isSwitching());
                    case RELAYED_SECOND -> before.isAdopting();
                    case RESTART, APPEND -> before.isAdopting() && leads;
                    case ATTEMPT ->
                            before.isFollowing()
                                    && (step.getAttempt().getStage()
                                                    == SwitchAttempt.Stage.REQUESTED
                                            ? runs
                                            : leads);
                    case REPORT -> leads;
                    case LEASE_TIMES -> before.hasSwitched() && leads;
                    case FINISH -> before.hasSwitched();
                    case BEGIN, STEP_NOT_SET -> true;
                };
        return !allowed;
    }

    private static @Nullable Refusal edit(
            EntryBatch batch, Keyspace before, Consumer<Adoption.Builder> change) {
        Residence.Builder after = before.residence().toBuilder();
        change.accept(after.getAdoptionBuilder());
        batch.setResidence(before.id(), after.build());
        return null;
    }

    private @Nullable Refusal advance(EntryBatch batch, Keyspace before, SwitchAttempt next) {
        SwitchAttempt known = before.residence().getAdoption().getAttempt();
        boolean continues = before.isSwitching() && known.getFence() == next.getFence();
        boolean holds = continues && known.getStage() == SwitchAttempt.Stage.HOLDING;
        boolean allowed =
                switch (next.getStage()) {
                    case REQUESTED ->
                            !before.isSwitching()
                                    && known.getFence() != next.getFence()
                                    && !before.residence()
                                            .getAdoption()
                                            .getAbortedFencesList()
                                            .contains(next.getFence());
                    case HOLDING, ABORTED -> continues;
                    case DONE ->
                            holds
                                    && !before.isIncomplete()
                                    && before.revision() == next.getRevision();
                    case NONE, UNRECOGNIZED -> false;
                };
        if (!allowed) {
            return Refusal.STALE_STEP;
        }
        if (next.getStage() == SwitchAttempt.Stage.DONE) {
            open(batch, before, next);
            return null;
        }
        return edit(
                batch,
                before,
                adoption -> {
                    adoption.setAttempt(next);
                    if (holds && next.getStage() == SwitchAttempt.Stage.ABORTED) {
                        List<Long> fences = adoption.getAbortedFencesList();
                        List<Long> kept =
                                List.copyOf(
                                        fences.subList(
                                                Math.max(0, fences.size() + 1 - ABORTED_FENCES_MAX),
                                                fences.size()));
                        adoption.clearAbortedFences()
                                .addAllAbortedFences(kept)
                                .addAbortedFences(next.getFence());
                    }
                });
    }

    /// This is the commit point of a switch.
    private void open(EntryBatch batch, Keyspace before, SwitchAttempt done) {
        // The millisecond tells these leases from those that are granted before the next tick.
        long fromMs = batch.leaseClock().deadlineMs(-1);
        Residence.Builder after = before.residence().toBuilder();
        after.getAdoptionBuilder().setAttempt(done.toBuilder().setLeasesFromMs(fromMs));
        imports.serve(batch, before.id(), after, fromMs);
    }

    private @Nullable Refusal inheritTimes(
            EntryBatch batch, int keyspace, AdoptionStep.LeaseTimes times) {
        if (times.getGrantedCount() != times.getIdsCount()
                || times.getRemainingCount() != times.getIdsCount()) {
            return Refusal.BAD_IMPORT;
        }
        for (int i = 0; i < times.getIdsCount(); i++) {
            lessor.inheritTimes(
                    batch, keyspace, times.getIds(i), times.getGranted(i), times.getRemaining(i));
        }
        return null;
    }

    private @Nullable Refusal begin(EntryBatch batch, Keyspace before, Adoption adoption) {
        if (before.isArriving()) {
            return Refusal.IMPORT_CONFLICT;
        }
        Refusal refusal =
                imports.arrive(
                        batch,
                        before,
                        ImportStep.Arrive.newBuilder()
                                .setSource(Keyspace.ADOPTED_SOURCE + adoption.getSource())
                                .build());
        if (refusal == null) {
            Residence arriving = batch.keyspace(before.id()).residence();
            batch.setResidence(before.id(), arriving.toBuilder().setAdoption(adoption).build());
        }
        return refusal;
    }

    private @Nullable Refusal restart(EntryBatch batch, Keyspace before) {
        if (before.isFollowing()) {
            return Refusal.STALE_STEP;
        }
        Residence.Builder after = ImportOperations.beginDiscarding(before.residence().toBuilder());
        imports.discardSome(batch, before, after);
        batch.setResidence(before.id(), after.build());
        return null;
    }

    private void cancel(EntryBatch batch, Keyspace before) {
        int keyspace = before.id();
        Residence.Builder after = ImportOperations.beginDiscarding(before.residence().toBuilder());
        after.getAdoptionBuilder().setCancelled(true);
        imports.discardSome(batch, before, after);
        if (!after.getDiscarding()) {
            after.setState(Residence.State.SERVING).clearAdoption().clearSource().clearImports();
            after.setClosed(batch.featureLevel() >= FeatureLevel.BRIDGED_GAPS);
        }
        batch.setResidence(keyspace, after.build());
        // The empty source lets later data begin a timeline, although it does not descend from the
        // copy's.
        batch.setBackup(
                keyspace,
                BackupMark.newBuilder()
                        .setVersion(before.backup().getVersion() + 1)
                        .setSource(BackupMark.Source.getDefaultInstance())
                        .build());
    }

    private @Nullable Refusal append(
            EntryBatch batch, Keyspace before, AdoptionStep.Append append) {
        int keyspace = before.id();
        Refusal refusal =
                append.getBridgesGap()
                        ? bridge(batch, before, append.getPart())
                        : imports.append(batch, before, append.getPart());
        if (refusal != null) {
            return refusal;
        }
        if (before.isFollowing() && batch.keyspace(keyspace).revision() > before.revision()) {
            batch.markTime(keyspace, before.revision() + 1);
        }
        for (long lease : append.getEndedLeasesList()) {
            lessor.dropIfUnused(batch, keyspace, lease);
        }
        return null;
    }

    private @Nullable Refusal bridge(EntryBatch batch, Keyspace before, ImportStep.Append part) {
        Residence.Builder marked = before.residence().toBuilder();
        marked.getAdoptionBuilder().setGapAfter(before.completeRevision());
        Refusal refusal = imports.append(batch, before.withResidence(marked.build()), part);
        if (refusal != null) {
            return refusal;
        }
        // No segment may lead across the gap, so the backup begins a new chain after it.
        BackupMark.Builder mark = before.backup().toBuilder();
        if (mark.getHeld()) {
            long second = marked.getAdoption().getReport().getCurrentSecond();
            mark.setHeld(false).setGaps(mark.getGaps() + 1).setGapSecond(second);
        }
        batch.setBackup(before.id(), mark.setVersion(mark.getVersion() + 1).build());
        Keyspace after = batch.keyspace(before.id());
        return after.isIncomplete() ? null : edit(batch, after, Adoption.Builder::clearGapAfter);
    }
}
