package io.lattice.it.telemetry;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Needs;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
                    - {series: 'lattice_adapter_etcd_requests_total{job="well",operation="put"}', values: 0+9x30}
                    - {series: 'lattice_adapter_etcd_requests_total{job="stuck",operation="put"}', values: 0+9x30}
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
    void aNodeThatStaysDownIsReportedButNotARestartOrAMemberOfEtcd() throws IOException {
        assertRules(
                """
                - interval: 1m
                  input_series:
                    - {series: 'lattice_leader_elected{instance="n1"}', values: 1x10}
                    - {series: 'etcd_network_active_peers{instance="n1",Remote="down"}', values: 1 0x9}
                    - {series: 'etcd_network_active_peers{instance="n1",Remote="restarted"}', values: 1x5 0x2 1x1}
                    - {series: 'etcd_network_active_peers{instance="etcd",Remote="foreign"}', values: 0x10}
                  promql_expr_test:
                    - expr: count by (Remote) (ALERTS{alertname="LatticeNodeDown",alertstate="firing"})
                      eval_time: 8m
                      exp_samples: [{labels: '{Remote="down"}', value: 1}]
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

    /// Runs a list of promtool's test cases against the alert rules.
    private void assertRules(String tests) throws IOException {
        Path file =
                Files.writeString(
                        directory.resolve("test.yml"),
                        "rule_files: ['%s']\ntests:\n%s"
                                .formatted(AlertsAndBoard.alerts().toAbsolutePath(), tests));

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
