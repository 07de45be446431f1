package io.lattice.raft.health;

import io.lattice.proto.peer.HealthReport;
import io.lattice.proto.peer.Sickness;
import io.lattice.proto.peer.Sickness.Cause;
import io.lattice.proto.peer.Standing;
import io.lattice.raft.peer.RaftId;
import io.lattice.statemachine.raft.RepairStatus;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Decides whether one member of a Raft group is sick, from a series of pictures of its group. It
/// reads no clock. Not thread-safe.
///
/// A *symptom* is a measurement that is much worse than that of the peers, so a fault that all
/// members share is none. Each cause has a score, which is the weighted time for which its symptom
/// has shown. The member is sick from the moment a score reaches the patience, and until the symptom
/// has been absent for a while. With a patience of 500 ms, a disk that hangs is found after about
/// that time, and one that takes 25 ms for each fsync after 2 s.
///
/// A damaged store needs neither peers nor patience, because the failed read is proof.
final class Diagnosis {
    /// A faster fsync is never a symptom.
    static final long FSYNC_MS_MIN = 15;

    /// A lower share of pauses is never a symptom.
    private static final int PAUSED_PERCENT_MIN = 30;

    /// How many times worse than a majority a member has to be.
    private static final int FACTOR = 3;

    /// The duration from which an fsync has the full weight.
    private static final double GRAVE_FSYNC_MS = 100;

    /// The weight of symptoms that a healthy member also has for a moment, as during an election.
    private static final double MILD = 0.5;

    /// Older reports may be from before a stall that has hit all disks.
    private static final long FSYNC_REPORT_AGE_MS_MAX = 250;

    /// How long a leader may take to find a member that has just started.
    private static final long START_MS = 5_000;

    private final long patienceMs;
    private final Supplier<@Nullable RepairStatus> storeDamage;
    private final Map<Cause, Score> scores = new EnumMap<>(Cause.class);

    private long nowMs;

    /// Whether the member has once applied all that its leader had. Until then, lag is expected.
    private boolean caughtUp;

    /// An index that the leader had applied at `awaitedSinceMs`, or -1.
    private long awaitedIndex = -1;

    private long awaitedSinceMs;

    private record Symptom(double weight, String evidence) {}

    /// Creates the diagnosis of a healthy member.
    ///
    /// @param storeDamage supplies the damage of the member's store, or null
    Diagnosis(long patienceMs, Supplier<@Nullable RepairStatus> storeDamage) {
        this.patienceMs = patienceMs;
        this.storeDamage = storeDamage;
        // Disks and processors fail in bursts, so their scores fade slowly, and recovery takes
        // long.
        scores.put(Cause.STARVED, new Score(this::starved, 0.1, 10_000));
        scores.put(Cause.SLOW_DISK, new Score(Diagnosis::slowDisk, 0.1, 10_000));
        scores.put(Cause.UNREACHABLE, new Score(this::unreachable, 10, 3_000));
        scores.put(Cause.CUT_OFF, new Score(this::cutOff, 10, 3_000));
        scores.put(Cause.LAGGING, new Score(this::lagging, 0.25, 3_000));
    }

    /// Takes the next picture into account. Returns the member's sickness, or null if it is healthy.
    Sickness.@Nullable Builder observe(GroupPicture group, long elapsedMs) {
        nowMs += elapsedMs;
        trackLag(group);
        scores.values().forEach(score -> score.observe(group, elapsedMs));
        Sickness.Builder damage = damage();
        if (damage != null) {
            return damage;
        }
        for (Map.Entry<Cause, Score> entry : scores.entrySet()) {
            if (entry.getValue().isSick()) {
                return Sickness.newBuilder()
                        .setCause(entry.getKey())
                        .setEvidence(entry.getValue().evidence);
            }
        }
        return null;
    }

    /// Returns the sickness of a member whose store is damaged, or null. Any thread may call this.
    Sickness.@Nullable Builder damage() {
        RepairStatus status = storeDamage.get();
        if (status == null) {
            return null;
        }
        return Sickness.newBuilder()
                .setCause(Cause.DAMAGED)
                .setEvidence(status.file() + " is damaged")
                .setRepairDetail(status.detail())
                .setRepair(
                        switch (status.state()) {
                            case REPAIRING -> Sickness.Repair.REPAIRING;
                            case FAILING -> Sickness.Repair.FAILING;
                            case OFF -> Sickness.Repair.OFF;
                            case ALONE -> Sickness.Repair.ALONE;
                            case REPEATED -> Sickness.Repair.REPEATED;
                        });
    }

    /// Returns whether the last picture showed a symptom.
    boolean hasSymptom() {
        return scores.values().stream().anyMatch(score -> score.showing);
    }

    /// Returns whether the member is sick, and is not merely waiting for its recovery to be confirmed.
    boolean isAcute() {
        return storeDamage.get() != null
                || scores.values().stream().anyMatch(score -> score.showing && score.isSick());
    }

