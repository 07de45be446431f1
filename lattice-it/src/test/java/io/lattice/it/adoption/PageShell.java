package io.lattice.it.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Tools;
import io.lattice.it.recovery.Manual;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Runs the command blocks of a page in their order, in a folder.
final class PageShell {
    private final List<Manual.Block> blocks;
    private final Path folder;

    PageShell(String page, Path folder) {
        this.blocks = new ArrayList<>(Manual.blocksOf(page));
        this.folder = folder;
    }

    /// Returns the next block, which must contain some words.
    String next(String words) {
        String text = blocks.removeFirst().text();
        assertThat(text).contains(words);
        return text;
    }

    void requireAllUsed() {
        assertThat(blocks).isEmpty();
    }

    /// Returns the command that runs a script, for which `lattice` and etcd's programs are those of the tests.
    List<String> command(String endpoints, String script) {
        List<String> command = new ArrayList<>(List.of("env", "-C", folder.toString()));
        if (!endpoints.isEmpty()) {
            command.add("ETCDCTL_ENDPOINTS=" + endpoints);
        }
        command.addAll(
                List.of(
                        "PATH=" + Tools.pinned("etcd").getParent() + ":" + System.getenv("PATH"),
                        "bash",
                        "-ec",
                        "program=(\"$@\"); lattice() { \"${program[@]}\" \"$@\"; }\n" + script,
                        "bash"));
        command.addAll(Tools.lattice());
        return command;
    }

    /// Runs a script that must succeed, and returns its output.
    String run(String endpoints, String script) {
        return Command.run(Trial.LIMIT, command(endpoints, script)).orThrow().out();
    }
}
