package io.lattice.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnsyncedMarkTest {
    @TempDir Path log;

    private boolean isLacking(String boot) throws IOException {
        return UnsyncedMark.open(log, boot).isLacking();
    }

    @Test
    void onlyAnotherBootMakesALogDoubtful() throws IOException {
        UnsyncedMark.open(log, "boot 1").note();
        assertThat(isLacking("boot 1")).as("killed").isFalse();
        assertThat(isLacking("boot 2")).as("killed, and nothing confirmed since").isFalse();

        UnsyncedMark.open(log, "boot 2").note();
        assertThat(isLacking("boot 3")).as("power lost").isTrue();
    }

    @Test
    void aDoubtfulLogStaysOneUntilItHasRecovered() throws IOException {
        UnsyncedMark.open(log, "boot 1").note();
        UnsyncedMark doubtful = UnsyncedMark.open(log, "boot 2");
        doubtful.note();
        doubtful.clear();
        assertThat(isLacking("boot 2")).isTrue();

        doubtful.note();
        doubtful.recovered();

        assertThat(doubtful.isLacking()).isFalse();
        assertThat(isLacking("boot 3")).as("it went on unsynced").isTrue();
    }

    @Test
    void anOrderlyStopLeavesNoDoubtUnlessASyncFailed() throws IOException {
        UnsyncedMark whole = UnsyncedMark.open(log, "boot 1");
        whole.note();
        whole.clear();
        assertThat(isLacking("boot 2")).isFalse();

        UnsyncedMark broken = UnsyncedMark.open(log, "boot 2");
        broken.note();
        broken.spoil();
        broken.clear();

        assertThat(isLacking("boot 2")).isTrue();
    }
}
