package io.lattice.cli.inspect.commands;

import io.lattice.cli.inspect.LoadDimension;
import io.lattice.cli.terminal.Table;
import io.lattice.cli.terminal.TextWidth;
import io.lattice.gateway.audit.VisibleText;
import io.lattice.proto.console.LoadRate;
import io.lattice.proto.console.LoadView;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// Lays out the load for a terminal.
final class LoadText {
    private LoadText() {}

    /// Returns a summary, the nodes that are missing, and a table with at most `rows` rows.
    static List<String> lines(LoadView view, LoadDimension by, int rows, int columns) {
        LoadRate total = view.getTotal();
        List<String> lines = new ArrayList<>();
        lines.add(
                "%s calls/s, %s errors/s and %s events/s on %s"
                        .formatted(
                                rate(total.getCallsPerSecond()),
                                rate(total.getErrorsPerSecond()),
                                rate(total.getEventsPerSecond()),
                                view.getNodesCount() == 0
                                        ? "no node"
                                        : String.join(", ", view.getNodesList())));
        if (total.getRefusedPerSecond() > 0) {
            lines.add(
                    "A rate quota, a limit or a block refuses %s calls/s."
                            .formatted(rate(total.getRefusedPerSecond())));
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
                    rate(row.getCallsPerSecond()),
                    rate(row.getWritesPerSecond()),
                    Table.bytes(Math.round(row.getReceivedBytesPerSecond())),
                    Table.bytes(Math.round(row.getSentBytesPerSecond())),
                    rate(row.getEventsPerSecond()),
                    rate(row.getErrorsPerSecond()),
                    rate(row.getMeanMillis()),
                    rate(row.getSlowestMillis()));
        }
        lines.addAll(table.lines(columns));
        return lines;
    }

    private static String rate(double value) {
        return String.format(Locale.ROOT, value == 0 || value >= 10 ? "%,.0f" : "%.1f", value);
    }
}
