package io.lattice.it.disks;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.cluster.DiskFaults;
import io.lattice.it.cluster.ServerFolder;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.disks.Play.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/// Records one scenario, and plays its chosen combinations one by one. Thread-safe, if each thread
/// uses a stage of its own.
final class Enumeration {
    /// The plays within which an operation has to occur again.
    private static final int PLAYS_MAX = 3;

    /// What the scenarios of a run share.
    record Run(Path directory, DiskFaults disk, Results results) {
        /// Deletes the files of the previous run, and compiles the fault library.
        static Run begin() {
            Path directory = ServerFolder.of("FileFaultsTest");
            TestCluster.deleteTree(directory);
            System.out.println("file faults: seed " + FaultSelection.SEED);
            return new Run(
                    directory,
                    DiskFaults.create(directory),
                    new Results(directory.resolve("results.txt")));
        }
    }

    private final ScenarioKind kind;
    private final Run run;
    private final Results results;
    private final Queue<Combination> pending = new ConcurrentLinkedQueue<>();
    private final Queue<String> broken = new ConcurrentLinkedQueue<>();
    private final AtomicInteger setUps = new AtomicInteger();
    private volatile boolean recorded;

    Enumeration(ScenarioKind kind, Run run) {
        this.kind = kind;
        this.run = run;
        this.results = run.results();
    }

    Stage newStage() {
        return new Stage(kind, this::newSite);
    }

    private Scenario.Site newSite() {
        String name = "%s-%d".formatted(kind, setUps.incrementAndGet());
        return new Scenario.Site(run.directory().resolve(name), run.disk());
    }

    /// Returns whether every chosen combination has been played or is being played.
    boolean isOver() {
        return recorded && pending.isEmpty();
    }

    /// Plays the next combination, if there is one. The first call records the scenario before that.
    void playNext(Stage stage) throws IOException {
        recordOnce(stage);
        Combination next = pending.poll();
        if (next != null) {
            play(stage, next);
        }
    }

    private synchronized void recordOnce(Stage stage) throws IOException {
        if (!recorded) {
            try {
                record(stage);
            } finally {
                recorded = true;
            }
        }
    }

    private void record(Stage stage) throws IOException {
        List<Combination> all = stage.record();
        assertThat(all).as("the operations of " + kind).isNotEmpty();
        assertThat(all.stream().flatMap(last -> FaultSelection.alwaysPlayed(kind, last)))
                .map(Combination::toString)
                .containsExactlyInAnyOrderElementsOf(FaultSelection.ALWAYS.get(kind));
        List<Combination> allowed = FaultSelection.allowed(kind, all);
        results.recorded(kind, allowed);
        pending.addAll(FaultSelection.share(kind, allowed));
    }

    private void play(Stage stage, Combination chosen) throws IOException {
        Combination fault = chosen;
        try {
            Outcome outcome = stage.play(fault);
            for (int i = 1; i < PLAYS_MAX && outcome == Outcome.NOT_REACHED; i++) {
                // The recording may have had more of these operations than most plays have.
                fault = fault.at(Math.min(fault.occurrence(), fault.occurrence() / 2 + 1));
                outcome = stage.play(fault);
            }
            if (FaultSelection.isAlwaysPlayed(kind, fault)) {
                assertThat(outcome).isNotEqualTo(Outcome.NOT_REACHED);
            }
            results.add(kind, fault, outcome);
        } catch (AssertionError | RuntimeException e) {
            results.add(kind, fault, Outcome.BROKEN);
            broken.add(results.explain(kind, fault, e));
        }
    }

    /// Returns the explanation of each promise that was broken so far.
    List<String> broken() {
        return List.copyOf(broken);
    }
}
