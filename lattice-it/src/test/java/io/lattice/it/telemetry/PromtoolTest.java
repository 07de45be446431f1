package io.lattice.it.telemetry;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.lattice.gateway.methods.ServerFailures;
import io.lattice.it.Needs;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Prometheus' own checker reads the alert rules and the board's expressions.
@Tag(Needs.PROMTOOL)
class PromtoolTest {
    private static final Duration LIMIT = Duration.ofMinutes(1);

    @TempDir Path directory;

    @Test
    void theAlertRulesAreRules() {
        Command.Result checked = check(AlertsAndBoard.alerts());

        assertThat(checked.exit()).as(checked.toString()).isZero();
        assertThat(checked.out()).contains("rules found");
    }

    @Test
    void theBoardsExpressionsAreExpressions() throws IOException {
        List<String> expressions = AlertsAndBoard.boardExpressions();
        Path rules = rules(expressions);

        Command.Result checked = check(rules);

        assertThat(checked.exit()).as(checked.toString()).isZero();
        assertThat(checked.out()).contains(expressions.size() + " rules found");
    }

    @Test
    void aBrokenExpressionIsFound() throws IOException {
        assertThat(check(rules(List.of("sum by (rate(x[5m])"))).exit()).isNotZero();
    }

    @Test
    void aStalledRevisionIsReportedButAnIdleTenantIsNot() throws IOException {
        assertRules(
                """
                - interval: 1m
                  input_series:
                    - {series: 'lattice_kv_revision{job="well",tenant="idle"}', values: 5+0x30}
                    - {series: 'lattice_kv_revision{job="well",tenant="busy"}', values: 5+9x30}
                    - {series: 'lattice_kv_revision{job="stuck",tenant="busy"}', values: 5+0x30}
                    - {series: 'lattice_kv_revision{job="refusing",tenant="busy"}', values: 5+0x30}
                    - {series: 'lattice_adapter_etcd_errors_total{job="well",operation="put",code="UNAVAILABLE"}', values: 0+9x30}
                    - {series: 'lattice_adapter_etcd_errors_total{job="stuck",operation="put",code="CANCELLED"}', values: 0+9x30}
                    - {series: 'lattice_adapter_etcd_errors_total{job="refusing",operation="put",code="NOT_FOUND"}', values: 0+9x30}
                  promql_expr_test:
                    - expr: count by (job) (ALERTS{alertname="LatticeRevisionStalled",alertstate="firing"})
                      eval_time: 25m
                      exp_samples: [{labels: '{job="stuck"}', value: 1}]
                """);
    }

    @Test
    void aLaggingBackupIsReportedButNotAnIdleTenantALongIntervalOrAFirstBase() throws IOException {
        assertRules(
                """
                - interval: 1m
                  input_series:
                    - {series: 'lattice_backup_lag_seconds{tenant="stuck"}', values: 0+60x10}
                    - {series: 'lattice_backup_lag_seconds{tenant="idle"}', values: 0x10}
                    - {series: 'lattice_backup_lag_seconds{tenant="hourly"}', values: 0+60x10}
                    - {series: 'lattice_backup_lag_seconds{tenant="first"}', values: 0+60x10}
                    - {series: 'lattice_backup_interval_seconds{tenant="stuck"}', values: 10x10}
                    - {series: 'lattice_backup_interval_seconds{tenant="idle"}', values: 10x10}
                    - {series: 'lattice_backup_interval_seconds{tenant="hourly"}', values: 3600x10}
                    - {series: 'lattice_backup_interval_seconds{tenant="first"}', values: 10x10}
                    - {series: 'lattice_backup_base_timestamp_seconds{tenant="stuck"}', values: 1x10}
                    - {series: 'lattice_backup_base_timestamp_seconds{tenant="idle"}', values: 1x10}
                    - {series: 'lattice_backup_base_timestamp_seconds{tenant="hourly"}', values: 1x10}
                    - {series: 'lattice_backup_base_timestamp_seconds{tenant="first"}', values: 0x10}
                  promql_expr_test:
                    - expr: count by (alertname, tenant) (ALERTS{alertstate="firing"})
                      eval_time: 5m
                      exp_samples: [{labels: '{alertname="LatticeBackupLags",tenant="stuck"}', value: 1}]
                """);
    }

