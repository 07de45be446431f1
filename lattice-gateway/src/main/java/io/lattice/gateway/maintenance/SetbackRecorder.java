package io.lattice.gateway.maintenance;

import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.rpc.Proposals;
import io.lattice.proto.history.TimeMark;
import io.lattice.proto.store.ClockSetback;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.mvcc.ClockSetbacks;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.TimeMarks;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Records in a tenant's backup mark that the leader's clock is behind the time marks; see
/// [ClockSetbacks]. It runs on nodes without a backup too, because `lattice undo` needs the result.
/// [#poll] must be called by one thread at a time.
public final class SetbackRecorder {
    private static final Logger LOG = LoggerFactory.getLogger(SetbackRecorder.class);

    /// The pause between two calls of [#poll].
    public static final Duration POLL_PAUSE = Duration.ofSeconds(1);

    private final GroupHandle group;
    private final Supplier<List<Tenant>> tenants;
    private Future<?> proposals = CompletableFuture.completedFuture(0);

    /// Creates the recorder of one Raft group.
    public SetbackRecorder(GroupHandle group, Supplier<List<Tenant>> tenants) {
        this.group = group;
        this.tenants = tenants;
    }

    /// Checks each tenant. Must be called periodically, which also repeats a failed proposal.
    public void poll() {
        if (!group.view().isReadyLeader()
                || !group.has(FeatureLevel.BACKUPS)
                || !proposals.isDone()) {
            return;
        }
        long now = Instant.now().getEpochSecond();
        proposals =
                CompletableFuture.allOf(
                        tenants.get().stream()
                                .filter(tenant -> isDue(group.keyspace(tenant.keyspace()), now))
                                .map(tenant -> record(tenant, now))
                                .toArray(CompletableFuture<?>[]::new));
    }

    private static boolean isDue(Keyspace state, long now) {
        return (state.isServing() || state.isFollowing())
                && ClockSetbacks.isDue(state.backup().getSetbacksList(), state.markedSecond(), now);
    }

    private CompletableFuture<?> record(Tenant tenant, long now) {
        long marked = group.keyspace(tenant.keyspace()).markedSecond();
        long first = firstSecondInDoubt(tenant, now);
        LOG.warn(
                "tenant {} has a change dated {}, which is ahead of this node's clock. Check the clocks of the nodes. To restore or undo to a point in the affected period, which ends at that time, give a revision instead of a time.",
                tenant.name(),
                Instant.ofEpochSecond(marked));
        return Proposals.changeMark(
                group,
                tenant.route(),
                mark -> {
                    List<ClockSetback> extended =
                            ClockSetbacks.extended(mark.getSetbacksList(), marked, first, now);
                    // The request makes even an idle tenant write a segment that names the setback.
                    return mark.clearSetbacks()
                            .addAllSetbacks(extended)
                            .setRequests(mark.getRequests() + 1);
                });
    }

    /// The changes that are dated in the future were made at some time after the last one that is not.
    private long firstSecondInDoubt(Tenant tenant, long now) {
        try (ReadView view = group.store().view();
                TimeMarks marks = new TimeMarks(view.stored(), tenant.keyspace())) {
            TimeMark last = marks.of(marks.revisionAt(now, view.revision(tenant.keyspace())));
            // The state when the next second began is still known.
            return last == null ? now : Math.min(now, last.getSecond() + 2);
        }
    }
}
