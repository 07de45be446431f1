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
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the commands of `docs/install.md` and `docs/own-ca.md` as the pages have them. Each host is a set of namespaces with a name, an
/// address and system folders of its own. The archive holds what was just compiled. Small scripts stand in for SSH and for systemd, which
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
            mount --bind mnt /mnt
            cp --remove-destination hosts /etc/hosts
            cp stand-ins/* /usr/local/bin
            %s
            echo $$ >"$(hostname).pid"
            echo the host is up
            read -r
            """;

    /// The compiled classes may be in a folder that only root can read.
    private static final Map<String, String> STAND_INS =
            Map.of(
                    "ssh",
                    """
                    exec nsenter --target "$(cat "$SITE/$2.pid")" --mount --uts --net --wd="$SITE" bash -ec "$3"
                    """,
                    "runuser",
                    """
                    shift 3
                    exec setpriv --reuid lattice --regid lattice --clear-groups --securebits +no_setuid_fixup \\
                        --bounding-set -all,+dac_read_search --inh-caps -all,+dac_read_search --ambient-caps +dac_read_search "$@"
                    """,
                    "systemctl",
                    """
                    [ "$*" = 'enable --now lattice' ]
                    cd /
                    runuser -u lattice -- $(sed -n s/^ExecStart=//p /etc/systemd/system/lattice.service) >"$SITE/$(hostname).log" 2>&1 </dev/null &
                    echo $! >>"$SITE/nodes.pid"
                    """);

    @TempDir Path directory;
    private final NamespaceNetwork network = NamespaceNetwork.create(NAMESPACES, HOSTS);
    private final List<ServerProcess> hosts = new ArrayList<>();

    @BeforeEach
    void installTheArchiveOnEachHost() throws IOException {
        Launcher.write(
                Files.createDirectories(directory.resolve("lattice/bin")).resolve("lattice"));
        Path standIns = Files.createDirectories(directory.resolve("stand-ins"));
        for (var script : STAND_INS.entrySet()) {
            Files.writeString(
                    standIns.resolve(script.getKey()), "#!/bin/sh -e\n" + script.getValue());
        }
        Files.write(
                directory.resolve("hosts"),
                IntStream.range(0, HOSTS)
                        .mapToObj(i -> network.address(i) + " " + name(i))
                        .toList());
        Command.run(
                        LIMIT,
                        bash(
                                """
                                cp -r '%s/config' lattice
                                tar -czf lattice-test.tar.gz lattice
                                chmod +x stand-ins/*
                                mkdir -p mnt/backup
                                touch nodes.pid
                                """
                                        .formatted(Tools.root())))
                .orThrow();
        for (int i = 0; i < HOSTS; i++) {
            List<String> command = new ArrayList<>(network.prefix(i));
            command.addAll(List.of("unshare", "--mount", "--uts"));
            command.addAll(
                    bash(HOST.formatted(name(i), commands("install", "## Install the archive"))));
            ServerProcess host =
                    ServerProcess.startInteractive(
                            name(i), command, directory.resolve(name(i) + ".boot"));
            hosts.add(host);
            Await.until(
                    host.name() + " is up",
                    LIMIT,
                    () -> host.logText().contains("the host is up"),
                    () -> host.logTail(40));
        }
    }

    @AfterEach
    void stop() throws IOException {
        // The test's report keeps this output.
        System.out.println(Command.run(LIMIT, bash("tail -n 30 host?.[bl]*")).out());
        for (String pid : Files.readAllLines(directory.resolve("nodes.pid"))) {
            ProcessHandle.of(Long.parseLong(pid)).ifPresent(ProcessHandle::destroyForcibly);
        }
        hosts.forEach(ServerProcess::close);
        network.close();
    }

    @Test
    void tenCommandsGiveAClosedClusterWithAVerifiedBackup() throws IOException {
        String create = commands("install", "### 2.");
        String check = commands("install", "### 3.");
        String asOperator = ". prod/clients/operator/etcdctl.env\n";
        String asApp = ". prod/clients/app/etcdctl.env\netcdctl get hello";
        List<String> admit = commands("install", "### Next steps").lines().toList();

        String misplace = "lattice init early --hosts host1,host2,host3\nearly/nodes/host3/install";
        assertThat(on(1, misplace).err())
                .contains("is for the host host3, but this machine has the address of host2");

        String output = on(0, create + check).orThrow().out();
        Command.Result unlisted = on(0, admit.getFirst() + "\n" + asApp);
        Command.Result listed = on(0, asOperator + admit.getLast() + "\n" + asApp);

        assertThat(
                        HOSTS * commands("install", "### 1.").lines().count()
                                + (create + check).lines().count())
                .isLessThanOrEqualTo(10);
        assertThat(output)
                .contains("host3 is installed and started", "OK\n", "all intact")
                .contains("The cluster is healthy.");
        assertThat(unlisted.err()).contains("PermissionDenied");
        assertThat(listed.orThrow().out()).endsWith("hello\nworld\n");

        on(0, "lattice cert renew prod --node host2 --days 30\nprod/deploy host2").orThrow();
        Await.until(
                "host2 reloads its certificate",
                LIMIT,
                () -> on(1, "cat host2.log").out().contains("reloaded, valid until"),
                () -> on(1, "cat host2.log").out());

        on(0, "lattice init other --hosts host1,host2,host3 --name prod").orThrow();
        assertThat(on(0, "other/deploy").err()).contains("another CA", "were not tried");
        assertThat(on(0, "prod/nodes/host2/install").err())
                .contains("is for the node host2", "move /etc/lattice/tls");
        assertThat(on(0, "mv /etc/lattice/tls /etc/lattice/aside\nother/deploy").err())
                .contains("has the data of another node");
        on(0, "cmp /etc/lattice/lattice.toml prod/nodes/host1/lattice.toml").orThrow();
    }

    @Test
    @Tag("faults")
    void threeHostsBecomeAClusterWithTheirOwnCa() throws IOException {
        on(0, commands("own-ca", "## 1.")).orThrow();
        for (int i = 0; i < HOSTS; i++) {
            on(
                            i,
                            commands("own-ca", "## 2.")
                                    + commands("own-ca", "## 3.")
                                    + commands("own-ca", "## 4."))
                    .orThrow();
        }

        assertThat(on(1, commands("own-ca", "## 5.")).orThrow().out())
                .contains("\"ready\":true", "OK\nhello\nworld\n", "https://host3:2379");
    }

    /// The commands under the first heading that begins with a text.
    private static String commands(String page, String heading) throws IOException {
        List<String> commands =
                Files.readAllLines(Tools.root().resolve("docs/" + page + ".md")).stream()
                        .dropWhile(line -> !line.startsWith(heading))
                        .skip(1)
                        .takeWhile(line -> !line.startsWith("#"))
                        .filter(line -> line.startsWith(INDENT))
                        .map(line -> line.substring(INDENT.length()))
                        .toList();
        assertThat(commands).as("%s of %s", heading, page).isNotEmpty();
        return String.join("\n", commands) + "\n";
    }

    private static String name(int host) {
        return "host" + (host + 1);
    }

    private Command.Result on(int host, String script) {
        List<String> command = new ArrayList<>(bash("stand-ins/ssh -- \"$0\" \"$1\""));
        command.addAll(List.of(name(host), script));
        return Command.run(LIMIT, command);
    }

    /// Without this machine's variables, such as those of a proxy.
    private List<String> bash(String script) {
        return List.of(
                "env",
                "-i",
                "-C",
                directory.toString(),
                "SITE=" + directory,
                "PATH=/usr/local/bin:%s:%s:/usr/sbin"
                        .formatted(Tools.pinned("etcdctl").getParent(), System.getenv("PATH")),
                "bash",
                "-ec",
                script);
    }
}