    @Test
    void failuresAndAMissingBaseAreReportedOnlyIfTheyLast() throws IOException {
        assertRules(
                """
                - interval: 1m
                  input_series:
                    - {series: 'lattice_backup_failing{tenant="denied"}', values: 1x70}
                    - {series: 'lattice_backup_failing{tenant="hiccup"}', values: 0x27 1x2 0x39}
                    - {series: 'lattice_backup_restorable{tenant="waiting"}', values: 0x70}
                    - {series: 'lattice_backup_restorable{tenant="first"}', values: 0x40 1x29}
                  promql_expr_test:
                    - expr: count by (alertname, tenant) (ALERTS{alertstate="firing"})
                      eval_time: 30m
                      exp_samples: [{labels: '{alertname="LatticeBackupFailing",tenant="denied"}', value: 1}]
                    - expr: count by (tenant) (ALERTS{alertname="LatticeBackupNotRestorable",alertstate="firing"})
                      eval_time: 65m
                      exp_samples: [{labels: '{tenant="waiting"}', value: 1}]
                """);
    }

    @Test
    void aNodeWithoutABackupIsReportedOnlyIfItsClusterHasOne() throws IOException {
        assertRules(
                """
                - interval: 1m
                  input_series:
                    - {series: 'lattice_kv_revision{job="a",instance="on"}', values: 1x20}
                    - {series: 'lattice_kv_revision{job="a",instance="off"}', values: 1x20}
                    - {series: 'lattice_kv_revision{job="b",instance="none"}', values: 1x20}
                    - {series: 'lattice_backup_interval_seconds{job="a",instance="on"}', values: 10x20}
                  promql_expr_test:
                    - expr: count by (instance) (ALERTS{alertname="LatticeBackupNotConfigured",alertstate="firing"})
                      eval_time: 18m
                      exp_samples: [{labels: '{instance="off"}', value: 1}]
                """);
    }

    @Test
    void anOlderNodeThatStaysDownIsReportedButNotARestartOrAMemberOfEtcd() throws IOException {
        assertRules(
                """
                - interval: 1m
                  input_series:
                    - {series: 'lattice_adapter_etcd_requests_total{instance="n1"}', values: 1x10}
                    - {series: 'etcd_network_active_peers{instance="n1",Remote="down"}', values: 1 0x9}
                    - {series: 'etcd_network_active_peers{instance="n1",Remote="restarted"}', values: 1x5 0x2 1x1}
                    - {series: 'etcd_network_active_peers{job="etcd",instance="etcd",Remote="foreign"}', values: 0x10}
                  promql_expr_test:
                    - expr: count by (Remote) (ALERTS{alertname="LatticeNodeDown",alertstate="firing"})
                      eval_time: 8m
                      exp_samples: [{labels: '{Remote="down"}', value: 1}]
                """);
    }

    @Test
    void twoLeadersAreReportedButNotAChangeOfTheLeaderOrAnotherCluster() throws IOException {
        assertRules(
                """
                - interval: 1m
                  input_series:
                    - {series: 'lattice_group_leading{job="split",instance="n1",group="g1"}', values: 1x9}
                    - {series: 'lattice_group_leading{job="split",instance="n2",group="g1"}', values: 1x9}
                    - {series: 'lattice_group_leading{job="well",instance="n1",group="g1"}', values: 1x5 0x3}
                    - {series: 'lattice_group_leading{job="well",instance="n2",group="g1"}', values: 0x4 1x4}
                    - {series: 'lattice_group_leading{job="well",instance="n2",group="g2"}', values: 1x9}
                  promql_expr_test:
                    - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
                      eval_time: 5m
                      exp_samples: [{labels: '{alertname="LatticeClusterSplit",job="split"}', value: 1}]
                """);
    }

