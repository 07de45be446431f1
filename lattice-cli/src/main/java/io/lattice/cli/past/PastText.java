package io.lattice.cli.past;

import com.google.common.collect.Lists;
import io.lattice.cli.terminal.Table;
import io.lattice.gateway.audit.VisibleText;
import io.lattice.proto.console.EventView;
import io.lattice.proto.console.Measurement;
import io.lattice.proto.console.PastView;
import io.lattice.proto.console.PeriodView;
import io.lattice.server.record.RecordFolder;
import io.lattice.server.time.Durations;
import io.lattice.server.time.Moments;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Lays out the results of `lattice status --since` and `--at`.
public final class PastText {
    /// What a command says if no node has recorded the time that it was asked for.
    public static final String NO_RECORD =
            "no node has a record of that time. A node keeps the last three days in which it ran, and adds to them every ten seconds.";

    private final List<String> lines = new ArrayList<>();

    private PastText() {}

    /// Returns the list of periods.
    public static List<String> ofPeriods(PastView view) {
        PastText text = new PastText();
        int periods = view.getPeriodsCount() + view.getMorePeriods();
        text.lines.add(
                "From %s to %s, the records of %s show %s in which requests were slow or failed, or a node was slow."
                        .formatted(
                                Moments.format(view.getFirstSecond()),
                                Moments.format(view.getEndSecond()),
                                String.join(", ", view.getNodesList()),
                                periods == 0
                                        ? "no period"
                                        : periods == 1 ? "1 period" : periods + " periods"));
        if (view.getMorePeriods() > 0) {
            text.lines.add(
                    "Only the %d most serious are listed. Choose a shorter time to see others."
                            .formatted(view.getPeriodsCount()));
        }
        text.addMissing(view);
        for (PeriodView period : view.getPeriodsList()) {
            text.lines.add("");
            text.addPeriod(period);
            if (period.getWorstSecond() != 0
                    && period.getEndSecond() - period.getFirstSecond()
                            > RecordFolder.INTERVAL_SECONDS) {
                text.lines.add(
                        "  The worst ten seconds: `lattice status --at %s`"
                                .formatted(Moments.format(period.getWorstSecond())));
            }
        }
        if (view.getEventsCount() > 0) {
            text.lines.addAll(List.of("", "The latest events at other times:"));
            view.getEventsList().forEach(event -> text.addEvent("  ", event));
        }
        return text.visible();
    }

    /// Returns the description of a moment, with all figures of the nodes.
    public static List<String> ofMoment(PastView view) {
        PastText text = new PastText();
        PeriodView moment = view.getPeriods(0);
        text.addPeriod(moment);
        text.lines.add("  All nodes and links:");
        text.addMeasurements(
                "    ",
                Lists.transform(
                        moment.getNodesList(),
                        measured -> measured.toBuilder().clearBefore().build()),
                "");
        text.addMissing(view);
        text.lines.add(
                "To list the clients, run `lattice top --at %s`."
                        .formatted(Moments.format(moment.getFirstSecond())));
        return text.visible();
    }

    private List<String> visible() {
        return Lists.transform(lines, VisibleText::line);
    }

    private void addMissing(PastView view) {
        view.getMissingList().forEach(missing -> lines.add("Not included: " + missing));
    }

    private void addPeriod(PeriodView period) {
        lines.add(
                "%s to %s (%s): of %s requests, %s %s slow and %s failed."
                        .formatted(
                                Moments.format(period.getFirstSecond()),
                                Moments.format(period.getEndSecond()),
                                length(period.getFirstSecond(), period.getEndSecond()),
                                Table.count(period.getRequests()),
                                Table.count(period.getSlowRequests()),
                                period.getSlowRequests() == 1 ? "was" : "were",
                                Table.count(period.getFailedRequests())));
        if (period.getUnlistedTrouble()) {
            lines.add(
                    "  Requests of tenants with little load were slow or failed too. The record does not say whether yours was among them.");
        }
        boolean compared = period.getBeforeEndSecond() != 0;
        String absent = compared ? "none" : "";
        addMeasurements("  ", period.getMeasurementsList(), absent);
        new TreeMap<>(period.getErrorsMap())
                .forEach((error, count) ->
                        lines.add(
                                "  %s %s failed with: %s"
                                        .formatted(
                                                Table.count(count),
                                                count == 1 ? "call" : "calls",
                                                error)));
        if (period.getUnusualCount() + period.getSickNodesCount() == 0) {
            lines.add("  No client, prefix, node or link stands out.");
        } else {
            lines.add(
                    compared
                            ? "  Unusual, against the %s before %s:"
                                    .formatted(
                                            length(
                                                    period.getBeforeFirstSecond(),
                                                    period.getBeforeEndSecond()),
                                            Moments.format(period.getBeforeEndSecond()))
                            : "  The record has no calm time before this to compare with. The largest figures:");
        }
        addMeasurements("    ", period.getUnusualList(), compared ? "none recorded" : "");
        new TreeMap<>(period.getSickNodesMap())
                .forEach((node, evidence) ->
                        lines.add("    node %s counted as sick: %s".formatted(node, evidence)));
        if (period.getEventsCount() > 0) {
            lines.add("  Events:");
            period.getEventsList().forEach(event -> addEvent("    ", event));
        }
    }

    private static String length(long firstSecond, long endSecond) {
        return Durations.format(Duration.ofSeconds(endSecond - firstSecond));
    }

    private void addEvent(String indent, EventView event) {
        lines.add(
                "%s%s on %s: %s"
                        .formatted(
                                indent,
                                Moments.format(event.getSecond()),
                                event.getNodesList().stream()
                                        .sorted()
                                        .collect(Collectors.joining(", ")),
                                event.getText()));
    }

    /// Adds a line for each subject.
    ///
    /// @param absent what stands for the earlier values of a subject that has none; empty to say nothing
    private void addMeasurements(String indent, List<Measurement> measurements, String absent) {
        Map<String, List<Measurement>> subjects =
                measurements.stream()
                        .collect(
                                Collectors.groupingBy(
                                        Measurement::getSubject,
                                        LinkedHashMap::new,
                                        Collectors.toList()));
        subjects.forEach((subject, own) -> {
            boolean isNew = !absent.isEmpty() && own.stream().noneMatch(Measurement::hasBefore);
            lines.add(
                    indent
                            + subject
                            + ": "
                            + own.stream().map(PastText::describe).collect(Collectors.joining(", "))
                            + (isNew ? " (before: " + absent + ")" : ""));
        });
    }

    private static String describe(Measurement measured) {
        return measured.getName()
                + " "
                + amount(measured.getValue(), measured.getUnit())
                + (measured.hasBefore()
                        ? " (before " + amount(measured.getBefore(), measured.getUnit()) + ")"
                        : "");
    }

    private static String amount(double value, Measurement.Unit unit) {
        return switch (unit) {
            case COUNT, UNRECOGNIZED -> Table.count(Math.round(value));
            case PER_SECOND -> Table.rate(value) + "/s";
            case BYTES_PER_SECOND -> Table.bytes(Math.round(value)) + "/s";
            case MILLISECONDS -> Table.rate(value) + " ms";
            case PERCENT -> Math.round(value) + " %";
        };
    }
}
