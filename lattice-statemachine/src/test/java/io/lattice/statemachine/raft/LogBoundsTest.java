package io.lattice.statemachine.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Which segments of a log can go: here each takes 50 MiB, without taking them from the disk.
class LogBoundsTest {
    private static final long MIB = 1 << 20;

    @TempDir Path segments;

    @BeforeEach
    void makeSegments() throws IOException {
        make("log_0-99");
        make("log_100-199");
        make("log_200-299");
        make("log_300-399");
        make("log_inprogress_400");
        make("raft-meta");
    }

    private void make(String name) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(segments.resolve(name).toFile(), "rw")) {
            file.setLength(50 * MIB);
        }
    }

    private long expendable(long retainedEntries, long stateBytes) throws IOException {
        return new LogBounds(1, retainedEntries, () -> 1)
                .expendable(segments, 420, stateBytes, FollowerHold.NONE);
    }

    @Test
    void whatAFollowerHoldsIsKept() throws IOException {
        LogBounds bounds = new LogBounds(1, 0, () -> 1);

        assertThat(bounds.expendable(segments, 420, 0, 400)).isEqualTo(399);
        assertThat(bounds.expendable(segments, 420, 0, 399)).isEqualTo(299);
        assertThat(bounds.expendable(segments, 420, 0, 100)).isEqualTo(99);
        assertThat(bounds.expendable(segments, 420, 0, 99)).isEqualTo(-1);
    }

    @Test
    void aHoldOfTooManyBytesKeepsNothing() throws IOException {
        try (RandomAccessFile file =
                new RandomAccessFile(segments.resolve("log_100-199").toFile(), "rw")) {
            file.setLength(LogBounds.HELD_BYTES_MIN);
        }

        assertThat(new LogBounds(1, 0, () -> 1).expendable(segments, 420, 0, 200)).isEqualTo(199);
        assertThat(new LogBounds(1, 0, () -> 1).expendable(segments, 420, 0, 199)).isEqualTo(399);
    }

    @Test
    void aHoldWhoseIndexWouldFillItsShareOfTheHeapKeepsNothing() throws IOException {
        int leaderships =
                (int) (Runtime.getRuntime().maxMemory() * LogBounds.HELD_BYTES_PER_HEAP_BYTE / MIB);

        assertThat(new LogBounds(1, 0, () -> 1).expendable(segments, 420, 0, 200)).isEqualTo(199);
        assertThat(new LogBounds(1, 0, () -> leaderships).expendable(segments, 420, 0, 200))
                .isEqualTo(399);
    }

    @Test
    void theLogTakesNoMoreThanTheState() throws IOException {
        assertThat(expendable(1_000, 220 * MIB)).isEqualTo(99);
        assertThat(expendable(1_000, 180 * MIB)).isEqualTo(199);
        assertThat(expendable(1_000, 1_000 * MIB)).isEqualTo(-1);
    }

    @Test
    void aSmallStateHasALogNevertheless() throws IOException {
        assertThat(expendable(1_000, 0)).isEqualTo(299);
    }

    @Test
    void noMoreEntriesAreKeptThanWanted() throws IOException {
        assertThat(expendable(200, 1_000 * MIB)).isEqualTo(199);
        assertThat(expendable(0, 1_000 * MIB)).isEqualTo(399);
    }
}