    @Test
    void aGapIsReportedForAnHour() throws IOException {
        assertRules(
                """
                - interval: 1m
                  input_series:
                    - {series: 'lattice_backup_gap_timestamp_seconds{tenant="whole"}', values: 0x70}
                    - {series: 'lattice_backup_gap_timestamp_seconds{tenant="broken"}', values: _x5 300x65}
                  promql_expr_test:
                    - expr: count by (alertname, tenant) (ALERTS{alertstate="firing"})
                      eval_time: 6m
                      exp_samples: [{labels: '{alertname="LatticeBackupGap",tenant="broken"}', value: 1}]
                    - {expr: ALERTS, eval_time: 66m, exp_samples: []}
                """);
    }

    @Test
    void aStandbyHasStalledOnlyIfNoMemberSeesProgress() throws IOException {
        assertRules(
                """
                - interval: 1m
                  input_series:
                    - {series: 'lattice_backup_arriving_progress_timestamp_seconds{tenant="fed",instance="a"}', values: 0x20}
                    - {series: 'lattice_backup_arriving_progress_timestamp_seconds{tenant="fed",instance="b"}', values: 0+60x20}
                    - {series: 'lattice_backup_arriving_progress_timestamp_seconds{tenant="stopped"}', values: 0+60x5 300x14}
                  promql_expr_test:
                    - {expr: ALERTS, eval_time: 10m, exp_samples: []}
                    - expr: count by (alertname, tenant) (ALERTS{alertstate="firing"})
                      eval_time: 15m
                      exp_samples: [{labels: '{alertname="LatticeStandbyStalled",tenant="stopped"}', value: 1}]
                """);
    }

    @Test
    void theOutdatedBackupStateOfACutOffNodeIsIgnored() throws IOException {
        assertRules(
                """
                - interval: 30s
                  input_series:
                    - {series: 'lattice_lin_bound_can_linearize{instance="cut"}', values: 1 0x140}
                    - {series: 'lattice_backup_lag_seconds{instance="cut"}', values: 0+30x140}
                    - {series: 'lattice_backup_interval_seconds{instance="cut"}', values: 10x140}
                    - {series: 'lattice_backup_base_timestamp_seconds{instance="cut"}', values: 1x140}
                    - {series: 'lattice_backup_failing{instance="cut"}', values: 1x140}
                    - {series: 'lattice_backup_restorable{instance="cut"}', values: 0x140}
                  promql_expr_test:
                    - expr: count by (alertname) (last_over_time(ALERTS{alertstate="firing"}[70m]))
                      eval_time: 70m
                      exp_samples: [{labels: '{alertname="LatticeCannotLinearize"}', value: 1}]
                """);
    }

    @Test
    void oneDeadNodeRaisesOneAlertThatNamesItAndItsCluster() throws IOException {
        assertRules(
                """
                - interval: 1m
                  input_series:
                    - {series: 'lattice_peer_responds{job="a",instance="n1",member="n2"}', values: 1x10}
                    - {series: 'lattice_peer_responds{job="a",instance="n1",member="n3"}', values: 1 0x9}
                    - {series: 'lattice_peer_responds{job="a",instance="n2",member="n3"}', values: 1 0x9}
                    - {series: 'etcd_network_active_peers{job="a",instance="n1",Remote="4d63"}', values: 1 0x9}
                    - {series: 'lattice_replication_lag_entries{job="a",instance="n1",peer="n3"}', values: 0+50000x10}
                    - {series: 'lattice_peer_responds{job="b",instance="n1",member="n3"}', values: 1x10}
                  promql_expr_test:
                    - expr: count by (alertname, job, cluster_name, member) (ALERTS)
                      eval_time: 8m
                      exp_samples: [{labels: '{alertname="LatticeNodeDown",job="a",cluster_name="kv",member="n3"}', value: 1}]
                """);
    }

