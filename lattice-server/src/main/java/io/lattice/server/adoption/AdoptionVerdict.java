package io.lattice.server.adoption;

import io.lattice.proto.admin.AdoptionStatus;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.proto.store.Adoption;
import io.lattice.proto.store.AdoptionReport;
import io.lattice.proto.store.DirectClients;
import io.lattice.proto.store.HashComparison;
import io.lattice.proto.store.HashComparisonOrBuilder;
import io.lattice.server.time.Durations;
import io.lattice.server.time.Moments;
import io.lattice.statemachine.keyspace.Keyspace;
import java.time.Duration;
import java.time.Instant;

/// Judges an adoption by its replicated state, for the commands and the metrics alike.
public final class AdoptionVerdict {

    /// The largest lag of a verified copy, and the lag from which it is a problem.
    private static final long VERIFIED_LAG_SECONDS = 10;

    private static final long PROBLEM_LAG_SECONDS = 60;

    /// How long a comparison may be overdue, and how long while it gives way to etcd.
    private static final long OVERDUE_SECONDS = 900;

    private static final long POSTPONED_SECONDS = 86_400;

    /// How long no client may have bypassed the relay before a switch, and how old that knowledge may be.
    private static final long QUIET_SECONDS = 10;

    private static final long CHECKED_SECONDS = 20;

    /// A tenant whose last relayed call is older than this counts as having no clients.
    static final long RELAYED_SECONDS = 30;

    /// The lag from which nothing is relayed, and the lag from which a failure counts as the loss of etcd.
    private static final long LAG_SECONDS_MAX = 30;

    private static final long FAILING_LAG_SECONDS_MAX = 10;

    private AdoptionVerdict() {}

    /// Returns whether a copy has lost touch with etcd, so that its watchers may miss changes.
    static boolean isCutOff(Keyspace state) {
        AdoptionReport report = state.residence().getAdoption().getReport();
        long lag = Instant.now().getEpochSecond() - report.getCurrentSecond();
        long lagMax = report.getFailure().isEmpty() ? LAG_SECONDS_MAX : FAILING_LAG_SECONDS_MAX;
        return report.getStopped() || lag > lagMax;
    }

    /// Returns whether relayed calls wait for a later report.
    static boolean holdsClients(AdoptionReport report) {
        boolean lags = Instant.now().getEpochSecond() - report.getCurrentSecond() > LAG_SECONDS_MAX;
        return !report.getStopped()
                && (lags || report.getUsersOutdated() || !report.getFailure().isEmpty());
    }

    /// Describes a tenant at present, without its size.
    public static AdoptionStatus of(String tenant, Keyspace state) {
        return at(tenant, state, Instant.now().getEpochSecond());
    }

    static AdoptionStatus at(String tenant, Keyspace state, long now) {
        AdoptionStatus.Builder status =
                AdoptionStatus.newBuilder().setTenant(tenant).setRevision(state.revision());
        if (!state.residence().hasAdoption()) {
            return status.setClosed(state.isClosedCopy()).build();
        }
        Adoption adoption = state.residence().getAdoption();
        AdoptionReport report = adoption.getReport();
        if (state.hasSwitched()) {
            return switched(status.setAdoption(adoption), report);
        }
        long lag = Math.max(0, now - currentSecond(adoption, report));
        status.setAdoption(adoption).setLagSeconds(lag);
        if (adoption.getCancelled()) {
            return status.setState(AdoptionStatus.State.CANCELLING).build();
        }
        if (report.getStopped()) {
            return status.setState(AdoptionStatus.State.STOPPED)
                    .setProblem(report.getFailure())
                    .build();
        }
        if (!state.isFollowing()) {
            return status.setState(AdoptionStatus.State.COPYING)
                    .setProblem(report.getFailure())
                    .setWaitingFor("the first copy")
                    .build();
        }
        String problem = problem(report, lag, now);
        // Nobody would end the backup's period of lag after a switch.
        boolean lagging =
                state.backup().getSetbacksList().stream()
                        .anyMatch(period -> period.getLagging() && period.getLastSecond() > now);
        String awaited =
                problem.isEmpty() ? awaited(report, lagging || lag > VERIFIED_LAG_SECONDS) : "";
        boolean verified = problem.isEmpty() && awaited.isEmpty();
        String bypass = bypass(report.getDirect(), now);
        return status.setState(
                        state.isSwitching()
                                ? AdoptionStatus.State.SWITCHING
                                : AdoptionStatus.State.FOLLOWING)
                .setProblem(problem)
                .setWaitingFor(awaited)
                .setVerified(verified)
                .setBypass(bypass)
                .setSwitchable(verified && bypass.isEmpty())
                .build();
    }

