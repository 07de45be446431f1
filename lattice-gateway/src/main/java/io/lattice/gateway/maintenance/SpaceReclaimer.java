package io.lattice.gateway.maintenance;

import io.lattice.gateway.admission.Route;
import io.lattice.gateway.rpc.Proposals;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.mvcc.ReadView;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reclaims the disk space of a tenant's deleted and compacted data on this node, on demand: for a
/// `Defragment` call, or when [SpaceKeeper] finds the tenant over its quota. RocksDB also reclaims
/// that space in the background, but only eventually.
///
/// Thread-safe.
public final class SpaceReclaimer {
    private static final Logger LOG = LoggerFactory.getLogger(SpaceReclaimer.class);

    private final GroupHandle group;

    public SpaceReclaimer(GroupHandle group) {
        this.group = group;
    }

    /// Waits without a timeout for the tenant's last compaction to finish, and then reclaims the
    /// disk space that it freed.
    ///
    /// @param executor runs work that may take long
    /// @param patience how long to wait for a no-op command to be applied
    /// @return whether all space was reclaimed; false if no command can be applied, for example
    ///     without a quorum, because the store's latest read view may then retain some data
    public CompletableFuture<Boolean> reclaim(Route route, Executor executor, Duration patience) {
        try {
            return reclaim(group.store(), route, executor, patience);
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private CompletableFuture<Boolean> reclaim(
            StateStore store, Route route, Executor executor, Duration patience) {
        long revision;
        try (ReadView view = store.view()) {
            revision = view.compactRevision(route.keyspace());
        }
        return store.compacted(route.keyspace(), revision)
                .thenComposeAsync(
                        _ ->
                                freshView(route)
                                        .completeOnTimeout(
                                                false, patience.toMillis(), TimeUnit.MILLISECONDS),
                        executor)
                .thenApplyAsync(
                        fresh -> {
                            try {
                                group.reclaim(route.keyspace());
                            } catch (IOException e) {
                                throw new UncheckedIOException(e);
                            }
                            return fresh;
                        },
                        executor);
    }

    /// Proposes a no-op command to replace the store's latest read view, which retains compacted
    /// data until another command is applied. Completes with whether the command was applied.
    private CompletableFuture<Boolean> freshView(Route route) {
        return Proposals.proposeNoOp(group, route)
                .handle((_, failure) -> {
                    if (failure != null) {
                        LOG.info(
                                "some disk space was not reclaimed, because no log entry could be applied: {}",
                                failure.getMessage());
                    }
                    return failure == null;
                });
    }
}
