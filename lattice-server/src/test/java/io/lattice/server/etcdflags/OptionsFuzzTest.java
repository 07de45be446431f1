package io.lattice.server.etcdflags;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;

/// Any options of etcd are taken, or refused with what is wrong: once as a file, once line by line as arguments, of which
/// `ETCD_NAME=value` are variables.
class OptionsFuzzTest {
    @TempDir static Path directory;

    @FuzzTest
    void anyOptions(byte[] data) throws IOException {
        String text = new String(data, StandardCharsets.UTF_8);
        // As a certificate the first two might never end. The last one makes certificates wherever
        // it is told to.
        if (text.contains("/dev/") || text.contains("/proc/") || text.contains("auto-tls")) {
            return;
        }
        Files.write(directory.resolve("etcd.yml"), data);
        List<String> arguments = new ArrayList<>();
        Map<String, String> variables = new HashMap<>();
        for (String line : text.split("\n", -1)) {
            int end = line.indexOf('=');
            if (line.startsWith("ETCD_") && end > 0) {
                variables.put(line.substring(0, end), line.substring(end + 1));
            } else if (!line.isEmpty()) {
                arguments.add(line);
            }
        }

        read(List.of("--config-file=etcd.yml"), Map.of());
        read(arguments, variables);
    }

    private static void read(List<String> arguments, Map<String, String> variables) {
        try {
            assertThat(EtcdCommandLine.read(arguments, variables, directory)).isNotNull();
        } catch (OptionException refused) {
            assertThat(refused.getMessage()).isNotBlank();
        }
    }
}
