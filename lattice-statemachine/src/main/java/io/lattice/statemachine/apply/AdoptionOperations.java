package io.lattice.statemachine.apply;

import io.lattice.proto.command.AdoptionStep;
import io.lattice.proto.command.ImportStep;
import io.lattice.proto.store.Adoption;
import io.lattice.proto.store.BackupMark;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.lease.Lessor;
import io.lattice.statemachine.mvcc.EntryBatch;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import org.jspecify.annotations.Nullable;

/// Applies the steps with which a keyspace follows a running etcd. An adoption is an import that only the
/// group's leader continues, so [ImportOperations] stores the records. Only the apply thread uses this class.
final class AdoptionOperations {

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
            case REPORT -> {
                Residence.Builder after = before.residence().toBuilder();
                after.getAdoptionBuilder().setReport(step.getReport());
                batch.setResidence(before.id(), after.build());
                yield null;
            }
            case STEP_NOT_SET ->
                    throw new IllegalStateException(
                            "the log holds a step that this version of Lattice does not know");
        };
    }

    private static boolean isOutdated(Keyspace before, AdoptionStep step, long term) {
        if (step.hasBegin()) {
            return false;
        }
        Adoption known = before.residence().getAdoption();
        if (!before.isAdopting() || known.getId() != step.getId()) {
            return true;
        }
        return !step.hasCancel()
                && (step.getTerm() != term
                        || known.getCancelled()
                        || known.getReport().getStopped());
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
                                .setSource("etcd " + adoption.getSource())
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
        Refusal refusal = imports.append(batch, before, append.getPart());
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
}
