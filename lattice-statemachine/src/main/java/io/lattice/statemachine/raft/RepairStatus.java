package io.lattice.statemachine.raft;

import java.nio.file.Path;
import java.time.Duration;

/// The damage of one member's store, and what the member does about it.
///
/// @param file the first damaged file that was found
/// @param detail a sentence about the member, without its full stop, such as "It is replacing its store"
public record RepairStatus(Path file, State state, String detail) {
    /// For how long after a repair the disk is under suspicion. A member that is damaged again in this
    /// time does not repair itself.
    public static final Duration SUSPECT_FOR = Duration.ofDays(1);

    /// Whether the member repairs itself, or why it does not.
    public enum State {
        REPAIRING,

        /// The last attempt has failed, and another one will follow.
        FAILING,

        /// The operator has turned repairs off.
        OFF,

        /// Neither another voter nor the member's own checkpoints and log have the data.
        ALONE,

        /// The store was damaged again within a day of a repair.
        REPEATED
    }
}
