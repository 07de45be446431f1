package io.lattice.cli.inspect;

import io.lattice.gateway.audit.VisibleText;
import io.lattice.proto.console.Finding;
import io.lattice.server.time.Durations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Collects findings. A problem means that clients are affected, or that the cluster has lost some of
/// its protection. Everything else is a warning.
final class FindingList {
    private final List<Finding.Builder> findings = new ArrayList<>();

    /// Adds a problem that no alert rule covers.
    void problem(String text, String advice) {
        problem("", text, advice);
    }

    /// Adds a problem.
    ///
    /// @param alert the rule of `config/alerts.yml` that fires if it lasts
    void problem(String alert, String text, String advice) {
        add(true, alert, text, advice);
    }

    void warning(String text, String advice) {
        warning("", text, advice);
    }

    void warning(String alert, String text, String advice) {
        add(false, alert, text, advice);
    }

    void add(boolean problem, String alert, String text, String advice) {
        findings.add(
                Finding.newBuilder()
                        .setProblem(problem)
                        .setAlert(alert)
                        .setText(VisibleText.line(text))
                        .setAdvice(advice));
    }

    /// Returns the findings, the problems first.
    List<Finding> sorted() {
        return findings.stream()
                .map(Finding.Builder::build)
                .distinct()
                .sorted(Comparator.comparing(finding -> !finding.getProblem()))
                .toList();
    }

    /// Ends a node's message with a full stop, unless it already ends a sentence.
    static String withFullStop(String text) {
        return text.endsWith(".") || text.endsWith("?") ? text : text + ".";
    }

    /// Prints a number of seconds.
    static String time(long seconds) {
        return Durations.format(Duration.ofSeconds(seconds));
    }
}
