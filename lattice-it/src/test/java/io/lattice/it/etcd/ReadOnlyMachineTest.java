package io.lattice.it.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.Ports;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.Tools;
import io.netty.util.internal.PlatformDependent;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.util.Environment;

/// A node that the real launcher starts works where only its data directory is writable.
@Tag("faults")
class ReadOnlyMachineTest {
    private static final Duration LIMIT = Duration.ofSeconds(90);

    /// Runs in a mount namespace of its own. `$0` is the directory that stays writable.
    private static final String READ_ONLY =
            """
            mount --bind "$0" "$0"
            mount -o remount,bind,ro /
            for folder in /tmp /var/tmp /dev/shm; do
                mount --rbind $folder $folder
                mount -o remount,bind,ro $folder
                test ! -w $folder
            done
            exec "$@"
            """;

    private static final List<String> NATIVE_LIBRARIES =
            List.of(
                    Environment.getJniLibraryFileName("rocksdb"),
                    netty("transport_native_epoll"),
                    netty("tcnative_linux"));

    @TempDir Path home;
    @TempDir Path directory;

    @Test
    void aNodeServesAndSaysThatItsClassCacheIsNotUsed() throws IOException {
        install();
        String plain = "http://127.0.0.1:" + Ports.free();
        String secure = "https://127.0.0.1:" + Ports.free();
        Etcdctl etcdctl = new Etcdctl(plain, null);

        try (ServerProcess node = start(plain + "," + secure)) {
            Await.until(
                    "the node takes a write or ends",
                    LIMIT,
                    () -> !node.isAlive() || etcdctl.run("put", "key", "value").exit() == 0,
                    node::logText);

            assertThat(node.isAlive()).as(node.logText()).isTrue();
            assertThat(etcdctl.run("get", "key").orThrow().out()).isEqualTo("key\nvalue\n");
            etcdctl.run("snapshot", "save", directory.resolve("saved").toString()).orThrow();
            etcdctl.run("defrag").orThrow();
            Command.run(LIMIT, List.of("curl", "-fk", "--noproxy", "*", secure + "/version"))
                    .orThrow();
            // netty would fall back to Java's slower sockets and TLS without a word.
            assertThat(Files.readString(Path.of("/proc/" + node.pid() + "/maps")))
                    .contains(
                            NATIVE_LIBRARIES.stream().map(it -> installed(it).toString()).toList());
            assertThat(node.terminate(LIMIT)).isZero();
            assertThat(node.logText()).contains("the JVM does not use Lattice's class cache");
        }
    }

    private ServerProcess start(String clientUrls) throws IOException {
        String data = Files.createDirectory(directory.resolve("data")).toString();
        String peer = "http://127.0.0.1:" + Ports.free();
        List<String> command =
                new ArrayList<>(List.of("unshare", "--mount", "sh", "-ec", READ_ONLY));
        command.addAll(
                List.of(
                        data,
                        home.resolve("bin/etcd").toString(),
                        "--data-dir=" + data,
                        "--auto-tls",
                        "--listen-client-urls=" + clientUrls,
                        "--advertise-client-urls=" + clientUrls,
                        "--listen-peer-urls=" + peer,
                        "--initial-advertise-peer-urls=" + peer,
                        "--initial-cluster=default=" + peer));
        return ServerProcess.start(
                "node",
                command,
                Map.of("LATTICE_JAVA_OPTS", "-XX:TieredStopAtLevel=1"),
                directory.resolve("log"));
    }

    /// Lays out a distribution of the classes under test, with a class cache that cannot be used.
    private void install() throws IOException {
        Path lib = Files.createDirectories(home.resolve("lib/native")).getParent();
        String build = Tools.root().resolve("scripts/build-launcher").toString();
        Command.run(LIMIT, List.of(build, home.toString(), "test")).orThrow();
        Files.createSymbolicLink(home.resolve("config"), Tools.root().resolve("config"));
        Files.createSymbolicLink(home.resolve("runtime"), Path.of(System.getProperty("java.home")));
        Files.createFile(lib.resolve("lattice.aot"));
        List<String> names = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
            names.add("entry" + names.size());
            Files.createSymbolicLink(lib.resolve(names.getLast()), Path.of(entry).toAbsolutePath());
        }
        Files.write(lib.resolve("classpath"), names);
        for (String resource : NATIVE_LIBRARIES) {
            try (InputStream library = ClassLoader.getSystemResourceAsStream(resource)) {
                Files.copy(library, installed(resource));
            }
        }
    }

    private Path installed(String resource) {
        return home.resolve("lib/native").resolve(Path.of(resource).getFileName());
    }

    private static String netty(String library) {
        return "META-INF/native/libnetty_%s_%s.so"
                .formatted(library, PlatformDependent.normalizedArch());
    }
}
