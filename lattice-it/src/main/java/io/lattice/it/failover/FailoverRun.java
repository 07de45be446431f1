package io.lattice.it.failover;

import io.lattice.it.cluster.TestCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/// Runs the rounds of a failover test. Each round injects a fault into the cluster under load, and
/// then checks each tenant's data against the writes of all rounds. Only one thread may use this
/// class.
final class FailoverRun {
    private final TestCluster cluster;
    private final List<Books> books;
    private final Random random;
    private final Consumer<String> progress;
    private final AtomicLong nextNumber = new AtomicLong();

    /// The violations found by the current call of `run`.
    private List<Violation> violations = new ArrayList<>();

    private long longestGapNanos;

    /// Whether a round was aborted. Its writes were not recorded, so no later round can be checked.
    private boolean brokenOff;

    /// Creates a run.
    ///
    /// @param cluster a ready cluster that holds no data other than this run's writes
    /// @param tenants the tenants, each with its own clients and checked separately
    /// @param progress receives one line for each round
    FailoverRun(
            TestCluster cluster,
            List<ClusterTenant> tenants,
            long seed,
            Consumer<String> progress) {
        this.cluster = cluster;
        this.random = new Random(seed);
        this.progress = progress;
        this.books = tenants.stream().map(tenant -> new Books(cluster, tenant)).toList();
    }

    /// The totals and consistency violations of a series of rounds.
    record Result(int rounds, long acknowledged, long longestGapMs, List<Violation> violations) {
        Result {
            violations = List.copyOf(violations);
        }

        private long count(Violation.Kind... kinds) {
            List<Violation.Kind> wanted = List.of(kinds);
            return violations.stream()
                    .filter(violation -> wanted.contains(violation.kind()))
                    .count();
        }

        long stale() {
            return count(Violation.Kind.STALE);
        }

        long lost() {
            return count(Violation.Kind.LOST);
        }

        long doubled() {
            return count(Violation.Kind.DOUBLED);
        }

        /// Returns the number of violations other than stale reads, lost writes and duplicated
        /// writes.
        long others() {
            return violations.size() - stale() - lost() - doubled();
        }

        /// Returns the last output line of a run.
        String summary() {
            return "rounds %d acknowledged %d lost %d doubled %d longest-gap-ms %d"
                    .formatted(rounds, acknowledged, lost(), doubled(), longestGapMs);
        }
    }

    /// Returns whether a round was aborted, in which case no later round can be checked.
    boolean isBrokenOff() {
        return brokenOff;
    }

    /// Runs `count` rounds of a fault, stopping early at the first round with a violation.
    Result run(Fault fault, int count) {
        violations = new ArrayList<>();
        longestGapNanos = 0;
        long before = acknowledged();
        int rounds = 0;
        while (rounds < count && violations.isEmpty()) {
            rounds++;
            String seen = round(fault);
            progress.accept("round %d/%d: %s".formatted(rounds, count, seen));
        }
        return new Result(
                rounds,
                acknowledged() - before,
                TimeUnit.NANOSECONDS.toMillis(longestGapNanos),
                violations);
    }

    private long acknowledged() {
        return books.stream().mapToLong(Books::acknowledged).sum();
    }

    /// Runs one round.
    ///
    /// @return a description of the fault and the clients' results
    private String round(Fault fault) {
        if (brokenOff) {
            throw new IllegalStateException("an earlier round on this cluster broke off");
        }
        brokenOff = true;
        List<Workload> workloads = new ArrayList<>();
        List<History> histories = new ArrayList<>();
        String what;
        try {
            for (Books of : books) {
                History history = new History();
                histories.add(history);
                workloads.add(
                        Workload.start(of.tenant().targets(), history, nextNumber, books.size()));
            }
            Fault.Round round = new Fault.Round(cluster, workloads, random);
            round.awaitWritesOn(round.all());
            what = fault.run(round);
            round.awaitWritesOn(round.all());
            workloads.forEach(Workload::stop);
        } finally {
            workloads.forEach(Workload::close);
        }
        cluster.awaitReady();
        for (int i = 0; i < books.size(); i++) {
            judge(books.get(i), histories.get(i));
        }
        brokenOff = false;
        return what + "; " + figures(histories);
    }

    private void judge(Books of, History history) {
        for (Violation violation : of.judge(history)) {
            violations.add(books.size() == 1 ? violation : violation.of(of.tenant()));
        }
        longestGapNanos = Math.max(longestGapNanos, history.longestGapNanos());
    }

    private static String figures(List<History> histories) {
        return "acknowledged %d, ambiguous %d, failed %d; reads %d (%d unanswered); gap %d ms"
                .formatted(
                        sum(histories, History::acknowledged),
                        sum(histories, history -> history.count(Write.Outcome.AMBIGUOUS)),
                        sum(histories, history -> history.count(Write.Outcome.FAILED)),
                        sum(histories, history -> history.reads().size()),
                        sum(histories, History::failedReads),
                        TimeUnit.NANOSECONDS.toMillis(
                                histories.stream()
                                        .mapToLong(History::longestGapNanos)
                                        .max()
                                        .orElse(0)));
    }

    private static long sum(List<History> histories, ToLongFunction<History> figure) {
        return histories.stream().mapToLong(figure).sum();
    }
}
