package io.lattice.it.etcd;

import io.lattice.gateway.security.DevCertificates;
import io.lattice.gateway.security.TlsFiles;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.server.etcdflags.EtcdCommandLine;
import io.lattice.server.etcdflags.OptionException;
import io.lattice.server.node.LatticeNode;
import io.lattice.server.node.NewCluster;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/// Starts the real etcd with generated options, and then Lattice with those that etcd served with.
/// A member has started if `etcdctl member list` succeeds, and both must show the same name.
///
/// Most Lattice nodes run in this JVM, because a process costs ten times as much. This program uses
/// fixed ports and its working directory, so [GeneratedOptionsTest] gives it a network namespace.
final class OptionsComparison {
    private static final Duration LIMIT = Duration.ofSeconds(90);
    private static final int CASES_AT_ONCE = 6;

    private enum Outcome {
        ETCD_DOES_NOT_SERVE,
        BOTH_SERVE_IN_THIS_JVM,
        BOTH_SERVE_AS_PROCESSES,
        REFUSED_AS_LISTED,
        DIFFERENT
    }

    private final Path root = Path.of("").toAbsolutePath();
    private final TlsFiles tls =
            DevCertificates.createCa(root.resolve("tls"), Instant.now()).createServer("m", "m");
    private final int processEvery;

    private OptionsComparison(int processEvery) throws IOException {
        this.processEvery = processEvery;
    }

    /// Takes the first seed, the number of seeds, and N to run every Nth seed as a process.
    public static void main(String[] arguments) throws Exception {
        int first = Integer.parseInt(arguments[0]);
        OptionsComparison comparison = new OptionsComparison(Integer.parseInt(arguments[2]));
        List<Callable<Outcome>> cases =
                IntStream.range(first, first + Integer.parseInt(arguments[1]))
                        .<Callable<Outcome>>mapToObj(seed -> () -> comparison.compare(seed))
                        .toList();
        Map<Outcome, Integer> counts = new TreeMap<>();
        try (ExecutorService threads = Executors.newFixedThreadPool(CASES_AT_ONCE)) {
            for (Future<Outcome> outcome : threads.invokeAll(cases)) {
                counts.merge(outcome.get(), 1, Integer::sum);
            }
        }
        System.out.println("outcomes: " + counts);
        System.exit(counts.containsKey(Outcome.DIFFERENT) ? 1 : 0);
    }

    private Outcome compare(int seed) throws IOException, InterruptedException {
        Path directory = root.resolve(String.valueOf(seed));
        GeneratedOptions options = fresh(seed, directory);
        Optional<String> expected =
                asProcess(List.of(Tools.pinned("etcd").toString()), options, directory);
        Outcome outcome = Outcome.ETCD_DOES_NOT_SERVE;
        if (expected.isPresent()) {
            outcome = lattice(seed, fresh(seed, directory), directory, expected.get());
        }
        if (outcome != Outcome.DIFFERENT) {
            TestCluster.deleteTree(directory);
        }
        return outcome;
    }

    private GeneratedOptions fresh(int seed, Path directory) throws IOException {
        TestCluster.deleteTree(directory);
        Files.createDirectories(directory);
        return new GeneratedOptions(seed, directory, 10_000 + seed % 2_000 * 10, tls);
    }

    private Outcome lattice(int seed, GeneratedOptions options, Path directory, String expected)
            throws InterruptedException {
        String found;
        try {
            EtcdCommandLine.Start start =
                    (EtcdCommandLine.Start)
                            EtcdCommandLine.read(options.arguments(), options.environment(), root);
            boolean process = seed % processEvery == 0;
            List<String> program = new ArrayList<>(Tools.lattice());
            program.add("etcd");
            Optional<String> name =
                    process
                            ? asProcess(program, options, directory)
                            : inThisJvm(start, options, directory);
            if (name.equals(Optional.of(expected))) {
                return process ? Outcome.BOTH_SERVE_AS_PROCESSES : Outcome.BOTH_SERVE_IN_THIS_JVM;
            }
            found = "the name " + name;
        } catch (OptionException e) {
            if (options.isListedAsRefused()) {
                return Outcome.REFUSED_AS_LISTED;
            }
            found = e.toString();
        } catch (IOException | RuntimeException e) {
            found = e + ", caused by " + e.getCause();
        }
        System.out.printf(
                "seed %d: etcd serves as %s, Lattice has %s%n%s%n", seed, expected, found, options);
        return Outcome.DIFFERENT;
    }

