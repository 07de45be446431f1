package io.lattice.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.io.TempDir;

/// Any configuration is taken, or refused with what is wrong. Behind a zero byte stand variables, behind another one options, as
/// `NAME=value` in lines.
class ConfigFuzzTest {
    @TempDir static Path directory;

    @FuzzTest
    void anyConfiguration(byte[] data) {
        String[] parts = new String(data, StandardCharsets.UTF_8).split("\0", 3);
        if (parts[0].contains("/dev/") || parts[0].contains("/proc/")) {
            // As a certificate these might never end.
            return;
        }
        try {
            LatticeConfig config =
                    ConfigLoader.load(
                            parts[0],
                            "lattice.toml",
                            directory,
                            parts.length > 1 ? settings(parts[1]) : Map.of(),
                            parts.length > 2 ? settings(parts[2]) : Map.of());
            assertThat(ConfigLoader.notices(config)).doesNotContainNull();
        } catch (ConfigException refused) {
            assertThat(refused.problems()).isNotEmpty();
        }
    }

    private static Map<String, String> settings(String lines) {
        Map<String, String> settings = new TreeMap<>();
        for (String line : lines.split("\n", -1)) {
            int end = line.indexOf('=');
            if (end > 0) {
                settings.put(line.substring(0, end), line.substring(end + 1));
            }
        }
        return settings;
    }
}
