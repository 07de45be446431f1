package io.lattice.statemachine.move;

import io.lattice.proto.command.ResidenceStep;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.query.DataPart;
import java.io.IOException;
import java.time.Duration;

/// The two Raft groups of a move, as the mover in the source sees them. All methods block.
///
/// An [IOException] means that the outcome is not known. A step may then be applied later, or never.
public interface MoveGroups {
    /// Returns this node's store of the source group.
    StateStore store();

    /// Applies a step in the source group. When it returns, [#store()] shows the step.
    ///
    /// @throws RefusalException if the step is refused
    Residence atSource(ResidenceStep step) throws IOException, InterruptedException;

    /// Applies a step in the target group.
    ///
    /// @throws RefusalException if the step is refused
    Residence atTarget(ResidenceStep step, Duration timeout)
            throws IOException, InterruptedException;

    /// Returns the hash of a range of the keys that the target has at a revision.
    int hashAtTarget(DataPart.Keys keys, long revision) throws IOException, InterruptedException;
}
