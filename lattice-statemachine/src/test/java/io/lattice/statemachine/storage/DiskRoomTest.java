package io.lattice.statemachine.storage;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskRoomTest {
    @TempDir Path folder;

    @Test
    void twoJobsDoNotCountOnTheSameFreeSpace() throws IOException {
        long most = DiskRoom.available(folder) / 3 * 2;

        try (DiskRoom _ = DiskRoom.reserve(folder, most, "the first job")) {
            assertThatThrownBy(() -> DiskRoom.reserve(folder, most, "the second job"))
                    .isInstanceOf(NoRoomException.class)
                    .hasMessageContainingAll("the second job needs", "other work in progress");
        }

        DiskRoom.reserve(folder, most, "the second job").close();
    }
}