    @Test
    void aLostMajorityIsReportedOnceForItsGroup() throws IOException {
        assertRules(
                """
                - interval: 1m
                  input_series:
                    - {series: 'lattice_group_leader_elected{job="a",instance="n1",group="g1"}', values: 0x10}
                    - {series: 'lattice_group_leader_elected{job="a",instance="n2",group="g1"}', values: 0x10}
                    - {series: 'lattice_lin_bound_can_linearize{job="a",instance="n1"}', values: 0x10}
                    - {series: 'lattice_group_leader_elected{job="b",instance="n1",group="g1"}', values: 0x10}
                    - {series: 'lattice_group_leader_elected{job="b",instance="n2",group="g1"}', values: 1x10}
                    - {series: 'lattice_lin_bound_can_linearize{job="b",instance="n1"}', values: 0x10}
                  promql_expr_test:
                    - expr: count by (alertname, job, member) (ALERTS)
                      eval_time: 5m
                      exp_samples:
                        - {labels: '{alertname="LatticeNoLeader",job="a"}', value: 1}
                        - {labels: '{alertname="LatticeCannotLinearize",job="b",member="n1"}', value: 1}
                """);
    }

    @Test
    void aClusterWithoutAnyReachableNodeIsReportedButNotAnotherJob() throws IOException {
        assertRules(
                """
                - interval: 1m
                  input_series:
                    - {series: 'lattice_adapter_etcd_requests_total{job="gone",instance="n1"}', values: 1 1 stale}
                    - {series: 'up{job="gone",instance="n1"}', values: 1 1 0x30}
                    - {series: 'up{job="web",instance="n1"}', values: 1 1 0x30}
                  promql_expr_test:
                    - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
                      eval_time: 30m
                      exp_samples: [{labels: '{alertname="LatticeClusterDown",job="gone"}', value: 1}]
                """);
    }

    @Test
    void restartsExplainLeaderChanges() throws IOException {
        assertRules(
                """
                - interval: 1m
                  input_series:
                    - {series: 'lattice_group_leader_changes_total{job="rolling",instance="n1",group="g1"}', values: 0+1x4 4x5}
                    - {series: 'process_start_time_seconds{job="rolling",instance="n2"}', values: 1 9x9}
                    - {series: 'process_start_time_seconds{job="rolling",instance="n3"}', values: 1 1 9x8}
                    - {series: 'lattice_group_leader_changes_total{job="flapping",instance="n1",group="g1"}', values: 0+1x4 4x5}
                    - {series: 'process_start_time_seconds{job="flapping",instance="n1"}', values: 1x10}
                  promql_expr_test:
                    - expr: count by (alertname, job) (ALERTS)
                      eval_time: 9m
                      exp_samples: [{labels: '{alertname="LatticeLeaderChangesOften",job="flapping"}', value: 1}]
                """);
    }

    /// A busy cluster with the same names stands beside each case.
    @ParameterizedTest
    @EnumSource(Status.Code.class)
    void theRuleAndTheNodeAgreeOnWhatIsAnError(Status.Code code) throws IOException {
        assertRules(
                """
                - interval: 1m
                  input_series:
                    - {series: 'lattice_adapter_etcd_requests_total{job="a",instance="n1",operation="range"}', values: 0+9x9}
                    - {series: 'lattice_adapter_etcd_errors_total{job="a",instance="n1",operation="range",code="%1$s"}', values: 0+9x9}
                    - {series: 'lattice_adapter_etcd_requests_total{job="b",instance="n1",operation="lock"}', values: 0+9999x9}
                    - {series: 'lattice_adapter_etcd_errors_total{job="b",instance="n1",operation="lock",code="%1$s"}', values: 0+9999x9}
                  promql_expr_test:
                    - expr: count by (job, member) (ALERTS{alertname="LatticeErrorRateHigh",alertstate="firing"})
                      eval_time: 8m
                      exp_samples: [%2$s]
                """
                        .formatted(
                                code,
                                ServerFailures.include(code, false)
                                        ? "{labels: '{job=\"a\",member=\"n1\"}', value: 1}"
                                        : ""));
    }