    /// Returns whether another member would serve this one's clients better. Starvation alone is no
    /// reason, because relaying needs the processor too.
    boolean needsRelay() {
        return storeDamage.get() != null
                || scores.entrySet().stream()
                        .anyMatch(entry ->
                                entry.getKey() != Cause.STARVED && entry.getValue().isSick());
    }

    private @Nullable Symptom starved(GroupPicture group) {
        int own = group.self().node().getPausedPercent();
        return caughtUp
                        && own >= PAUSED_PERCENT_MIN
                        && group.isMajorityOfOthers(
                                other -> own > FACTOR * other.node().getPausedPercent())
                ? new Symptom(MILD, "its process is paused for %d %% of the time".formatted(own))
                : null;
    }

    private static @Nullable Symptom slowDisk(GroupPicture group) {
        long own = group.fsyncMs();
        // A pause of the process lengthens the fsync in which it falls.
        boolean slow =
                group.self().node().getPausedPercent() < PAUSED_PERCENT_MIN
                        && group.isMajorityOfOthers(other ->
                                other.ageMs() <= FSYNC_REPORT_AGE_MS_MAX
                                        && isMuchSlower(own, other.node()));
        return slow
                ? new Symptom(
                        Math.min(1, (double) own / GRAVE_FSYNC_MS),
                        "its disk takes %d ms or more for an fsync".formatted(own))
                : null;
    }

    /// Returns whether an fsync takes much longer than those of another node.
    private static boolean isMuchSlower(long fsyncMs, HealthReport other) {
        return other.hasFsyncPeakMs() && fsyncMs > FSYNC_MS_MIN + FACTOR * other.getFsyncPeakMs();
    }

    private @Nullable Symptom unreachable(GroupPicture group) {
        return hasStarted() && group.isMajorityOfOthers(other -> !other.reaches(group.self().id()))
                ? new Symptom(MILD, "most members cannot connect to its Raft port")
                : null;
    }

    private @Nullable Symptom cutOff(GroupPicture group) {
        GroupPicture.Member self = group.self();
        String leader = group.leaderOfOthers().orElse(null);
        if (leader == null || leader.equals(self.id()) || !hasStarted()) {
            return null;
        }
        if (!self.reaches(leader)) {
            return new Symptom(1, "it cannot reach the leader " + RaftId.parse(leader).node());
        }
        return self.standing().getLeader().equals(leader)
                ? null
                : new Symptom(
                        MILD, "it hears nothing from the leader " + RaftId.parse(leader).node());
    }

    private boolean hasStarted() {
        return caughtUp || nowMs >= START_MS;
    }

    private void trackLag(GroupPicture group) {
        Standing own = group.self().standing();
        long leaders =
                group.other(own.getLeader())
                        .map(leader -> leader.standing().getAppliedIndex())
                        .orElse(-1L);
        boolean reached = own.getAppliedIndex() >= awaitedIndex;
        caughtUp |=
                group.self().leads()
                        || (reached && awaitedIndex >= 0 && nowMs - awaitedSinceMs < patienceMs);
        if (reached || leaders < 0) {
            awaitedIndex = leaders;
            awaitedSinceMs = nowMs;
        }
    }

    private @Nullable Symptom lagging(GroupPicture group) {
        long lagMs = nowMs - awaitedSinceMs;
        return caughtUp
                        && !group.self().leads()
                        && lagMs >= patienceMs
                        && group.isMajorityOfOthers(
                                other -> other.standing().getAppliedIndex() >= awaitedIndex)
                ? new Symptom(1, "it is %d ms or more behind the leader".formatted(lagMs))
                : null;
    }

    /// The evidence for one cause.
    private final class Score {
        private final Function<GroupPicture, @Nullable Symptom> check;
        private final double fading;
        private final long recoveryMs;

        private double valueMs;
        private long sickUntilMs;
        private boolean showing;
        private String evidence = "";

        /// Creates a score of zero.
        ///
        /// @param fading the weight with which time without the symptom lowers the score
        /// @param recoveryMs how long the member stays sick after the score was last full
        Score(Function<GroupPicture, @Nullable Symptom> check, double fading, long recoveryMs) {
            this.check = check;
            this.fading = fading;
            this.recoveryMs = recoveryMs;
        }

        void observe(GroupPicture group, long elapsedMs) {
            Symptom symptom = check.apply(group);
            if (symptom == null) {
                valueMs = Math.max(0, valueMs - fading * (double) elapsedMs);
            } else if (showing) {
                // A symptom that is seen for the first time may have begun just now.
                valueMs += symptom.weight() * (double) elapsedMs;
                if (valueMs >= patienceMs) {
                    valueMs = (double) patienceMs;
                    sickUntilMs = nowMs + recoveryMs;
                    evidence = symptom.evidence();
                }
            }
            showing = symptom != null;
        }

        boolean isSick() {
            return nowMs < sickUntilMs;
        }
    }
}
