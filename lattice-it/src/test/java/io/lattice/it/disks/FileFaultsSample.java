package io.lattice.it.disks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Plays the combinations of [FileFaultsTest] in the seed's order until a time limit. The scenarios
/// take turns of equally many plays, and several lanes play at once.
///
/// Only `scripts/try-disks --minutes` runs this class, whose name Surefire does not look for.
@Tag("faults")
class FileFaultsSample {
    private static final int MINUTES = Integer.getInteger("lattice.disks.minutes", 1);
    private static final int LANES = Integer.getInteger("lattice.disks.lanes", 1);

    /// Each turn sets up new servers, so a longer run has longer turns.
    private static final int PLAYS_PER_TURN = Math.clamp(MINUTES / 6, 5, 20);

    private final Queue<Enumeration> waiting = new ArrayDeque<>();
    private final long deadlineNanos = System.nanoTime() + Duration.ofMinutes(MINUTES).toNanos();

    @Test
    void aNodeGoesOnOrExitsAndLosesNothing()
            throws IOException, InterruptedException, ExecutionException {
        Enumeration.Run run = Enumeration.Run.begin();
        List<Enumeration> all =
                FaultSelection.scenarios().stream()
                        .map(kind -> new Enumeration(kind, run))
                        .toList();
        waiting.addAll(all);

        List<Future<Void>> lanes;
        try (ExecutorService threads = Executors.newFixedThreadPool(LANES)) {
            lanes =
                    IntStream.range(0, LANES)
                            .mapToObj(_ -> threads.submit(this::playTurns))
                            .toList();
        }
        run.results().summarize();

        for (Future<Void> lane : lanes) {
            lane.get();
        }
        assertThat(all).flatMap(Enumeration::broken).as("broken promises").isEmpty();
    }

    private Void playTurns() throws IOException {
        for (Enumeration next = nextTurn(); next != null && hasTime(); next = nextTurn()) {
            try (Stage stage = next.newStage()) {
                for (int i = 0; i < PLAYS_PER_TURN && hasTime() && !next.isOver(); i++) {
                    next.playNext(stage);
                }
            }
        }
        return null;
    }

    /// Returns the unfinished scenario that has waited longest, which another lane may be playing too.
    private synchronized @Nullable Enumeration nextTurn() {
        waiting.removeIf(Enumeration::isOver);
        Enumeration next = waiting.poll();
        if (next != null) {
            waiting.add(next);
        }
        return next;
    }

    private boolean hasTime() {
        return System.nanoTime() - deadlineNanos < 0;
    }
}
