package io.lattice.server.node;

import io.lattice.proto.command.Command;
import io.lattice.proto.command.PublishMember;
import io.lattice.proto.command.RaiseLevel;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.polls.PeriodicTask;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.raft.write.Proposer;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.txn.Outcome;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Completes a rolling upgrade by raising a Raft group's feature level, the replicated number that
/// determines which features the members may use. Once all members run a version with a higher
/// level, the leader proposes that level. After that, an older version cannot rejoin the group.
/// A member whose operator holds the level reports the held one as its own. Polls every second until
/// the group has reached the level that this node allows.
final class LevelRaiser {
    private static final Logger LOG = LoggerFactory.getLogger(LevelRaiser.class);
    private static final Duration PAUSE = Duration.ofSeconds(1);
    private static final long CONFIRM_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final String groupName;
    private final GroupHandle group;
    private final int allowed;
    private final PeriodicTask polling;

    /// Whether a read index has succeeded since the last poll. An outdated store may not show that
    /// a member was rolled back to an older version.
    private volatile boolean isCurrent;

    /// The level that the last poll found. Polls never overlap.
    private int agreed = Integer.MAX_VALUE;

    /// Creates the level raiser of one group.
    ///
    /// @param allowed the level to which this node lets the group rise
    /// @param scheduler the scheduler that all groups share

    LevelRaiser(
            String groupName, GroupHandle group, int allowed, ScheduledExecutorService scheduler) {
        this.allowed = allowed;
        this.groupName = groupName;
        this.group = group;
        // The group may close concurrently, or its store may be replaced.
        this.polling =
                new PeriodicTask(
                        scheduler,
                        () -> PAUSE,
                        this::poll,
                        e -> LOG.debug("group {} could not be checked", groupName, e));
    }

    void start() {
        group.peers().allowLevel(allowed);
        polling.startNow();
    }

    void stop() {
        polling.stop();
    }

    private void poll() {

        boolean wasCurrent = isCurrent;
        isCurrent = false;
        try (ReadView view = group.store().view()) {
            int level = view.featureLevel();
            if (level > agreed) {
                LOG.info(
                        "group {} is upgraded: all members have feature level {}",
                        groupName,
                        level);
            }
            agreed = level;
            if (level >= allowed) {
                polling.stop();
                return;
            }
            int common = Math.min(allowed, commonLevel(view.members()));
            if (common > level && group.view().isReadyLeader()) {
                group.readIndex()
                        .await(
                                System.nanoTime() + PAUSE.toNanos(),
                                () -> isCurrent = true,
                                failure -> LOG.debug("not raised yet: {}", failure));
                if (wasCurrent) {
                    raiseIfConfirmed(level, common);
                }
            }
        }
    }

    /// Returns the lowest feature level among the Raft members. A member that has not published its
    /// level yet counts as 0.
    private int commonLevel(Map<String, PublishMember> published) {
        return group.members().stream()
                .mapToInt(member -> {
                    PublishMember details = published.get(member.nodeId());
                    return details != null && details.getRaftId().equals(member.raftId())
                            ? details.getLevel()
                            : 0;
                })
                .min()
                .orElse(0);
    }

    /// Asks the running members first, because a published level outlives a stop for a rollback. A new
    /// or restored group starts below [FeatureLevel#TENANTS], and must not depend on all its members.
    private void raiseIfConfirmed(int level, int target) {
        if (level < FeatureLevel.TENANTS) {
            raiseTo(target);
        } else {
            group.peers().ifAllAllow(target, CONFIRM_NANOS, () -> raiseTo(target));
        }
    }

    private void raiseTo(int level) {
        group.proposer()
                .propose(
                        Command.newBuilder()
                                .setRaiseLevel(RaiseLevel.newBuilder().setLevel(level))
                                .build(),
                        new Proposer.Completion() {
                            @Override
                            public void done(Outcome outcome) {
                                LOG.debug("raised to level {}", level);
                            }

                            @Override
                            public void failed(ProposalFailure failure) {
                                LOG.debug("not raised yet: {}", failure);
                            }
                        });
    }
}
