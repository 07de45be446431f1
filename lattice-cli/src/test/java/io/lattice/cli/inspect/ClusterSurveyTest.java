package io.lattice.cli.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.admin.TenantBackup;
import io.lattice.proto.console.ClusterView;
import io.lattice.proto.console.Finding;
import io.lattice.proto.inspect.GroupReport;
import io.lattice.proto.inspect.NodeReport;
import java.net.URI;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// The verdicts that the tests with real nodes do not reach.
final class ClusterSurveyTest {
    private static NodeReport.Builder report(String node) {
        NodeReport.Builder report =
                NodeReport.newBuilder().setNode(node).setVersion("1").setManifestState("Fresh");
        GroupReport.Builder group =
                report.addGroupsBuilder().setName("g1").setLeader("n1").setConfirmed(true);
        List.of("n1", "n2", "n3")
                .forEach(member -> group.addMembersBuilder().setNode(member).setResponds(true));
        report.addTenantsBuilder().setName("default");
        return report;
    }

    /// Returns the view of a cluster whose first node reports something else than the others.
    private static ClusterView view(Consumer<NodeReport.Builder> change) {
        NodeReport.Builder first = report("n1");
        change.accept(first);
        return new ClusterSurvey(
                        Stream.of(first, report("n2"), report("n3"))
                                .map(report ->
                                        new Nodes.Answer<>(
                                                URI.create("http://" + report.getNode() + ":2379"),
                                                true,
                                                report.getNode(),
                                                report.build(),
                                                null))
                                .toList())
                .view();
    }

    private static void assertProblem(Consumer<NodeReport.Builder> change, String words) {
        assertThat(view(change).getHealthy()).isFalse();
        assertThat(view(change).getVerdict()).contains(words);
    }

    private static void assertWarning(Consumer<NodeReport.Builder> change, String words) {
        assertThat(view(change).getHealthy()).isTrue();
        assertThat(view(change).getFindingsList())
                .singleElement()
                .extracting(Finding::getText)
                .asString()
                .contains(words);
    }

    @Test
    void aNodeThatAnyOtherReachesIsNotDown() {
        assertThat(
                        view(report ->
                                        report.getGroupsBuilder(0)
                                                .getMembersBuilder(2)
                                                .setResponds(false))
                                .getVerdict())
                .isEqualTo("The cluster is healthy.");
    }

    @Test
    void whatAffectsClientsOrTheirDataIsAProblem() {
        assertProblem(
                report -> report.getGroupsBuilder(0).setConfirmed(false),
                "n1 runs, but cannot serve linearizable reads");
        assertProblem(report -> report.getTenantsBuilder(0).addAlarms("CORRUPT"), "CORRUPT");
        assertProblem(report -> report.getTenantsBuilder(0).addAlarms("NOSPACE"), "is full");
        assertProblem(
                report ->
                        report.getTenantsBuilder(0)
                                .getBackupBuilder()
                                .setState(TenantBackup.State.FAILING),
                "backup of tenant default fails");
        assertProblem(
                report -> report.getTenantsBuilder(0).getBackupBuilder().setLagSeconds(120),
                "2m behind");
        assertProblem(report -> report.setManifestState("Stale"), "lost the control plane");
        assertProblem(report -> report.addNodesBuilder().setNode("n4"), "n4 does not respond");
    }

    @Test
    void whatMayBecomeAProblemIsAWarning() {
        assertWarning(
                report -> report.getTenantsBuilder(0).setQuotaBytes(1_000).setStoredBytes(900),
                "900 B of its quota of 1.0 KB");
        assertWarning(report -> report.setDiskBytes(1_000).setFreeBytes(50), "only 50 B");
        assertWarning(
                report -> report.getGroupsBuilder(0).getMembersBuilder(1).setLagEntries(9_000),
                "9,000 log entries behind");
        assertWarning(
                report -> report.addNodesBuilder().setNode("n4").setResponds(true),
                "n4 runs, but has sent no report");
        assertWarning(
                report ->
                        report.addTenantsBuilder()
                                .setName("copy")
                                .getBackupBuilder()
                                .setState(TenantBackup.State.ARRIVING)
                                .setStalledSeconds(600),
                "tenant copy has made no progress for 10m");
        assertWarning(report -> report.setVersion("2"), "different versions");
        assertWarning(report -> report.setManifestRefused(true), "has refused");
    }
}
