package io.lattice.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RatisPropertiesTest {
    private static RaftProperties properties(Path walDirectory) {
        Duration second = Duration.ofSeconds(1);
        return RatisProperties.of(
                new RatisSettings(false, "", 2380, List.of(), second, second, 1 << 20, 1, second),
                walDirectory);
    }

    @Test
    void noPauseOfTheProcessMakesRatisCloseItsServer() {
        RaftProperties properties = properties(Path.of("wal"));

        assertThat(RaftServerConfigKeys.closeThreshold(properties).toLong(TimeUnit.DAYS))
                .isGreaterThan(3_650);
    }

    @Test
    void aLogDirectoryThatCannotBeListedDoesNotLookEmpty(@TempDir Path root) throws IOException {
        Path loop = root.resolve("wal");
        File directory = RaftServerConfigKeys.storageDir(properties(loop)).getFirst();

        Files.createSymbolicLink(loop, loop);

        assertThatThrownBy(directory::listFiles).hasMessageContaining(loop.toString());
    }
}
