package io.lattice.server.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.proto.etcdserverpb.WatchResponse;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EventSpoolTest {
    @TempDir Path folder;

    private EventSpool spool(long bytesMax) {
        return new EventSpool(new ScratchFiles(folder), bytesMax);
    }

    private static WatchResponse response(int number) {
        return WatchResponse.newBuilder()
                .setWatchId(number)
                .setCancelReason("x".repeat(1 << 20))
                .build();
    }

    @Test
    void responsesKeepTheirOrderAcrossFilesThatHaveNoNames() throws Exception {
        try (EventSpool spool = spool(30 << 20)) {
            for (int i = 0; i < 60; i++) {
                spool.add(response(i));
                if (i >= 20) {
                    assertThat(spool.poll(Duration.ZERO)).isEqualTo(response(i - 20));
                }
            }

            assertThat(folder.resolve("adoption.tmp")).isEmptyDirectory();
        }
    }

    @Test
    void theSizeIsBounded() throws Exception {
        try (EventSpool spool = spool(3 << 20)) {
            spool.add(response(1));

            spool.add(response(2));

            assertThatThrownBy(() -> spool.add(response(3)))
                    .hasMessageContaining("the limit is 3145728");
            assertThat(spool.poll(Duration.ZERO)).isEqualTo(response(1));
        }
    }
}
