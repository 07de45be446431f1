package io.lattice.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.io.TempDir;

/// Loads configurations from a file of its own.
abstract class ConfigFixture {
    /// The least that a node needs, with the sections that tests add keys to left open.
    static final String MINIMAL =
            """
            paths = {data_dir = "data", wal_dir = "wal"}
            listeners.grpc.insecure = true
            cluster.node_id = "n1"
            """;

    @TempDir Path directory;

    LatticeConfig load(String toml) throws ConfigException, IOException {
        return ConfigLoader.load(write(toml), Map.of(), Map.of());
    }

    Path write(String toml) throws IOException {
        return Files.writeString(directory.resolve("lattice.toml"), toml);
    }

    static ConfigException failure(ThrowingCallable call) {
        ConfigException e = catchThrowableOfType(ConfigException.class, call);
        assertThat(e).isNotNull();
        return e;
    }
}
