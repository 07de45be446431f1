package io.lattice.statemachine.move;

import io.lattice.proto.command.ResidenceStep;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.storage.DamagedFileException;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.io.IOException;
import java.util.function.LongSupplier;

/// Does what the residence of a keyspace in the source group requires, until an attempt to move it
/// has ended. Any node may run it at any time, also beside another mover, because the groups refuse
/// outdated steps. The target itself erases the copy of an attempt that has failed.
public final class Mover {
    /// Stores the result of an attempt in the cluster's catalog.
    public interface Results {
        /// Records that the target serves the keyspace.
        void moved(String target) throws IOException, InterruptedException;

        /// Records that the attempt has failed, and that the source still serves the keyspace.
        void failed(String reason) throws IOException, InterruptedException;
    }

    private final MoveGroups groups;
    private final int keyspace;
    private final long epoch;
    private final String target;
    private final LongSupplier nanos;

    /// Creates the mover of one attempt.
    ///
    /// @param epoch the routing epoch that the keyspace gets in the target
    /// @param nanos a monotonic clock
    public Mover(MoveGroups groups, int keyspace, long epoch, String target, LongSupplier nanos) {
        this.groups = groups;
        this.keyspace = keyspace;
        this.epoch = epoch;
        this.target = target;
        this.nanos = nanos;
    }

    /// Continues the attempt to its end.
    ///
    /// @throws IOException if a group or the catalog did not respond, or another mover interfered.
    ///     The keyspace may be frozen then, so the caller has to call again soon
    public void run(Results results) throws IOException, InterruptedException {
        if (residence().getSince() < epoch && !hasFailed(residence())) {
            turn();
        }
        Residence known = residence();
        if (hasFailed(known)) {
            results.failed(known.getMove().getFailure());
        } else if (known.getState() == Residence.State.GONE && known.getSince() == epoch) {
            ResidenceStep open = step().setOpen(ResidenceStep.Open.getDefaultInstance()).build();
            var _ = groups.atTarget(open, MoveTurn.STEP_TIMEOUT);
            results.moved(known.getMove().getTarget());
            Erasure.ofLeftovers(groups::atSource, epoch);
        }
    }

    private void turn() throws IOException, InterruptedException {
        try {
            MoveTurn.run(groups, keyspace, epoch, target, nanos);
        } catch (MoveFailedException e) {
            cancel(String.valueOf(e.getMessage()));
        } catch (DamagedFileException e) {
            cancel("the file " + e.file() + " of the group's leader is damaged");
        } catch (RefusalException e) {
            if (e.refusal() == Refusal.NOT_EMPTY) {
                cancel("group " + target + " still has data of a former tenant of this name");
            } else if (e.refusal() != Refusal.STALE_STEP) {
                cancel(e.refusal().text());
            } else if (!hasFailed(residence())) {
                throw new IOException(
                        "a group has refused an outdated step, because the move had meanwhile gone on or restarted, as after a change of leader (nothing needs doing)",
                        e);
            }
        }
    }

    /// Ends the attempt, unless the keyspace was released before.
    public void cancel(String reason) throws IOException, InterruptedException {
        try {
            var _ = groups.atSource(cancellation(epoch, reason));
        } catch (RefusalException e) {
            if (e.refusal() != Refusal.STALE_STEP) {
                throw e;
            }
        }
    }

    /// Returns the step that cancels an attempt.
    public static ResidenceStep cancellation(long epoch, String reason) {
        return ResidenceStep.newBuilder()
                .setEpoch(epoch)
                .setCancel(ResidenceStep.Cancel.newBuilder().setReason(reason))
                .build();
    }

    private Residence residence() {
        return groups.store().keyspaces().get(keyspace).residence();
    }

    private boolean hasFailed(Residence known) {
        return known.getSince() < epoch
                && known.getMove().getEpoch() == epoch
                && !known.getMove().getRunning();
    }

    private ResidenceStep.Builder step() {
        return ResidenceStep.newBuilder().setEpoch(epoch);
    }
}