    @Test
    void theShareOfErrorsIsAtMostOne() throws IOException {
        assertRules(
                """
                - interval: 1m
                  input_series:
                    - {series: 'lattice_adapter_etcd_requests_total{job="a",instance="n1",operation="put"}', values: 99+1x9}
                    - {series: 'lattice_adapter_etcd_errors_total{job="a",instance="n1",operation="put",code="INTERNAL"}', values: 0+5x9}
                  alert_rule_test:
                    - alertname: LatticeErrorRateHigh
                      eval_time: 8m
                      exp_alerts:
                        - exp_labels: {job: a, instance: n1, member: n1, cluster_name: kv, severity: warning}
                          exp_annotations:
                            summary: Node n1 of kv fails 100% of its calls
                            description: >-
                              Look up the operations and status codes in the metric lattice_adapter_etcd_errors_total,
                              and the errors' texts in the clients' logs.
                            runbook_url: docs/troubleshooting.md#latticeerrorratehigh
                """);
    }

    @Test
    void everyAlertHasATileAndASectionOfTheManual() throws IOException {
        List<String> alerts =
                Pattern.compile("- alert: (\\w+)")
                        .matcher(Files.readString(AlertsAndBoard.alerts()))
                        .results()
                        .map(rule -> rule.group(1))
                        .toList();

        assertThat(Files.readString(AlertsAndBoard.board())).contains(alerts);
        assertThat(Files.readAllLines(Tools.root().resolve("docs/troubleshooting.md")))
                .containsAll(alerts.stream().map("### "::concat).toList());
    }

    /// Gives each node that has one of Lattice's own series the series that names it.
    private static String withNodes(String tests) {
        String nodes =
                Pattern.compile("'lattice_\\w+\\{(.*)}'")
                        .matcher(tests)
                        .results()
                        .map(series ->
                                "    - {series: 'lattice_node_info{job=\"%s\",instance=\"%s\",cluster_name=\"kv\",member=\"%<s\"}', values: 1x200}\n"
                                        .formatted(
                                                label(series.group(1), "job"),
                                                label(series.group(1), "instance")))
                        .distinct()
                        .collect(Collectors.joining());
        return tests.replace("  input_series:\n", "  input_series:\n" + nodes);
    }

    private static String label(String labels, String name) {
        Matcher value = Pattern.compile("\\b" + name + "=\"(.*?)\"").matcher(labels);
        return value.find() ? value.group(1) : "";
    }

    /// Runs a list of promtool's test cases against the alert rules.
    private void assertRules(String tests) throws IOException {
        Path file =
                Files.writeString(
                        directory.resolve("test.yml"),
                        "rule_files: ['%s']\ntests:\n%s"
                                .formatted(
                                        AlertsAndBoard.alerts().toAbsolutePath(),
                                        withNodes(tests)));

        Command.Result tested =
                Command.run(
                        LIMIT,
                        List.of(
                                Tools.pinned("promtool").toString(),
                                "test",
                                "rules",
                                file.toString()));

        assertThat(tested.exit()).as(tested.toString()).isZero();
    }

    /// A rule file that records each expression.
    private Path rules(List<String> expressions) throws IOException {
        StringBuilder text = new StringBuilder("groups:\n  - name: board\n    rules:\n");
        for (int i = 0; i < expressions.size(); i++) {
            text.append(
                    "      - record: board:%d\n        expr: '%s'\n"
                            .formatted(i, expressions.get(i).replace("'", "''")));
        }
        return Files.writeString(directory.resolve("board.yml"), text);
    }

    private static Command.Result check(Path rules) {
        return Command.run(
                LIMIT,
                List.of(Tools.pinned("promtool").toString(), "check", "rules", rules.toString()));
    }
}
