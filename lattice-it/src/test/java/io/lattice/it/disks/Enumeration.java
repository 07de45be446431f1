package io.lattice.it.disks;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.cluster.DiskFaults;
import io.lattice.it.cluster.ServerFolder;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.disks.Play.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;

/// Records one scenario, and plays its chosen combinations one by one. One thread at a time may use
/// it.
final class Enumeration implements AutoCloseable {
    /// The plays within which an operation has to occur again.
    private static final int PLAYS_MAX = 3;

    /// What the scenarios of a run share.
    record Run(Path directory, DiskFaults disk, Results results) {
        /// Deletes the files of the previous run, and compiles the fault library.
        static Run begin() {
            Path directory = ServerFolder.of("FileFaultsTest");
            TestCluster.deleteTree(directory);
            System.out.println("file faults: seed " + Selection.SEED);
            return new Run(
                    directory,
                    DiskFaults.create(directory),
                    new Results(directory.resolve("results.txt")));
        }
    }

    private final ScenarioKind kind;
    private final Stage stage;
    private final Results results;
    private final Queue<Combination> pending = new ArrayDeque<>();
    private final List<String> broken = new ArrayList<>();
    private boolean recorded;

    Enumeration(ScenarioKind kind, Run run) {
        this.kind = kind;
        this.stage = new Stage(kind, run.directory(), run.disk());
        this.results = run.results();
    }

    boolean isOver() {
        return recorded && pending.isEmpty();
    }

    /// Records the scenario at the first call, and plays one combination at each later one.
    void advance() throws IOException {
        if (recorded) {
            play(pending.remove());
        } else {
            record();
        }
    }

    private void record() throws IOException {
        recorded = true;
        List<Combination> all = stage.record();
        assertThat(all).as("the operations of " + kind).isNotEmpty();
        if (Selection.ALWAYS.containsKey(kind)) {
            assertThat(all).map(Combination::name).contains(Selection.ALWAYS.get(kind));
        }
        List<Combination> allowed = Selection.allowed(kind, all);
        results.recorded(kind, allowed);
        pending.addAll(Selection.share(kind, allowed));
    }

    private void play(Combination chosen) throws IOException {
        Combination fault = chosen;
        try {
            Outcome outcome = stage.play(fault);
            for (int i = 1; i < PLAYS_MAX && outcome == Outcome.NOT_REACHED; i++) {
                // The recording may have had more of these operations than most plays have.
                fault = fault.at(Math.min(fault.occurrence(), fault.occurrence() / 2 + 1));
                outcome = stage.play(fault);
            }
            if (Selection.isAlwaysPlayed(kind, fault)) {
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

    /// Stops the servers. The next play sets up new ones.
    @Override
    public void close() throws IOException {
        stage.close();
    }
}
