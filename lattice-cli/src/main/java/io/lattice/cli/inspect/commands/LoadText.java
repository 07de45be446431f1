package io.lattice.cli.inspect.commands;

import io.lattice.cli.inspect.LoadDimension;
import io.lattice.cli.terminal.Table;
import io.lattice.cli.terminal.TextWidth;
import io.lattice.gateway.audit.VisibleText;
import io.lattice.proto.console.LoadRate;
import io.lattice.proto.console.LoadView;
import io.lattice.server.time.Durations;
import io.lattice.server.time.Moments;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Lays out the load for a terminal.
final class LoadText {
    private LoadText() {}

    /// Returns a summary, the nodes that are missing, and a table with at most `rows` rows.
    static List<String> lines(LoadView view, LoadDimension by, int rows, int columns) {
        LoadRate total = view.getTotal();
        List<String> lines = new ArrayList<>();
        if (view.getFirstSecond() != 0) {
            lines.add(
                    "From %s, for %s:"
                            .formatted(
                                    Moments.format(view.getFirstSecond()),
                                    Durations.format(
                                            Duration.ofSeconds(Math.round(view.getSeconds())))));
        }
        lines.add(
                "%s calls/s, %s errors/s and %s events/s on %s"
                        .formatted(
                                Table.rate(total.getCallsPerSecond()),
                                Table.rate(total.getErrorsPerSecond()),
                                Table.rate(total.getEventsPerSecond()),
                                view.getNodesCount() == 0
                                        ? "no node"
                                        : String.join(", ", view.getNodesList())));
        if (total.getRefusedPerSecond() > 0) {
            lines.add(
                    "A rate quota, a limit or a block refuses %s calls/s."
                            .formatted(Table.rate(total.getRefusedPerSecond())));
        }
        view.getMissingList().forEach(missing -> lines.add("Not included: " + missing));
        lines.replaceAll(line -> TextWidth.shortened(VisibleText.line(line), columns));
        lines.add("");
        Table table =
                new Table(
                                by.name(),
                                "CALLS/S",
                                "WRITES/S",
                                "IN/S",
                                "OUT/S",
                                "EVENTS/S",
                                "ERRORS/S",
                                "MEAN MS",
                                "MAX MS")
                        .numbers(1, 8);
        for (LoadRate row : view.getRowsList().stream().limit(rows).toList()) {
            table.add(
                    row.getName(),
                    Table.rate(row.getCallsPerSecond()),
                    Table.rate(row.getWritesPerSecond()),
                    Table.bytes(Math.round(row.getReceivedBytesPerSecond())),
                    Table.bytes(Math.round(row.getSentBytesPerSecond())),
                    Table.rate(row.getEventsPerSecond()),
                    Table.rate(row.getErrorsPerSecond()),
                    Table.rate(row.getMeanMillis()),
                    Table.rate(row.getSlowestMillis()));
        }
        lines.addAll(table.lines(columns));
        return lines;
    }
}
