package io.lattice.it.disks;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import io.lattice.it.Http;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.DiskFaults;
import io.lattice.it.cluster.DiskFaults.Mode;
import io.lattice.it.cluster.DiskFaults.Operation;
import io.lattice.it.cluster.NodeSpec;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// Plays a scenario once, and checks what a node promises about its disk.
final class Play {
    /// The statuses of a failed start, of an unreadable configuration, and of a lost disk.
    private static final List<Integer> EXIT_STATUSES = List.of(1, 2, 70);

    private static final String DAMAGED = "is damaged";
    private static final String DAMAGED_AGAIN = "does not repair itself again";

    /// What a node says if Ratis has dropped the system's reason for a failed `stat`.
    private static final String FAILED_CHECK = "a disk error while checking whether a file exists";

    /// The status of a process that SIGABRT has ended.
    private static final int ABORTED = 134;

    /// Words that would send an operator the wrong way, as no file is taken or misplaced.
    private static final String[] WRONG_DIAGNOSES = {"another process", "NullPointerException"};

    /// Words that would make an operator give up intact data, unless a sector is bad.
    private static final String[] DIAGNOSES_OF_DAMAGE = {"move this node's", DAMAGED, " aside"};

    /// The steps that the scenario takes during a lasting fault, before the disk is healed.
    private static final int STEPS_WHILE_FAULTY = 3;

    /// How long a call hangs at least. That is longer than an election timeout.
    private static final Duration HANG = Duration.ofSeconds(2);

    /// Shorter than the minute after which a node exits because of a hang, which would hide its silence.
    private static final Duration VERSION_LIMIT = Duration.ofSeconds(20);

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

    /// Plays on a healthy disk, and returns the last occurrence of each recorded combination.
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
        Failure failure = fault.failure();
        scenario.prepare();
        disk.inject(
                node,
                failure.mode(),
                fault.operation(),
                fault.occurrence(),
                fault.pattern(node.directory()));
        scenario.begin();
        victim.awaitOrEnd("the scenario meets the fault", () -> hasFailed() || isOver());
        if (hasFailed()) {
            endure(failure);
        }
        disk.heal(node);
        if (failure == Failure.KILL && hasFailed()) {
            restart();
            return Outcome.EXITED;
        }
        victim.awaitOrEnd(
                "the node goes on or exits",
                () -> (staysDamaged(failure) || isOver()) && servesAllWrites(failure));
        Outcome outcome = hasFailed() ? Outcome.WENT_ON : Outcome.NOT_REACHED;
        if (victim.hasEnded()) {
            assertClearExit(fault);
            outcome = Outcome.EXITED;
        }
        restart();
        return outcome;
    }

    /// Goes on with the scenario for as long as the fault lasts.
    private void endure(Failure failure) {
        switch (failure) {
            case EIO, SHORT -> {}
            case ENOSPC -> takeSteps();
            case BAD_SECTOR -> endureBadSector();
            case HANG -> endureHang();
            case KILL -> victim.kill();
        }
    }

    private void takeSteps() {
        int[] steps = {0};
        victim.awaitOrEnd(
                "the scenario has run on the faulty disk",
                () -> steps[0]++ >= STEPS_WHILE_FAULTY || isOver());
    }

    private void endureBadSector() {
        if (scenario.endsDespiteBadSector()) {
            victim.awaitOrEnd(
                    "the node goes on or exits, while the sector stays bad",
                    () -> staysDamaged(Failure.BAD_SECTOR) || isOver());
        } else {
            takeSteps();
        }
    }

    private void endureHang() {
        long releaseNanos = System.nanoTime() + HANG.toNanos();
        boolean[] over = {false};
        victim.awaitOrEnd(
                "the call has hung for long enough",
                () -> {
                    if (System.nanoTime() - releaseNanos >= 0) {
                        return true;
                    }
                    over[0] = over[0] || isOver();
                    return false;
                });
        if (victim.hasServed()) {
            // Each connection gets the next of the node's network threads.
            for (int i = 0; i < Runtime.getRuntime().availableProcessors(); i++) {
                Await.until(
                        "the node answers /version while the call hangs",
                        VERSION_LIMIT,
                        () -> victim.hasEnded() || answersVersion(),
                        victim::logTail);
            }
        }
    }

    private boolean answersVersion() {
        return Http.get(node.clientUrl(false) + "/version").statusCode() == 200;
    }

    private boolean hasFailed() {
        return !disk.journal(node).isEmpty();
    }

    private boolean isOver() throws IOException {
        return scenario.advance() && scenario.writes.put(scenario.writer());
    }

    /// A member takes no writes until its next start if it has no peer to repair it, or if a sector
    /// is bad right after the scenario's own repair.
    private boolean staysDamaged(Failure failure) {
        if (failure != Failure.BAD_SECTOR) {
            return false;
        }
        return scenario.cluster.size() == 1
                ? victim.countInLog(DAMAGED) > 0
                : scenario.damagesAFile() && victim.countInLog(DAMAGED_AGAIN) > 0;
    }

    /// The restart could hide a loss, so the writes are also read before it. Only a member that
    /// stays damaged may refuse that.
    private boolean servesAllWrites(Failure failure) {
        try {
            scenario.writes.assertAllAreIn(victim.client());
        } catch (StatusRuntimeException e) {
            if (!staysDamaged(failure) || !e.getMessage().contains(DAMAGED)) {
                throw e;
            }
        }
        return true;
    }

    /// The last message must give the system's reason, and must say which disk has failed.
    private void assertClearExit(Combination fault) {
        Failure failure = fault.failure();
        assertThat(hasFailed() && failure != Failure.SHORT)
                .as("the disk has failed before this exit:%n%s", victim.logTail())
                .isTrue();
        assertThat(victim.process().awaitExit(Victim.LIMIT))
                .as("the status of this exit:%n%s", victim.logTail())
                .matches(status -> EXIT_STATUSES.contains(status) || isAbortedWhileEnding(status));
        var lastError = assertThat(lastError()).as("the last error");
        if (fault.operation() == Operation.STAT) {
            lastError.containsAnyOf(failure.error(), FAILED_CHECK);
        } else if (failure.error() != null) {
            lastError.contains(failure.error());
        }
        lastError.contains(node.directory().toString()).doesNotContain(WRONG_DIAGNOSES);
        if (failure != Failure.BAD_SECTOR && !scenario.damagesAFile()) {
            lastError.doesNotContain(DIAGNOSES_OF_DAMAGE);
        }
    }

    /// A node that halts runs RocksDB's static destructors, and RocksDB aborts if another thread is using
    /// its locks just then.
    private boolean isAbortedWhileEnding(int status) {
        return status == ABORTED
                && lastError().startsWith("ending the process")
                && lastError().contains("pthread lock: Invalid argument");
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
