package io.lattice.statemachine.apply;

import com.google.protobuf.ByteString;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.ImportStep;
import io.lattice.proto.command.ResidenceStep;
import io.lattice.proto.store.BackupMark;
import io.lattice.proto.store.Move;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.auth.TokenListener;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.lease.Lessor;
import io.lattice.statemachine.mvcc.EntryBatch;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import org.jspecify.annotations.Nullable;

/// Applies the steps that create a keyspace in this group, bring it in from another group, or erase
/// it. It also holds the fence, which refuses the commands of a tenant that the group does not
/// serve. [DepartureOperations] applies the steps that take a keyspace away.
///
/// Each step names a routing epoch, and a step for an epoch that the residence has passed is
/// refused. Only the apply thread uses this class.
final class ResidenceOperations {
    private final Lessor lessor;
    private final ImportOperations imports;
    private final TokenListener tokens;
    private final DepartureOperations departures;

    ResidenceOperations(Lessor lessor, ImportOperations imports, TokenListener tokens) {
        this.lessor = lessor;
        this.imports = imports;
        this.tokens = tokens;
        this.departures = new DepartureOperations(lessor);
    }

    /// Returns [Refusal#FENCED] if the group must not apply a tenant's command, or else null.
    static @Nullable Refusal fence(Keyspace keyspace, Command command) {
        return keyspace.admits(command.getRoutingEpoch()) || command.hasResidenceStep()
                ? null
                : Refusal.FENCED;
    }

    Outcome apply(EntryBatch batch, int keyspace, ResidenceStep step) {
        Keyspace before = batch.keyspace(keyspace);
        Refusal refusal =
                switch (step.getStepCase()) {
                    case BEGIN -> departures.begin(batch, before, step);
                    case CONFIRM -> DepartureOperations.confirm(before, step);
                    case FREEZE -> DepartureOperations.freeze(batch, before, step);
                    case RELEASE -> DepartureOperations.release(batch, before, step);
                    case CANCEL -> departures.cancel(batch, before, step);
                    case ARRIVE -> arrive(batch, before, step);
                    case COPY -> copy(batch, before, step);
                    case OPEN -> open(batch, before, step.getEpoch());
                    case ERASE -> erase(batch, before, step);
                    case CREATE -> create(batch, before, step);
                    case STEP_NOT_SET ->
                            throw new IllegalStateException(
                                    "the Raft log holds a step that this version of Lattice does not know, so this node needs a newer version");
                };
        Keyspace after = batch.keyspace(keyspace);
        return refusal == null
                ? new Outcome.Applied(after.residence(), after.revision())
                : new Outcome.Refused(refusal);
    }

    private @Nullable Refusal create(EntryBatch batch, Keyspace before, ResidenceStep step) {
        Residence known = before.residence();
        boolean sameOwner = known.getTenantId().equals(step.getTenantId());
        if (before.isResident() && known.getSince() == step.getEpoch()) {
            return sameOwner ? null : Refusal.STALE_STEP;
        }
        if (step.getCreate().getKeepData() && before.isResident() && isNewer(step, known)) {
            if (!sameOwner) {
                batch.setBackup(before.id(), markOfNewOwner(before.backup(), batch.featureLevel()));
            }
            batch.setResidence(
                    before.id(),
                    known.toBuilder()
                            .setSince(step.getEpoch())
                            .setTenantId(step.getTenantId())
                            .build());
            return null;
        }
        Residence.Builder next = Residence.newBuilder();
        if (step.getCreate().hasArrive()) {
            ImportStep.Arrive arrive = step.getCreate().getArrive();
            if (ImportOperations.isMalformed(arrive)) {
                return Refusal.BAD_IMPORT;
            }
            next.setState(Residence.State.ARRIVING)
                    .setSource(arrive.getSource())
                    .setPosition(arrive.getPosition());
        }
        return settle(batch, before, step, next);
    }

    /// A timeline has one owner, so the backup starts a new one. The history still has the times that a clock has hidden.
    private static BackupMark markOfNewOwner(BackupMark former, int featureLevel) {
        BackupMark.Builder mark = BackupMark.newBuilder().setVersion(former.getVersion() + 1);
        if (featureLevel >= FeatureLevel.KEPT_SETBACKS) {
            mark.addAllSetbacks(former.getSetbacksList());
        }
        return mark.build();
    }

    private @Nullable Refusal arrive(EntryBatch batch, Keyspace before, ResidenceStep step) {
        Residence known = before.residence();
        Move turn = Move.newBuilder().setTurn(step.getTurn()).build();
        if (!isIncoming(known, step.getEpoch())) {
            return settle(
                    batch,
                    before,
                    step,
                    Residence.newBuilder().setState(Residence.State.INCOMING).setMove(turn));
        }
        if (step.getTurn() > known.getMove().getTurn()) {
            // The next mover does not know which leases the last one has sent.
            lessor.dropAll(batch, before.id());
            batch.setResidence(
                    before.id(), known.toBuilder().setMove(turn).setWhole(false).build());
        }
        return step.getTurn() < known.getMove().getTurn() ? Refusal.STALE_STEP : null;
    }

