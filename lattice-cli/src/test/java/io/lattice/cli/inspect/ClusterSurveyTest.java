package io.lattice.cli.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.admin.TenantBackup;
import io.lattice.proto.console.ClusterView;
import io.lattice.proto.console.Finding;
import io.lattice.proto.inspect.Excess;
import io.lattice.proto.inspect.ExpiringCertificate;
import io.lattice.proto.inspect.GroupReport;
import io.lattice.proto.inspect.NodeReport;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;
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
        report.setLife("first").addTenantsBuilder().setName("default");
        report.getVitalsBuilder()
                .setElectionTimeoutMs(500)
                .putSharedSettings("limits.txn_ops", "128")
                .putSharedSettings("auth.token", "simple");
        return report;
    }

    /// Returns the view of a cluster whose first node reports something else than the others.
    private static ClusterView view(Consumer<NodeReport.Builder> change) {
        return new ClusterSurvey(answers(change)).view();
    }

    private static List<Nodes.Answer<NodeReport>> answers(Consumer<NodeReport.Builder> change) {
        NodeReport.Builder first = report("n1");
        change.accept(first);
        return Stream.of(first, report("n2"), report("n3"))
                .map(report ->
                        new Nodes.Answer<>(
                                new Nodes.Route(
                                        URI.create("http://" + report.getNode() + ":2379"), ""),
                                true,
                                report.getNode(),
                                report.build(),
                                null,
                                0,
                                100))
                .toList();
    }

    private static void assertProblem(Consumer<NodeReport.Builder> change, String words) {
        assertThat(view(change).getHealthy()).isFalse();
        assertThat(view(change).getVerdict()).contains(words);
    }

    private static void assertWarning(Consumer<NodeReport.Builder> change, String words) {
        assertThat(view(change).getVerdict()).isEqualTo("The cluster works, but needs attention.");
        assertThat(view(change).getFindingsList())
                .singleElement()
                .extracting(Finding::getText)
                .asString()
                .contains(words);
    }

    @Test
    void aNodeThatAnyOtherReachesIsNotDown() {
        assertWarning(
                report -> report.getGroupsBuilder(0).getMembersBuilder(2).setResponds(false),
                "n1 gets no response from n3");
    }

    private static List<String> obstaclesOfN2(Consumer<GroupReport.Builder> change) {
        return new StopCheck(answers(report -> change.accept(report.getGroupsBuilder(0))))
                .obstacles("n2");
    }

    @Test
    void aNodeMayStopOnlyIfAMajorityOfAllVotesIsHealthy() {
        assertThat(obstaclesOfN2(_ -> {})).isEmpty();
        assertThat(obstaclesOfN2(group -> group.getMembersBuilder(1).setDamaged(true))).isEmpty();
        assertThat(obstaclesOfN2(group -> group.getMembersBuilder(2).setDamaged(true)))
                .containsExactly(
                        "Group g1 needs 2 of its 3 voters, and would keep only 1: n3 has a damaged store.");
        assertThat(obstaclesOfN2(group -> group.getMembersBuilder(2).setWithheld(true))).hasSize(1);
        assertThat(obstaclesOfN2(group -> group.setConfirmed(false)))
                .singleElement()
                .asString()
                .endsWith("n1 has not caught up.");
        // A fourth node has lost its disk, and its former vote still counts.
        assertThat(
                        obstaclesOfN2(group ->
                                group.setVoters(4)
                                        .addMembersBuilder()
                                        .setNode("n4")
                                        .setResponds(true)
                                        .setListener(true)))
                .containsExactly(
                        "Group g1 needs 3 of its 4 voters, and would keep only 2: n4 has no vote at present.");
    }

    @Test
    void aMemberThatSaysItIsDamagedIsAProblemWithoutAHealthReport() {
        assertProblem(
                report -> report.getGroupsBuilder(0).getMembersBuilder(2).setDamaged(true),
                "Node n3 has a damaged store");
    }

    @Test
    void settingsThatDifferAreNamedWithTheirNodes() {
        assertWarning(
                report -> report.getVitalsBuilder().putSharedSettings("limits.txn_ops", "500"),
                "differ in limits.txn_ops: 128 on n2, n3; 500 on n1.");
        assertProblem(
                report -> report.getVitalsBuilder().putSharedSettings("auth.token", "jwt"),
                "jwt on n1");
        assertProblem(
                report -> report.getGroupsBuilder(0).setDurability("async"), "durability.mode");
    }

    @Test
    void anOlderNodeThatReportsNoSettingsDoesNotDiffer() {
        assertThat(
                        view(report -> report.getVitalsBuilder().clearSharedSettings())
                                .getFindingsList())
                .isEmpty();
    }

    @Test
    void aSplitClusterIsNotBlamedOnTheNetwork() {
        ClusterView split =
                view(report ->
                        report.setLife("second")
                                .getGroupsBuilder(0)
                                .getMembersBuilder(2)
                                .setResponds(false));

        assertThat(split.getFindingsList()).hasSize(1);
        assertThat(split.getVerdict()).endsWith("one on n1, one on n2 and n3.");
    }

    @Test
    void theLagOfASilentMemberIsUnknownUnlessTheLeaderReportsIt() {
        ClusterView view =
                view(report -> {
                    GroupReport.Builder group = report.getGroupsBuilder(0);
                    group.getMembersBuilder(1).setResponds(false).setLagEntries(7);
                    group.getMembersBuilder(2).setResponds(false);
                });

        assertThat(view.getNodesList())
                .map(node -> node.getLagUnknown())
                .containsExactly(false, false, true);
    }

    @Test
    void everyAlertRuleHasAFindingThatEndsTheHealthyVerdict() throws IOException {
        List<Consumer<NodeReport.Builder>> states =
                new ArrayList<>(
                        List.of(
                                report -> report.getGroupsBuilder(0).setConfirmed(false),
                                report -> report.addGroupsBuilder().setName("g2"),
                                report ->
                                        report.getGroupsBuilder(0)
                                                .addMembersBuilder()
                                                .setNode("n4")
                                                .setListener(true),
                                report ->
                                        report.getGroupsBuilder(0)
                                                .getMembersBuilder(1)
                                                .setLagEntries(10_001),
                                report ->
                                        report.getGroupsBuilder(0)
                                                .getMembersBuilder(1)
                                                .setSicknessCause("damaged")
                                                .setSickness("000012.sst is damaged."),
                                report ->
                                        report.getGroupsBuilder(0)
                                                .getMembersBuilder(1)
                                                .setSicknessCause("damaged")
                                                .setSickness("000012.sst is damaged.")
                                                .setRepair("repeated"),
                                report -> report.setLife("second"),
                                report -> report.setManifestState("Cached"),
                                report -> report.setManifestRefused(true),
                                report ->
                                        report.getTenantsBuilder(0)
                                                .addAlarms("CORRUPT")
                                                .addAlarms("NOSPACE"),
                                report -> report.getTenantsBuilder(0).setGapSeconds(3_599),
                                report -> report.getTenantsBuilder(0).setFollowingFails(true),
                                report ->
                                        report.getTenantsBuilder(0)
                                                .getBackupBuilder()
                                                .setIntervalSeconds(600)
                                                .setLagSeconds(661),
                                report ->
                                        report.getTenantsBuilder(0)
                                                .getBackupBuilder()
                                                .setState(TenantBackup.State.FAILING),
                                report ->
                                        report.getTenantsBuilder(0)
                                                .getBackupBuilder()
                                                .setState(TenantBackup.State.WAITING_FOR_UPGRADE),
                                report ->
                                        report.getTenantsBuilder(0)
                                                .getBackupBuilder()
                                                .setState(TenantBackup.State.ARRIVING)
                                                .setStalledSeconds(301),
                                report ->
                                        report.getVitalsBuilder()
                                                .setOpenFiles(81)
                                                .setOpenFilesMax(100),
                                report ->
                                        report.getVitalsBuilder()
                                                .addDisksBuilder()
                                                .setBytes(100)
                                                .setFreeBytes(9),
                                report ->
                                        report.getVitalsBuilder()
                                                .addCertificatesBuilder()
                                                .setKind(ExpiringCertificate.Kind.CLIENT)));
        EnumSet.complementOf(
                        EnumSet.of(
                                Excess.Kind.FSYNC_TIME,
                                Excess.Kind.SLOW_CALLS,
                                Excess.Kind.UNRECOGNIZED))
                .forEach(kind ->
                        states.add(report ->
                                report.getVitalsBuilder().addExcessesBuilder().setKind(kind)));
        List<String> rules =
                Pattern.compile("- alert: (\\w+)")
                        .matcher(Files.readString(Path.of("../config/alerts.yml")))
                        .results()
                        .map(rule -> rule.group(1))
                        .toList();

        List<ClusterView> views =
                new ArrayList<>(states.stream().map(ClusterSurveyTest::view).toList());
        views.add(new ClusterSurvey(List.of()).view());

        assertThat(view(_ -> {}).getVerdict()).isEqualTo("The cluster is healthy.");
        assertThat(views)
                .noneMatch(ClusterView::getHealthy)
                .flatMap(ClusterView::getFindingsList)
                .map(Finding::getAlert)
                .hasSameElementsAs(rules);
    }

    @Test
    void slowRequestsEndTheHealthyVerdictWithoutAnAlertRule() {
        ClusterView slow =
                view(report ->
                        report.getVitalsBuilder()
                                .addExcessesBuilder()
                                .setKind(Excess.Kind.SLOW_CALLS));

        assertThat(slow.getVerdict()).isEqualTo("The cluster works, but needs attention.");
    }

    @Test
    void aBackupThatWaitsForItsFirstBaseDoesNotLag() {
        ClusterView restored =
                view(report ->
                        report.getTenantsBuilder(0)
                                .getBackupBuilder()
                                .setState(TenantBackup.State.NO_BASE)
                                .setLagSeconds(9_000));

        assertThat(restored.getFindingsList())
                .map(Finding::getAlert)
                .contains("LatticeBackupNotRestorable")
                .doesNotContain("LatticeBackupLags");
    }

    @Test
    void linksClocksAndForecastsAreJudged() {
        assertWarning(
                report ->
                        report.getVitalsBuilder()
                                .addLinksBuilder()
                                .setNode("n2")
                                .setFastestMicros(60_000),
                "between n1 and n2 takes 60 ms");
        assertWarning(
                report ->
                        report.getVitalsBuilder()
                                .addLinksBuilder()
                                .setNode("n2")
                                .setLate(2)
                                .setRoundTrips(9),
                "2 of 9 round trips");
        assertWarning(
                report -> report.getVitalsBuilder().setClockMs(-5_000),
                "clock of node n1 is 5s behind");
        assertWarning(
                report -> report.getVitalsBuilder().putQuotaSeconds("default", 7_200),
                "reaches its storage quota in 2h");
        assertWarning(NodeReport.Builder::clearVitals, "n1 is too old");
        assertProblem(
                report -> report.getVitalsBuilder().setFsyncMs(3_000), "disk of node n1 takes 3s");
        assertProblem(report -> report.setCluster("other"), "different names");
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
        assertWarning(
                report -> report.getTenantsBuilder(0).setLeasesMax(200).setLeases(170),
                "has 170 leases, and its limit is 200");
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
