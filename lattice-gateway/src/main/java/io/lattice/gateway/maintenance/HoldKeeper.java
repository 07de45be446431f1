package io.lattice.gateway.maintenance;

import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.rpc.Proposals;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.keyspace.Keyspace;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Gives up a backup's hold when it costs too much. The hold keeps compacted history on disk until
/// the backup has it. The leader gives it up if it has not moved for too long, or if the tenant is
/// over its quota and a requested backup does not move it at once. That leaves a gap in the backup.
///
/// It runs on nodes without a backup target too, so a hold does not outlast a backup that was
/// turned off. [#poll] must be called by one thread at a time.
public final class HoldKeeper {

    private static final Logger LOG = LoggerFactory.getLogger(HoldKeeper.class);

    /// The pause between two calls of [#poll].
    public static final Duration POLL_PAUSE = Duration.ofMillis(500);

    private static final long OVER_QUOTA_NANOS_MAX = SpaceKeeper.HOLD_WAIT_NANOS / 2;

    private final GroupHandle group;
    private final Supplier<List<Tenant>> tenants;
    private final SpaceKeeper space;
    private final Duration holdMax;
    private final Map<Integer, Hold> holds = new HashMap<>();

    /// A hold that keeps compacted history. Followers time it too, because they may soon lead.
    private static final class Hold {
        private final long revision;
        private final long sinceNanos = System.nanoTime();
        private @Nullable Long overQuotaNanos;
        private Future<?> proposal = CompletableFuture.completedFuture(0);

        Hold(long revision) {
            this.revision = revision;
        }
    }

    /// Creates the keeper of one Raft group.
    ///
    /// @param holdMax how long a hold may keep compacted history without moving
    public HoldKeeper(
            GroupHandle group,
            Supplier<List<Tenant>> tenants,
            SpaceKeeper space,
            Duration holdMax) {
        this.group = group;
        this.tenants = tenants;
        this.space = space;
        this.holdMax = holdMax;
    }

    /// Checks the hold of each tenant. Must be called periodically.
    public void poll() {
        for (Tenant tenant : tenants.get()) {
            Keyspace state = group.keyspace(tenant.keyspace());
            if (!state.backupHoldsHistory()) {
                holds.remove(state.id());
                continue;
            }
            long revision = state.backup().getRevision();
            Hold hold =
                    holds.compute(
                            state.id(),
                            (_, known) ->
                                    known != null && known.revision == revision
                                            ? known
                                            : new Hold(revision));
            if (group.view().isReadyLeader() && hold.proposal.isDone()) {
                check(tenant, hold);
            }
        }
    }

    private void check(Tenant tenant, Hold hold) {
        long now = System.nanoTime();
        Long overQuota = hold.overQuotaNanos;
        if (now - hold.sinceNanos >= holdMax.toNanos()) {
            giveUp(tenant, hold, "the backup made no progress for the time in backup.hold_max");
        } else if (!space.isOver(tenant.keyspace())) {
            hold.overQuotaNanos = null;
        } else if (overQuota == null) {
            hold.overQuotaNanos = now;
            hold.proposal =
                    Proposals.changeMark(
                            group,
                            tenant.route(),
                            mark -> mark.setRequests(mark.getRequests() + 1));
        } else if (now - overQuota >= OVER_QUOTA_NANOS_MAX) {
            giveUp(tenant, hold, "the tenant is over its storage quota");
        }
    }

    /// Proposes to give up the hold. After a failure, a later poll proposes it again.
    private void giveUp(Tenant tenant, Hold hold, String reason) {
        long second = Instant.now().getEpochSecond();
        hold.proposal =
                Proposals.changeMark(
                                group,
                                tenant.route(),
                                mark ->
                                        mark.getHeld() && mark.getRevision() == hold.revision
                                                ? mark.setHeld(false)
                                                        .setGaps(mark.getGaps() + 1)
                                                        .setGapSecond(second)
                                                : null)
                        .thenRun(() ->
                                LOG.warn(
                                        "the backup of tenant {} has a gap after revision {}: changes that are not backed up yet are no longer protected from compaction, because {}. Check the backup with `lattice backup status`.",
                                        tenant.name(),
                                        hold.revision,
                                        reason));
    }
}
