package io.lattice.it.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Curl;
import io.lattice.it.EtcdVersions;
import io.lattice.it.MemberList;
import io.lattice.it.Needs;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.Ports;
import io.lattice.it.cluster.ServerFolder;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.TestCertificates;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// `etcd` of the distribution and the real one, given the same options.
@Tag(Needs.CURL)
@Tag(Needs.GO)
@Tag("faults")
class EtcdProgramTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final int MEMBERS = 3;

    /// Of each: two for clients, two for members, two for metrics.
    private static final int PORTS = 6;

    /// Help names these two, which etcd 3.7 doesn't take any more.
    private static final List<String> GONE = List.of("discovery", "discovery-proxy");

    private static final List<String> ETCD = List.of(Tools.pinned("etcd").toString());
    private static final List<String> LATTICE =
            Stream.concat(Tools.lattice().stream(), Stream.of("etcd")).toList();

    private enum Way {
        OPTIONS,
        VARIABLES,
        FILE
    }

    private final Path directory = ServerFolder.of(EtcdProgramTest.class.getSimpleName());
    private final List<ServerProcess> running = new ArrayList<>();

    @BeforeEach
    void empty() throws IOException {
        TestCluster.deleteTree(directory);
        Files.createDirectories(directory);
    }

    @AfterEach
    void stop() {
        running.forEach(ServerProcess::close);
        running.clear();
    }

    /// Started three times: with options, with variables, and with files.
    @Test
    void membersOfAClusterAreStartedTheSameWay() throws IOException {
        TestCertificates tls =
                TestCertificates.create(directory.resolve("tls"), List.of("127.0.0.1"));
        issueCaller(tls);
        Files.writeString(tls.folder().resolve("secret"), "of this test");
        List<Integer> ports =
                IntStream.range(0, PORTS * MEMBERS).mapToObj(_ -> Ports.free()).toList();

        List<String> expected = cluster(ETCD, "etcd", ports, tls);
        List<String> found = cluster(LATTICE, "lattice", ports, tls);

        assertThat(found).isEqualTo(expected);
    }

    /// What members show each other is for clients only, and what their ports show is another certificate.
    private static void issueCaller(TestCertificates tls) throws IOException {
        Files.writeString(
                tls.folder().resolve("caller.ext"),
                "extendedKeyUsage=clientAuth\nsubjectAltName=IP:127.0.0.1\n");
        var _ =
                Command.run(
                                LIMIT,
                                List.of(
                                        "sh",
                                        "-c",
                                        "cd \"$0\" && exec openssl x509 -req -in client.csr -days 30 -CA ca.crt"
                                                + " -CAkey ca.key -CAcreateserial -extfile caller.ext -out caller.crt",
                                        tls.folder().toString()))
                        .orThrow();
    }

    @Test
    void membersWithCertificatesOfTheirOwnFormACluster() {
        List<Integer> ports = IntStream.range(0, 4).mapToObj(_ -> Ports.free()).toList();
        String cluster =
                "a=https://127.0.0.1:%d,b=https://127.0.0.1:%d"
                        .formatted(ports.get(1), ports.get(3));
        for (int i = 0; i < 2; i++) {
            String name = i == 0 ? "a" : "b";
            start(
                    with(
                            LATTICE,
                            "--name=" + name,
                            "--data-dir=" + directory.resolve(name),
                            "--auto-tls",
                            "--peer-auto-tls",
                            "--listen-client-urls=https://127.0.0.1:" + ports.get(2 * i),
                            "--advertise-client-urls=https://127.0.0.1:" + ports.get(2 * i),
                            "--listen-peer-urls=https://127.0.0.1:" + ports.get(2 * i + 1),
                            "--initial-cluster=" + cluster),
                    Map.of(),
                    name);
        }

        // Writing takes both.
        Etcdctl etcdctl = new Etcdctl("https://127.0.0.1:" + ports.getFirst(), null);
        Await.until(
                "the cluster takes a write",
                LIMIT,
                () ->
                        etcdctl.run(
                                                "--insecure-skip-tls-verify",
                                                "--insecure-transport=false",
                                                "put",
                                                "k",
                                                "v")
                                        .exit()
                                == 0,
                () -> running.stream().map(it -> it.logTail(30)).toList().toString());
        assertThat(
                        etcdctl.run(
                                        "--insecure-skip-tls-verify",
                                        "--insecure-transport=false",
                                        "get",
                                        "k")
                                .orThrow()
                                .out())
                .isEqualTo("k\nv\n");
    }

    @Test
    void bothHaveTheSameOptions() {
        List<String> options =
                Pattern.compile("(?m)^ {2}--([a-z0-9-]+)")
                        .matcher(Command.run(LIMIT, with(ETCD, "--help")).orThrow().out())
                        .results()
                        .map(match -> match.group(1))
                        .distinct()
                        .filter(name -> !GONE.contains(name))
                        .sorted()
                        .toList();

        String help = Command.run(LIMIT, with(LATTICE, "--help")).orThrow().out();

        assertThat(
                        Pattern.compile("(?m)^ {2}--([a-z0-9-]+)")
                                .matcher(help)
                                .results()
                                .map((MatchResult match) -> match.group(1))
                                .filter(name -> !List.of("config-file", "version").contains(name))
                                .sorted())
                .containsExactlyElementsOf(options);
    }

    @Test
    void theDataOfARealEtcdIsTakenOverAndItsFilesStayUnchanged() throws IOException {
        int port = Ports.free();
        Map<String, String> alone = alone("m1", port);
        List<String> toPages;
        try (ServerProcess etcd = start(with(ETCD, options(alone)), Map.of(), "etcd")) {
            etcdctl(port, "put", "kept", "value");
            toPages = answersToPages(port);
            etcd.terminate(LIMIT);
        }
        Map<Path, String> before = contents(directory.resolve("data/member"));

        start(with(LATTICE, options(alone)), Map.of(), "lattice");
        assertThat(etcdctl(port, "get", "kept")).isEqualTo("kept\nvalue\n");
        assertThat(answersToPages(port)).isEqualTo(toPages);
        assertThat(contents(directory.resolve("data/before-lattice/member"))).isEqualTo(before);
    }

    /// What browsers are told for pages of two origins, and whoever calls the port by a name of its own.
    private static List<String> answersToPages(int port) {
        return Stream.of(
                        "Origin: http://a.example:8080",
                        "Origin: http://b.example:8080",
                        "Host: c.example",
                        "Host: [::1]:2379",
                        "Host: 127.0.0.1")
                .map(header ->
                        Command.run(
                                        LIMIT,
                                        List.of(
                                                "curl",
                                                "-sS",
                                                "--dump-header",
                                                "-",
                                                "--output",
                                                "/dev/null",
                                                "--header",
                                                header,
                                                "http://127.0.0.1:" + port + "/version"))
                                .orThrow()
                                .out())
                .map(head ->
                        head.lines()
                                .map(line -> line.toLowerCase(Locale.ROOT))
                                .filter(line ->
                                        line.startsWith("access-control")
                                                || line.startsWith("http/1.1 "))
                                .sorted()
                                .toList()
                                .toString())
                .toList();
    }

    private Map<String, String> alone(String name, int port) {
        String client = "http://127.0.0.1:" + port;
        String peer = "http://127.0.0.1:" + Ports.free();
        Map<String, String> options = new LinkedHashMap<>();
        options.put("name", name);
        options.put("data-dir", directory.resolve("data").toString());
        options.put("listen-client-urls", client);
        options.put("advertise-client-urls", client);
        options.put("listen-peer-urls", peer);
        options.put("initial-advertise-peer-urls", peer);
        options.put("initial-cluster", name + "=" + peer);
        options.put("cors", "http://a.example:8080");
        options.put("host-whitelist", "127.0.0.1,::1");
        return options;
    }

    private String etcdctl(int port, String... arguments) {
        Etcdctl etcdctl = new Etcdctl("http://127.0.0.1:" + port, null);
        Await.until(
                "port " + port + " answers", LIMIT, () -> etcdctl.run("get", "any").exit() == 0);
        return etcdctl.run(arguments).orThrow().out();
    }

    private static Map<Path, String> contents(Path folder) throws IOException {
        Map<Path, String> contents = new TreeMap<>();
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                contents.put(
                        folder.relativize(file),
                        Files.getLastModifiedTime(file) + " " + Files.size(file));
            }
        }
        return contents;
    }

    /// Starts a cluster in each way, always on the same data, and tells what etcdctl and curl see of it.
    private List<String> cluster(
            List<String> program, String name, List<Integer> ports, TestCertificates tls)
            throws IOException {
        List<String> seen = new ArrayList<>();
        for (Way way : Way.values()) {
            for (int i = 0; i < MEMBERS; i++) {
                start(program, way, options(i, name, ports, tls), name + i);
            }
            seen.addAll(answers(name, ports, tls));
            if (way == Way.VARIABLES) {
                seen.addAll(answersToUsers(new Etcdctl(clients(0, ports).getLast(), null)));
            }
            stop();
        }
        return seen;
    }

    private void start(List<String> program, Way way, Map<String, String> options, String name)
            throws IOException {
        switch (way) {
            case OPTIONS -> start(with(program, options(options)), Map.of(), name);
            case VARIABLES -> start(program, variables(options), name);
            case FILE -> {
                Path file = directory.resolve(name + ".yml");
                Files.writeString(file, yaml(options));
                start(with(program, "--config-file=" + file), Map.of(), name);
            }
        }
    }

    /// With signed tokens, which all members know.
    private static List<String> answersToUsers(Etcdctl etcdctl) {
        String root = "--user=root:secret";
        return Stream.of(
                        List.of("user", "add", "root:secret"),
                        List.of("user", "grant-role", "root", "root"),
                        List.of("auth", "enable"),
                        List.of("get", "k"),
                        List.of("get", "k", root),
                        List.of("get", "k", "--user=root:wrong"),
                        List.of("auth", "disable", root))
                .map(command -> etcdctl.runWith(null, command))
                .map(result ->
                        result.exit()
                                + result.out()
                                + result.err()
                                        .lines()
                                        .filter(line -> !line.startsWith("{"))
                                        .toList())
                .toList();
    }

    private List<String> answers(String name, List<Integer> ports, TestCertificates tls) {
        List<String> seen = new ArrayList<>();
        for (int i = 0; i < MEMBERS; i++) {
            for (String url : clients(i, ports)) {
                Etcdctl etcdctl = new Etcdctl(url, url.startsWith("https") ? tls : null);
                Await.until(
                        name + i + " answers",
                        LIMIT,
                        () -> etcdctl.run("get", "any").exit() == 0,
                        () -> running.stream().map(it -> it.logTail(30)).toList().toString());
                seen.add(etcdctl.run("put", "k", "v").orThrow().out());
                seen.add(etcdctl.run("get", "k", "--prefix").orThrow().out());
                seen.add(MemberList.complete(() -> etcdctl.run("member", "list")));
                if (name.equals("etcd")) {
                    EtcdVersions.awaitDecided(() -> curl(url + "/version", tls));
                }
                for (String page : List.of("health", "version")) {
                    seen.add(curl(url + "/" + page, tls));
                }
                // Probes go by the status; what Lattice says besides is its own.
                assertThat(curl(url + "/readyz", tls)).isNotBlank();
                assertThat(curl(url + "/metrics", tls)).contains("# TYPE ");
            }
            for (String metrics : metrics(i, ports)) {
                seen.add(scrape(metrics + "/health", tls));
                assertThat(scrape(metrics + "/metrics", tls)).contains("# TYPE ");
            }
        }
        return seen;
    }

    /// One port each with TLS and without.
    private static List<String> clients(int index, List<Integer> ports) {
        return List.of(
                "https://127.0.0.1:" + ports.get(PORTS * index),
                "http://127.0.0.1:" + ports.get(PORTS * index + 1));
    }

    private static List<String> metrics(int index, List<Integer> ports) {
        return List.of(
                "http://127.0.0.1:" + ports.get(PORTS * index + 4),
                "https://127.0.0.1:" + ports.get(PORTS * index + 5));
    }

    private Map<String, String> options(
            int index, String name, List<Integer> ports, TestCertificates tls) {
        String client = String.join(",", clients(index, ports));
        String peer = "https://127.0.0.1:" + ports.get(PORTS * index + 2);
        Map<String, String> options = new LinkedHashMap<>();
        options.put("name", "m" + index);
        options.put("data-dir", directory.resolve(name + index).toString());
        options.put("listen-client-urls", client);
        options.put("advertise-client-urls", client);
        options.put(
                "listen-peer-urls",
                "https://127.0.0.1:%d,%s".formatted(ports.get(PORTS * index + 3), peer));
        options.put("initial-advertise-peer-urls", peer);
        options.put(
                "initial-cluster",
                IntStream.range(0, MEMBERS)
                        .mapToObj(i ->
                                "m%d=https://127.0.0.1:%d".formatted(i, ports.get(PORTS * i + 2)))
                        .reduce((a, b) -> a + "," + b)
                        .orElseThrow());
        options.put("listen-metrics-urls", String.join(",", metrics(index, ports)));
        options.put("snapshot-count", "5000");
        options.put("log-level", "warn");
        for (String prefix : List.of("", "peer-")) {
            options.put(prefix + "client-cert-auth", "true");
            options.put(prefix + "cert-file", tls.serverCertificate().toString());
            options.put(prefix + "key-file", tls.serverKey().toString());
            options.put(prefix + "trusted-ca-file", tls.ca().toString());
        }
        options.put(
                "auth-token", "jwt,sign-method=HS256,priv-key=" + tls.folder().resolve("secret"));
        options.put("peer-client-cert-file", tls.folder().resolve("caller.crt").toString());
        options.put("peer-client-key-file", tls.clientKey().toString());
        if (index == 0) {
            options.put("peer-cert-allowed-hostname", "127.0.0.1");
        }
        return options;
    }

    private static String[] options(Map<String, String> options) {
        return options.entrySet().stream()
                .map(option -> "--" + option.getKey() + "=" + option.getValue())
                .toArray(String[]::new);
    }

    private static Map<String, String> variables(Map<String, String> options) {
        Map<String, String> variables = new TreeMap<>();
        options.forEach((name, value) ->
                variables.put("ETCD_" + name.replace('-', '_').toUpperCase(Locale.ROOT), value));
        return variables;
    }

    private static String yaml(Map<String, String> options) {
        StringBuilder file = new StringBuilder();
        StringBuilder clients = new StringBuilder("client-transport-security:\n");
        StringBuilder peers = new StringBuilder("peer-transport-security:\n");
        options.forEach((name, value) -> {
            boolean ofTls = name.endsWith("-file") || name.endsWith("-auth");
            if (!ofTls) {
                file.append(name).append(": ").append(value).append('\n');
            } else if (name.startsWith("peer-")) {
                peers.append("  ")
                        .append(name.substring(5))
                        .append(": ")
                        .append(value)
                        .append('\n');
            } else {
                clients.append("  ").append(name).append(": ").append(value).append('\n');
            }
        });
        return file.append(clients).append(peers).toString();
    }

    private ServerProcess start(
            List<String> command, Map<String, String> environment, String name) {
        ServerProcess process =
                ServerProcess.start(name, command, environment, directory.resolve(name + ".log"));
        running.add(process);
        return process;
    }

    private static String curl(String url, TestCertificates tls) {
        return Curl.run(tls, "--fail", url);
    }

    /// Where etcd serves metrics only, it wants a certificate for the address that the caller has.
    private static String scrape(String url, TestCertificates tls) {
        return Curl.run(
                tls,
                "--cert",
                tls.serverCertificate().toString(),
                "--key",
                tls.serverKey().toString(),
                "--fail",
                url);
    }

    private static List<String> with(List<String> program, String... arguments) {
        return Stream.concat(program.stream(), Stream.of(arguments)).toList();
    }
}
