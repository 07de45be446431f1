package io.lattice.gateway.maintenance;

import io.lattice.gateway.admission.Route;
import io.lattice.proto.etcdserverpb.AlarmRequest;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.raft.write.Proposer;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.txn.Outcome;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Gets back on this node's disk the space of what a tenant has deleted and compacted. RocksDB does it too, when it gets to
/// it.
///
/// Thread-safe.
public final class SpaceReclaimer {
    private static final Logger LOG = LoggerFactory.getLogger(SpaceReclaimer.class);

    private final GroupHandle group;

    public SpaceReclaimer(GroupHandle group) {
        this.group = group;
    }

    /// Waits until the tenant's last compaction is done, however long that takes, and has what it freed leave the disk.
    ///
    /// @param executor runs what may take long
    /// @param patience for something to be applied
    /// @return whether that is all; not so while nothing can be applied, as without a majority: then the newest view may keep some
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

    /// The newest view keeps what the compaction freed for as long as nothing is applied, so something is, which changes
    /// nothing. Completes with whether it was.
    private CompletableFuture<Boolean> freshView(Route route) {
        CompletableFuture<Boolean> applied = new CompletableFuture<>();
        group.proposer()
                .propose(
                        route.command().setAlarm(AlarmRequest.getDefaultInstance()).build(),
                        new Proposer.Completion() {
                            @Override
                            public void done(Outcome outcome) {
                                applied.complete(true);
                            }

                            @Override
                            public void failed(ProposalFailure failure) {
                                LOG.info(
                                        "some space stays in use, since nothing is applied: {}",
                                        failure);
                                applied.complete(false);
                            }
                        });
        return applied;
    }
}
