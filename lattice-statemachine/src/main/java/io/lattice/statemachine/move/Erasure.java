package io.lattice.statemachine.move;

import io.lattice.proto.command.ResidenceStep;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.io.IOException;

/// Erases what a move has left in a group, in steps of bounded size.
public final class Erasure {
    private Erasure() {}

    /// Applies a step in the group.
    @FunctionalInterface
    public interface Steps {
        /// Applies the step and returns the resulting residence.
        ///
        /// @throws RefusalException if the step is refused
        Residence apply(ResidenceStep step) throws IOException, InterruptedException;
    }

    /// Erases the original that a move has released, or the copy of a move that has failed. It stops
    /// if a later attempt has taken over the keyspace.
    ///
    /// @param epoch the epoch of the move
    public static void ofLeftovers(Steps group, long epoch)
            throws IOException, InterruptedException {
        ResidenceStep erase =
                ResidenceStep.newBuilder()
                        .setEpoch(epoch)
                        .setErase(ResidenceStep.Erase.getDefaultInstance())
                        .build();
        try {
            boolean more = true;
            while (more) {
                more = group.apply(erase).getLeftovers();
            }
        } catch (RefusalException e) {
            if (e.refusal() != Refusal.STALE_STEP) {
                throw e;
            }
        }
    }
}
