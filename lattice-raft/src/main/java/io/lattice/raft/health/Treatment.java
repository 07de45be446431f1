package io.lattice.raft.health;

import io.lattice.proto.peer.Sickness;
import io.lattice.proto.peer.Standing;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/// Decides what one member of a Raft group does about its [Diagnosis], and about a leader that has
/// exited. It reads no clock. Not thread-safe.
final class Treatment {
    /// The pause between two handovers. One that fails blocks writes for a while, so the pause
    /// doubles with each further attempt, until the member has stayed a follower.
    private static final long HANDOVER_PAUSE_MS = 5_000;

    private static final int PAUSE_DOUBLINGS_MAX = 6;

    /// Starvation that ends this soon after a handover was caused by leading.
    private static final long CURED_WITHIN_MS = 4_000;

    private static final long STARVATION_MEMORY_MS = TimeUnit.DAYS.toMillis(1);

    /// The member's means. No method may block.
    interface Actions {
        /// Starts to transfer leadership to one of the given voters. Returns false if none of them is ready.
        boolean handOver(Set<String> successors, String reason);

        /// Stands for election at once, unless the leader's term is over.
        void succeed(String leader, long term);
    }

    private final Diagnosis diagnosis;
    private final Actions actions;

    private long nowMs;
    private long ledAtMs;
    private long nextHandoverMs;

    private int handoverAttempts;
    private long succeededTerm = -1;
    private long starvedByLeadingUntilMs;
    private boolean handedOver;

    Treatment(Diagnosis diagnosis, Actions actions) {
        this.diagnosis = diagnosis;
        this.actions = actions;
    }

    /// Acts on the next picture, and returns the member's standing with the results.
    Standing observe(GroupPicture group, long elapsedMs) {
        nowMs += elapsedMs;
        GroupPicture.Member self = group.self();
        Standing.Builder result = self.standing().toBuilder();
        Sickness.Builder sickness = diagnosis.observe(group, elapsedMs);
        if (self.leads()) {
            ledAtMs = nowMs;
        } else if (nowMs - ledAtMs >= HANDOVER_PAUSE_MS) {
            handoverAttempts = 0;
            nextHandoverMs = 0;
        }
        if (sickness == null) {
            handedOver = false;
        } else {
            if (!self.leads() && diagnosis.needsRelay()) {
                group.relayTarget().ifPresent(sickness::setRelaysTo);
            }
            if (sickness.getCause() == Sickness.Cause.STARVED && diagnosis.isAcute()) {
                starvedByLeadingUntilMs =
                        handedOver && nowMs - ledAtMs < CURED_WITHIN_MS
                                ? nowMs + STARVATION_MEMORY_MS
                                : 0;
            }
            result.setSickness(sickness.setGaveUpLeadership(handedOver && !self.leads()));
        }
        Standing standing =
                result.setHasSymptom(diagnosis.hasSymptom())
                        .setStarvedByLeading(nowMs < starvedByLeadingUntilMs)
                        .build();
        act(
                new GroupPicture(
                        group.voters(),
                        new GroupPicture.Member(self.node(), standing, 0),
                        group.fsyncMs(),
                        group.others()));
        return standing;
    }

    private void act(GroupPicture group) {
        GroupPicture.Member self = group.self();
        Standing standing = self.standing();
        if (!self.leads()) {
            if (standing.getTerm() != succeededTerm && group.isHeir()) {
                succeededTerm = standing.getTerm();
                actions.succeed(standing.getLeader(), succeededTerm);
            }
        } else if (diagnosis.isAcute()) {
            handedOver |= handOver(group, standing.getSickness().getEvidence());
        } else if (self.node().getAvoidsLeadership()) {
            var _ =
                    handOver(
                            group,
                            "raft.avoid_leadership is set, or this node repaired a store in the last 24 hours");
        }
    }

    private boolean handOver(GroupPicture group, String reason) {
        if (nowMs < nextHandoverMs || !actions.handOver(group.betterLeaders(), reason)) {
            return false;
        }
        nextHandoverMs =
                nowMs + (HANDOVER_PAUSE_MS << Math.min(handoverAttempts, PAUSE_DOUBLINGS_MAX));
        handoverAttempts++;
        return true;
    }
}