    private Optional<String> inThisJvm(
            EtcdCommandLine.Start start, GeneratedOptions options, Path directory)
            throws IOException, InterruptedException {
        if (start.forceNewCluster()) {
            NewCluster.beforeStart(start.config(), NewCluster.Options.AS_ETCD);
        }
        LatticeNode node = LatticeNode.start(start.config());
        try {
            return memberName(options, directory, () -> true);
        } finally {
            node.stop();
        }
    }

    private Optional<String> asProcess(
            List<String> program, GeneratedOptions options, Path directory)
            throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(program);
        command.addAll(options.arguments());
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().putAll(options.environment());
        Process member =
                builder.redirectErrorStream(true)
                        .redirectOutput(directory.resolve("output").toFile())
                        .start();
        try {
            Await.until(
                    "the member listens or ends",
                    LIMIT,
                    () -> !member.isAlive() || listens(options.endpoint()));
            return member.isAlive()
                    ? memberName(options, directory, member::isAlive)
                    : Optional.empty();
        } finally {
            member.destroyForcibly().waitFor();
        }
    }

    private static boolean listens(String endpoint) throws IOException {
        URI url = URI.create(endpoint);
        SocketAddress address =
                endpoint.startsWith("unix")
                        ? UnixDomainSocketAddress.of(url.getSchemeSpecificPart().substring(2))
                        : new InetSocketAddress(url.getHost(), url.getPort());
        try (SocketChannel connection = SocketChannel.open(address)) {
            return connection.isConnected();
        }
    }

    /// Returns the name that `etcdctl member list` shows, or empty if the member does not serve.
    /// Lattice publishes the name beside its start, so the very first list may lack it.
    private Optional<String> memberName(
            GeneratedOptions options, Path directory, BooleanSupplier alive) {
        AtomicReference<Optional<String>> name = new AtomicReference<>(Optional.empty());
        Await.until(
                "the member has a name",
                LIMIT,
                () -> {
                    name.set(listedName(options, directory, alive));
                    return !name.get().equals(Optional.of(""));
                });
        return name.get();
    }

    private Optional<String> listedName(
            GeneratedOptions options, Path directory, BooleanSupplier alive)
            throws IOException, InterruptedException {
        List<String> command =
                new ArrayList<>(
                        List.of(
                                Tools.pinned("etcdctl").toString(),
                                "member",
                                "list",
                                "--endpoints=" + options.endpoint(),
                                "--dial-timeout=80s",
                                "--command-timeout=80s"));
        if (options.endpoint().matches("(https|unixs):.*")) {
            command.addAll(
                    List.of(
                            "--insecure-skip-tls-verify",
                            "--cert=" + tls.chain(),
                            "--key=" + tls.key()));
        }
        Path list = directory.resolve("list");
        Process client =
                new ProcessBuilder(command)
                        .redirectOutput(list.toFile())
                        .redirectError(directory.resolve("errors").toFile())
                        .start();
        try {
            Await.until(
                    "etcdctl or the member ends",
                    LIMIT,
                    () -> !client.isAlive() || !alive.getAsBoolean());
            return !client.isAlive() && client.exitValue() == 0
                    ? Optional.of(Files.readString(list).split(", ", -1)[2])
                    : Optional.empty();
        } finally {
            client.destroyForcibly().waitFor();
        }
    }
}
