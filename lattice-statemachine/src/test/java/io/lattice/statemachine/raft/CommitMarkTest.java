package io.lattice.statemachine.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Longs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CommitMarkTest {
    @TempDir Path folder;
    private Path file;

    @BeforeEach
    void name() {
        file = folder.resolve("committed");
    }

    private CommitMark open(long lastIndex) throws IOException {
        return Objects.requireNonNull(CommitMark.open(file, lastIndex));
    }

    @Test
    void theNextProcessFindsWhatWasNotedLast() throws IOException {
        try (CommitMark first = open(-1)) {
            assertThat(first.found()).isEqualTo(-1);
            first.advance(0);
            first.advance(41);

            // As after a kill: the first one is still open.
            try (CommitMark next = open(50)) {
                assertThat(next.found()).isEqualTo(41);
            }
        }
    }

    @Test
    void aReplayTakesNothingBack() throws IOException {
        try (CommitMark first = open(-1)) {
            first.advance(41);
        }
        try (CommitMark replaying = open(50)) {
            replaying.advance(7);
        }

        try (CommitMark next = open(50)) {
            assertThat(next.found()).isEqualTo(41);
        }
    }

    @Test
    void theMarkOfALongerLogCountsForNothing() throws IOException {
        try (CommitMark first = open(-1)) {
            first.advance(41);
        }

        try (CommitMark other = open(40)) {
            assertThat(other.found()).isEqualTo(-1);
            other.advance(3);
        }
        try (CommitMark next = open(40)) {
            assertThat(next.found()).isEqualTo(3);
        }
    }

    /// What is there then may never be committed.
    @Test
    void itCountsForNothingEitherWhenTheLogIsAsLongAgain() throws IOException {
        try (CommitMark first = open(-1)) {
            first.advance(41);
        }
        open(40).close();

        try (CommitMark next = open(41)) {
            assertThat(next.found()).isEqualTo(-1);
        }
    }

    @Test
    void aFlippedBitNeverCommitsAnEntry() throws Exception {
        try (CommitMark first = open(-1)) {
            first.advance(41);
        }
        byte[] whole = Files.readAllBytes(file);

        for (int bit = 0; bit < whole.length * Byte.SIZE; bit++) {
            byte[] flipped = whole.clone();
            flipped[bit / Byte.SIZE] ^= (byte) (1 << bit % Byte.SIZE);
            Files.write(file, flipped);
            try (CommitMark next = open(Long.MAX_VALUE)) {
                assertThat(next.found()).as("bit %d", bit).isBetween(-1L, 41L);
            }
        }
    }

    @Test
    void theOnlyValueOfAnEarlierVersionCountsAndStaysInItsPlace() throws IOException {
        Files.write(file, Longs.toByteArray(42));

        try (CommitMark mark = open(50)) {
            assertThat(mark.found()).isEqualTo(41);
            mark.advance(45);
        }

        assertThat(Longs.fromByteArray(Files.readAllBytes(file))).isEqualTo(46);
    }
}
