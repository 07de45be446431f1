package io.lattice.statemachine.apply;

import io.lattice.proto.command.ResidenceStep;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.proto.store.Move;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.lease.Lessor;
import io.lattice.statemachine.mvcc.EntryBatch;
import io.lattice.statemachine.txn.Refusal;
import org.jspecify.annotations.Nullable;

/// Applies the steps of a move in the group that the keyspace leaves.
///
/// An attempt ends with either Release or Cancel, and each of them excludes the other. Release
/// needs the turn that froze the keyspace, and a thaw ends that turn. A mover that was too slow can
/// therefore not release a keyspace that has been written to since. Only the apply thread uses this
/// class.
final class DepartureOperations {
    private final Lessor lessor;

    DepartureOperations(Lessor lessor) {
        this.lessor = lessor;
    }

    @Nullable Refusal begin(EntryBatch batch, Keyspace before, ResidenceStep step) {
        Residence known = before.residence();
        Move move = known.getMove();
        if (move.getRunning() && move.getEpoch() == step.getEpoch()) {
            thaw(batch, before, move.toBuilder().setTurn(move.getTurn() + 1));
            return null;
        }
        if (before.isArriving()) {
            return Refusal.ARRIVING;
        }
        if (!isUnstarted(before, step)) {
            return Refusal.STALE_STEP;
        }
        thaw(
                batch,
                before,
                Move.newBuilder()
                        .setEpoch(step.getEpoch())
                        .setTarget(step.getBegin().getTarget())
                        .setRunning(true)
                        .setTurn(1)
                        .setOrigin(known.getSince())
                        .setHold(before.releasedRevision()));
        return null;
    }

    /// Returns whether a step is for an attempt that comes after all known ones.
    private static boolean isUnstarted(Keyspace keyspace, ResidenceStep step) {
        Residence known = keyspace.residence();
        return keyspace.isResident()
                && !known.getMove().getRunning()
                && step.getEpoch() > Keyspace.highestEpoch(known);
    }

    static @Nullable Refusal confirm(Keyspace keyspace, ResidenceStep step) {
        Move move = keyspace.residence().getMove();
        return move.getRunning()
                        && move.getEpoch() == step.getEpoch()
                        && move.getTurn() == step.getTurn()
                ? null
                : Refusal.STALE_STEP;
    }

    static @Nullable Refusal freeze(EntryBatch batch, Keyspace before, ResidenceStep step) {
        Refusal refusal = confirm(before, step);
        if (refusal != null || !before.isServing()) {
            return refusal;
        }
        if (before.alarms().stream().anyMatch(alarm -> alarm.getAlarm() == AlarmType.CORRUPT)) {
            return Refusal.CORRUPT;
        }
        Residence.Builder frozen = before.residence().toBuilder().setState(Residence.State.FROZEN);
        frozen.getMoveBuilder()
                .setFreezes(frozen.getMove().getFreezes() + 1)
                .setFrozenMs(batch.leaseClock().nowMs());
        batch.setResidence(before.id(), frozen.build());
        return null;
    }

    static @Nullable Refusal release(EntryBatch batch, Keyspace before, ResidenceStep step) {
        Residence known = before.residence();
        if (known.getState() != Residence.State.FROZEN || confirm(before, step) != null) {
            return Refusal.STALE_STEP;
        }
        batch.setResidence(
                before.id(),
                Residence.newBuilder()
                        .setState(Residence.State.GONE)
                        .setSince(step.getEpoch())
                        .setMove(known.getMove().toBuilder().setRunning(false))
                        .setLeftovers(true)
                        .build());
        return null;
    }

    @Nullable Refusal cancel(EntryBatch batch, Keyspace before, ResidenceStep step) {
        Move move = before.residence().getMove();
        String reason = step.getCancel().getReason();
        if (isUnstarted(before, step)) {
            thaw(batch, before, Move.newBuilder().setEpoch(step.getEpoch()).setFailure(reason));
            return null;
        }
        if (!before.isResident() || move.getEpoch() != step.getEpoch()) {
            return Refusal.STALE_STEP;
        }
        if (move.getRunning()) {
            thaw(batch, before, move.toBuilder().setRunning(false).setFailure(reason));
        }
        return null;
    }

    /// Sets the attempt, and ends a freeze. The leases get back the time that the freeze took.
    private void thaw(EntryBatch batch, Keyspace before, Move.Builder move) {
        Residence.Builder after = before.residence().toBuilder().setMove(move);
        if (after.getState() == Residence.State.FROZEN) {
            after.setState(Residence.State.SERVING);
            lessor.postpone(batch, before.id(), batch.leaseClock().nowMs() - move.getFrozenMs());
        }
        batch.setResidence(before.id(), after.build());
    }
}
