package io.lattice.it.disks;

import io.lattice.it.disks.Play.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/// Prints the outcome of each combination and the totals, and keeps both in a file. Thread-safe.
final class Results {
    private static final String ROW = "%-22s %9s %7s %8s %7s %12s %7s";

    private record Case(ScenarioKind kind, Combination fault) {}

    private record Played(Case what, Outcome outcome) {}

    private final Path file;
    private final List<Case> recorded = new ArrayList<>();
    private final List<Played> played = new ArrayList<>();

    Results(Path file) {
        this.file = file;
    }

    /// Notes the combinations of a scenario that the options allow.
    synchronized void recorded(ScenarioKind kind, List<Combination> combinations)
            throws IOException {
        combinations.forEach(fault -> recorded.add(new Case(kind, fault)));
        print("%s has %d combinations".formatted(kind, combinations.size()));
    }

    synchronized void add(ScenarioKind kind, Combination fault, Outcome outcome)
            throws IOException {
        played.add(new Played(new Case(kind, fault), outcome));
        print("%-11s %s %s".formatted(outcome, kind, fault));
    }

    /// Keeps and returns the reason of a failure, with the command that repeats it.
    synchronized String explain(ScenarioKind kind, Combination fault, Throwable failure)
            throws IOException {
        String text =
                "scripts/try-disks --only '%s' --occurrence %d %s%n%s%n"
                        .formatted(fault.name(), fault.occurrence(), kind, failure.getMessage());
        append(file.resolveSibling("failures.txt"), text);
        return text;
    }

    synchronized void summarize() throws IOException {
        printTable("scenario", each -> each.kind().toString());
        printTable("operation", each -> each.fault().operation().toString());
        printTable("failure", each -> each.fault().failure().toString());
        printTable("occurrence", each -> each.fault().occurrence() == 1 ? "first" : "later");
        print("");
        printRow("all", _ -> true);
    }

    private void printTable(String heading, Function<Case, String> row) throws IOException {
        print("");
        print(
                ROW.formatted(
                        heading,
                        "recorded",
                        "played",
                        "went on",
                        "exited",
                        "not reached",
                        "broken"));
        for (String name : recorded.stream().map(row).distinct().sorted().toList()) {
            printRow(name, each -> row.apply(each).equals(name));
        }
    }

    private void printRow(String name, Predicate<Case> belongs) throws IOException {
        List<Outcome> outcomes =
                played.stream()
                        .filter(each -> belongs.test(each.what()))
                        .map(Played::outcome)
                        .toList();
        print(
                ROW.formatted(
                        name,
                        recorded.stream().filter(belongs).count(),
                        outcomes.size(),
                        Collections.frequency(outcomes, Outcome.WENT_ON),
                        Collections.frequency(outcomes, Outcome.EXITED),
                        Collections.frequency(outcomes, Outcome.NOT_REACHED),
                        Collections.frequency(outcomes, Outcome.BROKEN)));
    }

    private void print(String line) throws IOException {
        System.out.println(line);
        append(file, line);
    }

    private static void append(Path file, String text) throws IOException {
        Files.writeString(file, text + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }
}
