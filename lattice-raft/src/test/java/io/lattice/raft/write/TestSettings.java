package io.lattice.raft.write;

import java.time.Duration;
import java.util.UUID;

/// Limits that a unit test reaches with a handful of commands.
public final class TestSettings {
    public static final UUID GROUP = UUID.nameUUIDFromBytes(new byte[] {1});
    static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
    static final Duration BATCH_WAIT_MAX = Duration.ofMillis(20);
    static final int BATCH_COMMANDS_MAX = 4;
    static final int BATCH_BYTES_MAX = 1_000;
    static final int QUEUE_COMMANDS_MAX = 10;
    static final long QUEUE_BYTES_MAX = 4_000;

    private TestSettings() {}

    static WriteSettings writes(Duration batchWaitMax) {
        return new WriteSettings(
                REQUEST_TIMEOUT,
                BATCH_COMMANDS_MAX,
                BATCH_BYTES_MAX,
                batchWaitMax,
                QUEUE_COMMANDS_MAX,
                QUEUE_BYTES_MAX);
    }
}
