package io.lattice.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.junit.jupiter.api.Test;

class RatisPropertiesTest {
    @Test
    void noPauseOfTheProcessMakesRatisCloseItsServer() {
        Duration second = Duration.ofSeconds(1);
        RatisSettings settings =
                new RatisSettings(false, "", 2380, List.of(), second, second, 1 << 20, 1, second);

        RaftProperties properties = RatisProperties.of(settings, Path.of("wal"));

        assertThat(RaftServerConfigKeys.closeThreshold(properties).toLong(TimeUnit.DAYS))
                .isGreaterThan(3_650);
    }
}
