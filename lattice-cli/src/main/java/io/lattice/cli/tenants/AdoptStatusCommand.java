package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.terminal.ClusterCommand;
import io.lattice.cli.terminal.Table;
import io.lattice.gateway.audit.Sentences;
import io.lattice.proto.admin.AdoptionStatus;
import io.lattice.proto.store.Adoption;
import io.lattice.proto.store.AdoptionReport;
import io.lattice.proto.store.HashComparison;
import io.lattice.proto.store.SwitchAttempt;
import io.lattice.server.time.Moments;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;

/// Implements `lattice adopt status`.
@Command(
        name = "status",
        sortOptions = false,
        description = {
            "Show the progress of replication from etcd, and whether the copy matches etcd.",
            "The exit status is 0 if a switch is safe, or was made and verified. Otherwise it is 1."
        })
final class AdoptStatusCommand extends ClusterCommand {
    @Mixin private AdoptingTenant tenant = new AdoptingTenant();

    AdoptStatusCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    protected int run() throws IOException, InterruptedException {
        try (EtcdClient cluster = new EtcdClient(address(null))) {
            AdoptionStatus status = tenant.describe(cluster);
            print(
                    status,
                    out -> {
                        if (status.hasAdoption()) {
                            printFacts(status, out);
                        }
                        out.println(verdict(status));
                    });
            boolean good =
                    status.getState() == AdoptionStatus.State.SWITCHED
                            ? status.getVerified()
                            : status.getSwitchable();
            return good ? ExitCode.OK : ExitCode.SOFTWARE;
        }
    }

    private static void printFacts(AdoptionStatus status, PrintWriter out) {
        Adoption adoption = status.getAdoption();
        AdoptionReport report = adoption.getReport();
        out.printf(
                "Tenant:  %s, %s%n",
                status.getTenant(), status.getState().name().toLowerCase(Locale.ROOT));
        out.printf(
                "Source:  %s, cluster %x, since %s%n",
                adoption.getSource(),
                adoption.getClusterId(),
                Moments.format(adoption.getStartedSecond()));
        if (!report.getEndpoint().isEmpty()) {
            out.printf(
                    "etcd:    last seen at revision %d with %s (%s, version %s)%n",
                    sourceRevision(status),
                    Table.bytes(report.getUsedBytes()),
                    report.getEndpoint(),
                    report.getVersion());
        }
        out.printf(
                "Copy:    at revision %d with %s%n",
                status.getRevision(), Table.bytes(status.getStoredBytes()));
        SwitchAttempt attempt = adoption.getAttempt();
        if (attempt.getStage() == SwitchAttempt.Stage.DONE) {
            out.printf(
                    "Switch:  made at revision %d, %s%n",
                    attempt.getRevision(), Moments.format(attempt.getSecond()));
        } else if (attempt.getStage() == SwitchAttempt.Stage.ABORTED) {
            out.printf("Switch:  the last attempt was aborted: %s%n", attempt.getFailure());
        }
        if (attempt.getStage() != SwitchAttempt.Stage.DONE) {
            out.printf(
                    "Writes:  %s%n",
                    adoption.getReadOnly()
                            ? "refused, because the source does not have relay_writes = true"
                            : "relayed to etcd");
        }
        if (adoption.getRelayedSecond() > 0) {
            out.printf(
                    "Relay:   last used by a client at about %s%n",
                    Moments.format(adoption.getRelayedSecond()));
        }
        if (report.getCurrentSecond() > 0 && attempt.getStage() != SwitchAttempt.Stage.DONE) {
            out.printf(
                    "Lag:     the copy has everything that etcd had %d s ago%n",
                    status.getLagSeconds());
        }
        if (report.hasComparison()) {
            HashComparison last = report.getComparison();
            out.printf(
                    "HashKV:  %s at revision %d, compared %s%n",
                    last.getOwnHash() == last.getSourceHash() ? "equal" : "different",
                    last.getRevision(),
                    Moments.format(last.getSecond()));
        }
        if (attempt.getStage() != SwitchAttempt.Stage.DONE) {
            printStrain(report, out);
        }
        out.println();
    }

    /// Returns etcd's newest known revision. Its watch delivers changes between two reports. A copy
    /// can really be ahead only after a switch, or with a problem such as a restored etcd.
    static long sourceRevision(AdoptionStatus status) {
        long reported = status.getAdoption().getReport().getRevision();
        return status.getState() == AdoptionStatus.State.FOLLOWING && status.getProblem().isEmpty()
                ? Math.max(reported, status.getRevision())
                : reported;
    }

    private static void printStrain(AdoptionReport report, PrintWriter out) {
        if (!report.getAlarm().isEmpty()) {
            out.printf("Alarm:   etcd has %s%n", report.getAlarm());
        }
        if (!report.getGivingWay().isEmpty()) {
            out.printf("Delayed: %s%n", report.getGivingWay());
        }
    }

    private static String verdict(AdoptionStatus status) {
        if (status.getVerified() && status.getState() == AdoptionStatus.State.SWITCHED) {
            return "The tenant is serving clients, and etcd is fenced against writes. Run `lattice adopt finish`.";
        }
        if (status.getVerified()) {
            return "The copy is up to date and verified.%n%s."
                    .formatted(
                            status.getSwitchable()
                                    ? "A switch is safe"
                                    : "A switch is not safe: "
                                            + Sentences.clause(status.getBypass()));
        }
        return switch (status.getState()) {
            case NONE ->
                    "Tenant %s is not replicating from an etcd cluster."
                                    .formatted(status.getTenant())
                            + (status.getClosed() ? " " + AdoptCancelCommand.CLOSED : "");
            case CANCELLING -> "The copy is being deleted.";
            case STOPPED ->
                    "PROBLEM: %s.%nReplication has stopped, and the copy is kept as it is. To replicate again, run `lattice adopt start` for another tenant, or delete this copy with `lattice adopt cancel` and start again."
                            .formatted(Sentences.clause(status.getProblem()));
            case COPYING, FOLLOWING, SWITCHING, SWITCHED, UNRECOGNIZED ->
                    status.getProblem().isEmpty()
                            ? "Waiting for %s.".formatted(Sentences.clause(status.getWaitingFor()))
                            : "PROBLEM: %s.".formatted(Sentences.clause(status.getProblem()));
        };
    }
}
