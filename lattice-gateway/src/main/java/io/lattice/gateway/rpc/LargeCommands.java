package io.lattice.gateway.rpc;

import io.grpc.Status;
import io.lattice.proto.command.Command;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.mvcc.ReadView;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Keeps commands out of the log that are too large for a member of an older version. Such a
/// command needs [FeatureLevel#LARGE_COMMANDS]. A new group reaches that level a moment after it
/// starts to serve, so the command waits briefly before it is refused. Thread-safe.
record LargeCommands(GroupHandle group) {
    private static final long PAUSE_MS = 100;
    private static final int PAUSES_MAX = 40;

    static boolean isLarge(Command command) {
        return command.getSerializedSize() > FeatureLevel.SMALL_COMMAND_BYTES_MAX;
    }

    /// Returns a future that completes with whether all members accept large commands.
    CompletableFuture<Boolean> areAccepted() {
        return CompletableFuture.completedFuture(PAUSES_MAX).thenCompose(this::awaitLevel);
    }

    private CompletableFuture<Boolean> awaitLevel(int pausesLeft) {
        boolean reached;
        try (ReadView view = group.store().view()) {
            reached = view.featureLevel() >= FeatureLevel.LARGE_COMMANDS;
        }
        return reached || pausesLeft == 0
                ? CompletableFuture.completedFuture(reached)
                : CompletableFuture.supplyAsync(
                                () -> pausesLeft - 1,
                                CompletableFuture.delayedExecutor(PAUSE_MS, TimeUnit.MILLISECONDS))
                        .thenCompose(this::awaitLevel);
    }

    static Status refusal(Command command) {
        return Status.FAILED_PRECONDITION.withDescription(
                "lattice: request is too large: it has %d bytes, and the limit is %d until every member runs a version that accepts more. Finish upgrading the members, or send a smaller request."
                        .formatted(
                                command.getSerializedSize(), FeatureLevel.SMALL_COMMAND_BYTES_MAX));
    }
}