    private static AdoptionStatus switched(AdoptionStatus.Builder status, AdoptionReport report) {
        HashComparison comparison = report.getComparison();
        String problem =
                comparison.getOwnHash() == comparison.getSourceHash()
                        ? report.getFailure()
                        : difference(comparison);
        return status.setState(AdoptionStatus.State.SWITCHED)
                .setProblem(problem)
                .setWaitingFor(
                        problem.isEmpty() && !report.getSettled()
                                ? "the last comparison of the hashes"
                                : "")
                .setVerified(problem.isEmpty() && report.getSettled())
                .build();
    }

    /// Returns whether clients have recently used the copy.
    static boolean hasClients(Adoption adoption) {
        return Instant.now().getEpochSecond() - adoption.getRelayedSecond() < RELAYED_SECONDS;
    }

    /// Returns why a client may be bypassing the relay, or an empty string.
    static String bypass(DirectClients direct, long now) {
        if (!direct.getFailure().isEmpty()) {
            return "clients may bypass Lattice: " + direct.getFailure();
        }
        if (direct.getCalls() > 0 || direct.getStreams() > 0) {
            return "clients bypass Lattice: etcd has %d recent calls and %d open streams from direct clients%s. Point all clients at Lattice"
                    .formatted(direct.getCalls(), direct.getStreams(), direct.getDetails());
        }
        return now - direct.getCheckedSecond() > CHECKED_SECONDS
                        || direct.getCheckedSecond() - direct.getQuietSecond() < QUIET_SECONDS
                ? "Lattice has not yet seen %d s in which no client used etcd directly. Wait, and check again"
                        .formatted(QUIET_SECONDS)
                : "";
    }

    /// Returns the time from which the copy may lack changes.
    static long currentSecond(Adoption adoption, AdoptionReport report) {
        return report.getCurrentSecond() == 0
                ? adoption.getStartedSecond()
                : report.getCurrentSecond();
    }

    private static String problem(AdoptionReport report, long lag, long now) {
        HashComparison comparison = report.getComparison();
        if (comparison.getOwnHash() != comparison.getSourceHash()) {
            return difference(comparison);
        }
        if (!report.getFailure().isEmpty()) {
            return report.getFailure();
        }
        // A full etcd can be followed, and a switch is its cure.
        if (report.getAlarm().contains(AlarmType.CORRUPT.name())) {
            return "etcd has the alarm %s, so Lattice relays nothing to it. If a `lattice adopt switch` has raised the alarm, do not disarm it. Otherwise repair etcd"
                    .formatted(report.getAlarm());
        }
        if (lag > PROBLEM_LAG_SECONDS) {
            return "the copy is %s behind etcd. Lattice keeps trying to catch up. If the lag does not shrink, check the load on both clusters and the network between them"
                    .formatted(Durations.format(Duration.ofSeconds(lag)));
        }
        if (!report.getCheckFailure().isEmpty()) {
            return "the copy cannot be compared with etcd: %s. Lattice keeps trying, and refuses a switch meanwhile"
                    .formatted(report.getCheckFailure());
        }
        long grace = report.getGivingWay().isEmpty() ? OVERDUE_SECONDS : POSTPONED_SECONDS;
        return report.hasComparison() && now > comparison.getNextSecond() + grace
                ? "the hashes of the copy and etcd have not been compared since %s. Lattice keeps trying. If this persists, check etcd's load, and whether its database is close to its quota"
                        .formatted(Moments.format(comparison.getSecond()))
                : "";
    }

    private static String awaited(AdoptionReport report, boolean lagging) {
        if (report.getCurrentSecond() == 0 || lagging) {
            return "etcd's newest changes";
        }
        if (report.getUsersOutdated()) {
            return "etcd's changed users";
        }
        return report.hasComparison() ? "" : "the first comparison of the hashes";
    }

    /// Describes a comparison whose hashes differ.
    static String difference(HashComparisonOrBuilder comparison) {
        return "the hashes differ at revision %d: the copy has %s, and etcd has %s. Check with `etcdctl endpoint hashkv` whether etcd's own members agree"
                .formatted(
                        comparison.getRevision(),
                        Integer.toUnsignedString(comparison.getOwnHash()),
                        Integer.toUnsignedString(comparison.getSourceHash()));
    }
}
