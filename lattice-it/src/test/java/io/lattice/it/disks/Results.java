package io.lattice.it.disks;

import io.lattice.it.disks.Play.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/// Prints the outcome of each combination and the totals, and keeps both in a file. Thread-safe.
final class Results {
    private static final String ROW = "%-20s %9s %8s %7s %12s %7s";

    private final Path file;
    private final Map<ScenarioKind, Integer> recorded = new EnumMap<>(ScenarioKind.class);
    private final Map<ScenarioKind, List<Outcome>> outcomes = new EnumMap<>(ScenarioKind.class);

    Results(Path file) {
        this.file = file;
    }

    synchronized void recorded(ScenarioKind kind, int combinations) throws IOException {
        recorded.put(kind, combinations);
        outcomes.put(kind, new ArrayList<>());
        print("%s has %d combinations".formatted(kind, combinations));
    }

    synchronized void add(ScenarioKind kind, Combination fault, Outcome outcome)
            throws IOException {
        outcomes.get(kind).add(outcome);
        print("%-11s %s %s".formatted(outcome, kind, fault));
    }

    /// Keeps and returns the reason of a failure, with the command that repeats it.
    synchronized String explain(ScenarioKind kind, Combination fault, Throwable failure)
            throws IOException {
        String text =
                "scripts/try-disks --only '%s' %s%n%s%n"
                        .formatted(fault, kind, failure.getMessage());
        append(file.resolveSibling("failures.txt"), text);
        return text;
    }

    synchronized void summarize() throws IOException {
        print(ROW.formatted("scenario", "recorded", "went on", "exited", "not reached", "broken"));
        for (ScenarioKind kind : recorded.keySet()) {
            printRow(kind.toString(), recorded.get(kind), outcomes.get(kind));
        }
        printRow(
                "all",
                recorded.values().stream().mapToInt(Integer::intValue).sum(),
                outcomes.values().stream().flatMap(List::stream).toList());
    }

    private void printRow(String name, int combinations, List<Outcome> played) throws IOException {
        print(
                ROW.formatted(
                        name,
                        combinations,
                        Collections.frequency(played, Outcome.WENT_ON),
                        Collections.frequency(played, Outcome.EXITED),
                        Collections.frequency(played, Outcome.NOT_REACHED),
                        Collections.frequency(played, Outcome.BROKEN)));
    }

    private void print(String line) throws IOException {
        System.out.println(line);
        append(file, line);
    }

    private static void append(Path file, String text) throws IOException {
        Files.writeString(file, text + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }
}
