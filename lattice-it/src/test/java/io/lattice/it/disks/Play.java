package io.lattice.it.disks;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.cluster.DiskFaults;
import io.lattice.it.cluster.DiskFaults.Mode;
import io.lattice.it.cluster.DiskFaults.Operation;
import io.lattice.it.cluster.NodeSpec;
import java.io.IOException;
import java.util.List;

/// Plays a scenario once, and checks what a node promises about its disk.
final class Play {
    /// The statuses of a failed start, of an unreadable configuration, and of a lost disk.
    private static final List<Integer> EXIT_STATUSES = List.of(1, 2, 70);

    /// Words that would send an operator the wrong way, as no file is damaged or taken.
    private static final String[] WRONG_DIAGNOSES = {
        "empty this node's", "is damaged", "another process", "NullPointerException"
    };

    /// The steps that the scenario takes on a full disk, before there is space again.
    private static final int STEPS_WHILE_FULL = 3;

    /// What a node did about a fault.
    enum Outcome {
        WENT_ON,
        EXITED,
        /// The operation did not occur again, because it depends on timing.
        NOT_REACHED,
        /// The node broke a promise.
        BROKEN
    }

    private final Scenario scenario;
    private final Victim victim;
    private final NodeSpec node;
    private final DiskFaults disk;

    Play(Scenario scenario) {
        this.scenario = scenario;
        this.victim = scenario.victim;
        this.node = victim.node();
        this.disk = victim.disk();
    }

    /// Plays on a healthy disk, and returns the combinations that the recording has.
    List<Combination> record() throws IOException {
        scenario.prepare();
        disk.inject(node, Mode.RECORD, Operation.ANY, scenario.files());
        scenario.begin();
        victim.await("the scenario is over", this::isOver);
        disk.heal(node);
        List<Combination> found = Combination.of(disk.journal(node), node.directory());
        restart();
        return found;
    }

    /// Plays with one fault.
    ///
    /// @throws AssertionError if the node breaks a promise
    Outcome with(Combination fault) throws IOException {
        scenario.prepare();
        disk.inject(node, fault.mode(), fault.operation(), fault.pattern(node.directory()));
        scenario.begin();
        victim.awaitOrEnd("the scenario meets the fault", () -> hasFailed() || isOver());
        if (fault.mode() == Mode.FILL && hasFailed()) {
            int[] steps = {0};
            victim.awaitOrEnd(
                    "the scenario has run on the full disk",
                    () -> steps[0]++ >= STEPS_WHILE_FULL || isOver());
        }
        disk.heal(node);
        victim.awaitOrEnd("the node goes on or exits", this::isOver);
        Outcome outcome = hasFailed() ? Outcome.WENT_ON : Outcome.NOT_REACHED;
        if (victim.hasEnded()) {
            assertClearExit(fault);
            outcome = Outcome.EXITED;
        }
        restart();
        return outcome;
    }

    private boolean hasFailed() {
        return !disk.journal(node).isEmpty();
    }

    private boolean isOver() throws IOException {
        return scenario.advance() && scenario.writes.put(scenario.writer());
    }

    /// The last message must give the system's reason, and must say which disk has failed.
    private void assertClearExit(Combination fault) {
        assertThat(hasFailed() && fault.error() != null)
                .as("the disk has reported an error before this exit:%n%s", victim.logTail())
                .isTrue();
        assertThat(victim.process().awaitExit(Victim.LIMIT))
                .as("the status of this exit:%n%s", victim.logTail())
                .isIn(EXIT_STATUSES);
        assertThat(lastError())
                .as("the last error")
                .contains(fault.error())
                .contains(node.directory().toString())
                .doesNotContain(WRONG_DIAGNOSES);
    }

    /// Returns the output from the message that explains the exit, or its end if there is none.
    private String lastError() {
        String log = victim.process().logText();
        int begin =
                List.of("ending the process", "can't start", "\nlattice: ").stream()
                        .mapToInt(log::lastIndexOf)
                        .max()
                        .orElseThrow();
        return begin < 0 ? victim.logTail() : log.substring(begin);
    }

    private void restart() throws IOException {
        victim.kill();
        scenario.afterKill();
        scenario.restart();
        scenario.writes.assertAllAreIn(victim.client());
        victim.await("it takes a write", () -> scenario.writes.put(victim.client()));
        scenario.afterRestart();
    }
}