    /// Gives a keyspace its next residence once nothing of the last one is left.
    private @Nullable Refusal settle(
            EntryBatch batch, Keyspace before, ResidenceStep step, Residence.Builder next) {
        if (!isNewer(step, before.residence())) {
            return Refusal.STALE_STEP;
        }
        if (isUsed(before)) {
            return Refusal.NOT_EMPTY;
        }
        boolean blank = before.equals(Keyspace.empty(before.id()));
        if (blank || eraseSome(batch, before, before.residence().getSince())) {
            batch.setResidence(
                    before.id(),
                    next.setSince(step.getEpoch()).setTenantId(step.getTenantId()).build());
        }
        return null;
    }

    private static boolean isNewer(ResidenceStep step, Residence known) {
        return !known.getMove().getRunning() && step.getEpoch() > Keyspace.highestEpoch(known);
    }

    private static boolean isIncoming(Residence known, long epoch) {
        return known.getState() == Residence.State.INCOMING && known.getSince() == epoch;
    }

    /// Returns whether a keyspace belongs to this group and holds something of a tenant.
    private boolean isUsed(Keyspace keyspace) {
        return keyspace.isResident()
                && (keyspace.isArriving()
                        || !keyspace.isUnused()
                        || lessor.count(keyspace.id()) > 0);
    }

    private @Nullable Refusal copy(EntryBatch batch, Keyspace before, ResidenceStep step) {
        Residence known = before.residence();
        ResidenceStep.Copy copy = step.getCopy();
        if (!isIncoming(known, step.getEpoch())
                || step.getTurn() != known.getMove().getTurn()
                || copy.getImports() != known.getImports()) {
            return Refusal.STALE_STEP;
        }
        int leases = copy.getLeaseIdsCount();
        Residence.Builder after = known.toBuilder();
        if (copy.getLeaseTtlsCount() != leases
                || copy.getLeaseLeftMsCount() != leases
                || !imports.append(batch, before, copy.getRecordsList(), after)) {
            return Refusal.BAD_IMPORT;
        }
        int keyspace = before.id();
        for (int i = 0; i < leases; i++) {
            lessor.moveIn(
                    batch,
                    keyspace,
                    copy.getLeaseIds(i),
                    copy.getLeaseTtls(i),
                    copy.getLeaseLeftMs(i));
        }
        if (copy.hasLast()) {
            batch.setBackup(keyspace, copy.getLast().getBackup());
            batch.setAlarms(keyspace, copy.getLast().getAlarmsList());
        }
        batch.setResidence(keyspace, after.setWhole(copy.hasLast()).build());
        return null;
    }

    /// Opens the copy. The step also succeeds if the keyspace was opened before, whatever has
    /// become of it since.
    private static @Nullable Refusal open(EntryBatch batch, Keyspace before, long epoch) {
        Residence known = before.residence();
        if (isIncoming(known, epoch) && known.getWhole()) {
            batch.setResidence(
                    before.id(),
                    Residence.newBuilder()
                            .setSince(epoch)
                            .setTenantId(known.getTenantId())
                            .build());
            return null;
        }
        return known.getSince() > epoch || before.isResidentSince(epoch)
                ? null
                : Refusal.STALE_STEP;
    }

    private @Nullable Refusal erase(EntryBatch batch, Keyspace before, ResidenceStep step) {
        Residence known = before.residence();
        if (before.isResident() ? !isNewer(step, known) : step.getEpoch() < known.getSince()) {
            return Refusal.STALE_STEP;
        }
        if (isUsed(before) && !step.getErase().getServed()) {
            return Refusal.NOT_EMPTY;
        }
        var _ = eraseSome(batch, before, step.getEpoch());
        return null;
    }

    /// Makes a keyspace GONE and erases a bounded part of it. Returns whether nothing is left.
    ///
    /// @param epoch the epoch at which it is gone from now on
    private boolean eraseSome(EntryBatch batch, Keyspace before, long epoch) {
        int keyspace = before.id();
        Residence known = before.residence();
        Residence.Builder gone =
                known.getState() == Residence.State.GONE
                        ? known.toBuilder()
                        : Residence.newBuilder().setState(Residence.State.GONE).setLeftovers(true);
        if (gone.getLeftovers()) {
            lessor.dropAll(batch, keyspace);
            byte[] last = batch.eraseKeys(keyspace, gone.getErasedKey().toByteArray());
            if (last == null) {
                batch.erase(keyspace);
                tokens.takenAll(keyspace);
                gone.clearLeftovers().clearErasedKey();
            } else {
                gone.setErasedKey(ByteString.copyFrom(last));
            }
        }
        batch.setResidence(keyspace, gone.setSince(epoch).build());
        return !gone.getLeftovers();
    }
}
