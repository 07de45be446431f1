package io.lattice.raft.internals;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class RatisFieldTest {
    private static final class Library {
        private final AtomicLong count = new AtomicLong(7);
        private final AtomicReference<String> name = new AtomicReference<>();
    }

    @Test
    void ratisHasEveryMemberThatLatticeUses() {
        assertThatCode(RatisInternals::resolve).doesNotThrowAnyException();
    }

    @Test
    void aFieldOfTheExpectedTypeIsRead() {
        var count = RatisField.of(Library.class, "count", AtomicLong.class);

        assertThat(count.get(new Library())).hasValue(7);
    }

    @Test
    void aFinalFieldIsNotOverwritten() {
        var count = RatisField.of(Library.class, "count", AtomicLong.class);

        assertThatThrownBy(() -> count.set(new Library(), new AtomicLong()))
                .hasMessageContaining("Library.count is final");
    }

    @Test
    void aMissingFieldIsNamed() {
        assertThatThrownBy(() -> RatisField.of(Library.class, "size", AtomicLong.class))
                .hasMessageContaining("has no field")
                .hasMessageEndingWith("Library.size");
    }

    @Test
    void aChangedTypeIsRefused() {
        assertThatThrownBy(() -> RatisField.of(Library.class, "count", AtomicInteger.class))
                .hasMessageContainingAll("Library.count", "AtomicLong", "AtomicInteger");
        assertThatThrownBy(() ->
                        RatisField.of(Library.class, "name", AtomicReference.class, Long.class))
                .hasMessageContainingAll("Library.name", "String", "Long");
    }
}
