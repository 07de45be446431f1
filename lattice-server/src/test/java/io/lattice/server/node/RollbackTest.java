package io.lattice.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RollbackTest {
    private final List<String> closed = new ArrayList<>();

    @Test
    void closesInReverseEvenIfAPartFails() {
        try (Rollback rollback = new Rollback()) {
            rollback.undoBy(() -> closed.add("first"));
            rollback.undoBy(() -> {
                throw new IllegalStateException("the second part is stuck");
            });
            rollback.undoBy(() -> closed.add("third"));
        }

        assertThat(closed).containsExactly("third", "first");
    }

    @Test
    void holdsAnInterruptBackUntilAllPartsAreClosed() {
        try (Rollback rollback = new Rollback()) {
            rollback.undoBy(() -> closed.add(Thread.interrupted() ? "interrupted" : "undisturbed"));
            Thread.currentThread().interrupt();
        }

        assertThat(Thread.interrupted()).isTrue();
        assertThat(closed).containsExactly("undisturbed");
    }
}
