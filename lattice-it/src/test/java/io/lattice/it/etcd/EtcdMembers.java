package io.lattice.it.etcd;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.Ports;
import io.lattice.it.cluster.ServerFolder;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Up to three members on loopback that are started with etcd's options.
final class EtcdMembers implements AutoCloseable {
    static final Duration LIMIT = Duration.ofSeconds(90);

    private final Path directory;
    private final List<Integer> clientPorts = List.of(Ports.free(), Ports.free(), Ports.free());
    private final List<Integer> peerPorts = List.of(Ports.free(), Ports.free(), Ports.free());
    private final Map<Integer, ServerProcess> running = new TreeMap<>();
    private int starts;

    EtcdMembers(String name) throws IOException {
        directory = ServerFolder.of(name);
        TestCluster.deleteTree(directory);
        Files.createDirectories(directory);
    }

    Path path(String name) {
        return directory.resolve(name);
    }

    Path data(int member) {
        return path("member" + member);
    }

    String peer(int member) {
        return peer("http", member);
    }

    String peer(String scheme, int member) {
        return scheme + "://127.0.0.1:" + peerPorts.get(member);
    }

    String client(int member) {
        return "http://127.0.0.1:" + clientPorts.get(member);
    }

    /// Starts Lattice, after killing what ran as that member. Later options beat earlier ones.
    void start(int member, String name, String cluster, String... options) {
        List<String> program = new ArrayList<>(Tools.lattice());
        program.add("etcd");
        start(program, member, name, cluster, options);
    }

    void start(List<String> program, int member, String name, String cluster, String... options) {
        kill(member);
        List<String> command = command(program, member, name, cluster, options);
        running.put(
                member,
                ServerProcess.start(name, command, Map.of(), path(starts++ + "-" + name + ".log")));
    }

    /// Runs `lattice check-takeover` as the user root, with a member's options.
    Command.Result check(int member, String name, String cluster, String... options) {
        List<String> program = new ArrayList<>(Tools.lattice());
        program.addAll(
                List.of(
                        "check-takeover",
                        "--endpoints=" + client(member),
                        "--user=root:secret",
                        "--work-dir=" + directory,
                        "--"));
        return Command.run(LIMIT, command(program, member, name, cluster, options));
    }

    private List<String> command(
            List<String> program, int member, String name, String cluster, String... options) {
        List<String> command = new ArrayList<>(program);
        command.addAll(
                List.of(
                        "--name=" + name,
                        "--data-dir=" + data(member),
                        "--listen-client-urls=" + client(member),
                        "--advertise-client-urls=" + client(member),
                        "--listen-peer-urls=" + peer(member),
                        "--initial-advertise-peer-urls=" + peer(member),
                        "--initial-cluster=" + cluster));
        command.addAll(List.of(options));
        return command;
    }

    void kill(int member) {
        ServerProcess process = running.remove(member);
        if (process != null) {
            process.close();
        }
    }

    /// Starts a real etcd, after killing what ran as that member.
    void startEtcd(int member, String name, String cluster, String... options) {
        start(List.of(Tools.pinned("etcd").toString()), member, name, cluster, options);
    }

    /// Stops a member with SIGTERM.
    void stop(int member) {
        running.remove(member).terminate(LIMIT);
    }

    Etcdctl etcdctl(int member) {
        return new Etcdctl(client(member), null);
    }

    /// Repeats a command until it succeeds, and returns its output.
    String await(int member, String... arguments) {
        String[] out = new String[1];
        Await.until(
                "etcdctl " + String.join(" ", arguments) + " succeeds",
                LIMIT,
                () -> {
                    var result = etcdctl(member).run(arguments);
                    out[0] = result.out();
                    return result.exit() == 0;
                },
                this::logTails);
        return out[0];
    }

    void awaitLog(int member, String text) {
        Await.until(
                "the log says: " + text,
                LIMIT,
                () -> running.get(member).logText().contains(text),
                this::logTails);
    }

    /// Waits until a GET of the URL has an HTTP status.
    void awaitStatus(String url, int status) {
        List<String> curl =
                List.of(
                        "curl",
                        "-s",
                        "--noproxy",
                        "*",
                        "-o",
                        "/dev/null",
                        "-w",
                        "%{http_code}",
                        url);
        Await.until(
                url + " answers " + status,
                LIMIT,
                () -> Command.run(LIMIT, curl).out().equals(Integer.toString(status)),
                this::logTails);
    }

    /// Returns the header of a serializable read.
    JsonObject header(int member) {
        return JsonParser.parseString(await(member, "get", "k", "--consistency=s", "-w", "json"))
                .getAsJsonObject()
                .getAsJsonObject("header");
    }

    String id(int member) {
        return header(member).get("member_id").getAsBigInteger().toString(16);
    }

    String logTails() {
        return running.values().stream().map(it -> it.logTail(25)).collect(Collectors.joining());
    }

    @Override
    public void close() {
        running.values().forEach(ServerProcess::close);
    }
}
