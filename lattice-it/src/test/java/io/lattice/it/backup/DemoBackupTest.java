package io.lattice.it.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Launcher;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.ServerFolder;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `scripts/demo-backup`, which `make demo-backup` runs.
@Tag("faults")
class DemoBackupTest {
    private static final Duration LIMIT = Duration.ofMinutes(5);

    private final Path nodes = ServerFolder.of("DemoBackupTest");

    @TempDir Path directory;

    @Test
    void theDemoBringsTheKeysBackFromTheBackup() throws IOException {
        TestCluster.deleteTree(nodes);
        Launcher.write(directory.resolve("lattice"));
        try {
            assertThat(run("demo-backup").orThrow().out())
                    .contains("from the backup", "keys written: 3,", "All keys are back");
        } finally {
            run("cluster", "destroy").orThrow();
        }
    }

    private Command.Result run(String script, String... arguments) {
        List<String> command = new ArrayList<>();
        command.addAll(List.of("env", "LATTICE=" + directory.resolve("lattice")));
        command.add(Tools.root().resolve("scripts").resolve(script).toString());
        command.addAll(List.of(arguments));
        command.addAll(List.of("--dir", nodes.toString()));
        return Command.run(LIMIT, command);
    }
}
