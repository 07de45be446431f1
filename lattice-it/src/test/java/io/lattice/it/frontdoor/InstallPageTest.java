package io.lattice.it.frontdoor;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Launcher;
import io.lattice.it.Needs;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.NamespaceNetwork;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the commands of "Three nodes on three hosts" as `docs/install.md` has them. Each host is a set of namespaces with a name, an
/// address and system folders of its own. The archive holds what was just compiled, and the unit's command stands in for systemd, which
/// is the business of `scripts/try-systemd`.
@Tag(Needs.GO)
@Tag(Needs.ROOT)
class InstallPageTest {
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final int NAMESPACES = 91;
    private static final int HOSTS = 3;
    private static final String INDENT = "    ";

    /// Nothing that follows it writes to this machine's system folders.
    private static final String HOST =
            """
            hostname %s
            own=$(mktemp -d -p .)
            mount -t tmpfs tmpfs "$own"
            for folder in /etc /opt /usr/local/bin /var/lib /var/log; do
                mkdir -p "$own$folder"/{upper,work}
                mount -t overlay -o "lowerdir=$folder,upperdir=$own$folder/upper,workdir=$own$folder/work" overlay $folder
            done
            cp --remove-destination hosts /etc/hosts
            PATH=/usr/local/bin:%s:$PATH:/usr/sbin
            """;

    private static final String SERVICE =
            "exec $(sed -n s/^ExecStart=//p /opt/lattice/config/lattice.service)\n";

    @TempDir Path directory;
    private final NamespaceNetwork network = NamespaceNetwork.create(NAMESPACES, HOSTS);
    private final List<ServerProcess> nodes = new ArrayList<>();

    @AfterEach
    void stop() {
        nodes.forEach(ServerProcess::close);
        network.close();
    }

    @Test
    void threeHostsBecomeACluster() throws IOException {
        packArchive();
        Files.write(
                directory.resolve("hosts"),
                IntStream.range(0, HOSTS)
                        .mapToObj(i -> network.address(i) + " " + name(i))
                        .toList());

        Command.run(LIMIT, bash(step(1))).orThrow();
        for (int i = 0; i < HOSTS; i++) {
            nodes.add(
                    ServerProcess.start(
                            name(i),
                            onHost(i, step(2) + step(3) + SERVICE),
                            Map.of(),
                            directory.resolve(name(i) + ".log")));
        }
        for (ServerProcess node : nodes) {
            Await.until(
                    node.name() + " serves",
                    LIMIT,
                    () -> !node.isAlive() || node.logText().contains("ready to serve"),
                    () -> node.logTail(40));
            assertThat(node.isAlive()).as(node.logTail(40)).isTrue();
        }

        assertThat(Command.run(LIMIT, onHost(1, step(5))).orThrow().out())
                .contains("\"ready\":true", "OK\nhello\nworld\n", "https://host3:2379");
    }

    private void packArchive() throws IOException {
        Launcher.write(
                Files.createDirectories(directory.resolve("lattice/bin")).resolve("lattice"));
        Command.run(
                        LIMIT,
                        bash(
                                "cp -r '%s/config' lattice && tar -czf lattice-test.tar.gz lattice"
                                        .formatted(Tools.root())))
                .orThrow();
    }

    /// The commands under the heading with this number.
    private static String step(int number) throws IOException {
        List<String> commands =
                Files.readAllLines(Tools.root().resolve("docs/install.md")).stream()
                        .dropWhile(line -> !line.startsWith("### " + number + ". "))
                        .skip(1)
                        .takeWhile(line -> !line.startsWith("#"))
                        .filter(line -> line.startsWith(INDENT))
                        .map(line -> line.substring(INDENT.length()))
                        .toList();
        assertThat(commands).as("step %d", number).isNotEmpty();
        return String.join("\n", commands) + "\n";
    }

    private static String name(int host) {
        return "host" + (host + 1);
    }

    private List<String> onHost(int host, String script) {
        List<String> command = new ArrayList<>(network.prefix(host));
        command.addAll(List.of("unshare", "--mount", "--uts"));
        command.addAll(
                bash(HOST.formatted(name(host), Tools.pinned("etcdctl").getParent()) + script));
        return command;
    }

    /// Without this machine's variables, such as those of a proxy.
    private List<String> bash(String script) {
        return List.of(
                "env",
                "-i",
                "-C",
                directory.toString(),
                "PATH=" + System.getenv("PATH"),
                "bash",
                "-ec",
                script);
    }
}
