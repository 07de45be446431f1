package io.lattice.raft.write;

import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/// Says for whom a command is proposed, so that the [Proposer] can order it fairly.
///
/// @param client a number that stands for the client, and is the same on all nodes
/// @param workUnits the work of applying the command, in the units of `TxnWork`; 0 for a simple command
/// @param waits tests whether anybody still waits for the outcome. A command that nobody waits for may
///     leave the queue, and fail with [ProposalFailure#TIMED_OUT]. The test must not take a lock
/// @param proposed receives the time at which the command leaves the queue for the log. It must not take a lock
public record Writer(int client, long workUnits, BooleanSupplier waits, LongConsumer proposed) {
    /// Stands for the node itself. Its client number is 0.
    public static final Writer NODE = new Writer(0, 0, () -> true);

    /// Creates a writer whose commands nobody times.
    public Writer(int client, long workUnits, BooleanSupplier waits) {
        this(client, workUnits, waits, _ -> {});
    }
}
