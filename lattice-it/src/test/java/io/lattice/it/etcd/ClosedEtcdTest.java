package io.lattice.it.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Clusters;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Ports;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.TestCertificates;
import io.lattice.it.cluster.Tools;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// A cluster that runs as `bin/etcd` is closed, restored with etcd's tools, and extended.
@Tag("faults")
class ClosedEtcdTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Duration LIMIT = Duration.ofSeconds(90);

    private final TestCertificates tls =
            TestCertificates.create(CLUSTERS.directory("tls"), List.of("127.0.0.1"));

    private record Member(String name, String url, String peer) {
        Member(String name, String host) {
            this(
                    name,
                    "https://" + host + ":" + Ports.free(),
                    "https://" + host + ":" + Ports.free());
        }

        String options(String folder, String others) {
            return " --name=%s --initial-advertise-peer-urls=%s --data-dir=%s --initial-cluster=%1$s=%2$s%s"
                    .formatted(name, peer, CLUSTERS.directory(folder), others);
        }
    }

    @Test
    void itStaysClosedAfterARestoreAndAdmitsANewMember() {
        Member first = new Member("server", "127.0.0.1");
        Member added = new Member("added", "127.0.0.2");
        tls.issueClient("added", "IP:127.0.0.2");
        tls.issueClient("application", "DNS:application");
        tls.issueClient("stranger", "DNS:stranger");
        Path snapshot = CLUSTERS.directory("saved.db");
        try (ServerProcess server = start(first, first.options("original", ""))) {
            await(server, Tools.lattice(), "cluster close --admin=client" + as("client", first));
            run(Tools.lattice(), "tenant set default --identity=application" + as("client", first))
                    .orThrow();
            assertClosed(server, first);
            run(tool("etcdctl"), "snapshot save " + snapshot + as("application", first)).orThrow();
        }

        run(tool("etcdutl"), "snapshot restore " + snapshot + first.options("restored", ""))
                .orThrow();

        try (ServerProcess server = start(first, first.options("restored", ""))) {
            assertClosed(server, first);
            await(
                    server,
                    tool("etcdctl"),
                    "member add added --peer-urls=" + added.peer + as("client", first));
            try (ServerProcess joining =
                    start(
                            added,
                            added.options("added", ",server=" + first.peer)
                                    + " --initial-cluster-state=existing")) {
                assertClosed(joining, added);
            }
        }
    }

    private void assertClosed(ServerProcess server, Member member) {
        await(server, tool("etcdctl"), "put key value" + as("application", member));
        assertThat(run(tool("etcdctl"), "get key" + as("stranger", member)).err())
                .contains("the cluster is closed");
    }

    private ServerProcess start(Member member, String options) {
        String words =
                "etcd%s --listen-client-urls=%s --advertise-client-urls=%2$s --listen-peer-urls=%s"
                        .formatted(options, member.url, member.peer);
        String files =
                " --cert-file=%s.crt --key-file=%1$s.key --trusted-ca-file=%s --client-cert-auth"
                        .formatted(tls.folder().resolve(member.name), tls.ca());
        // On loopback, the member at 127.0.0.2 calls from 127.0.0.1, which etcd would refuse too.
        String anyAddress = " --peer-skip-client-san-verification";
        return ServerProcess.start(
                member.name,
                command(
                        Tools.lattice(),
                        words + files + files.replace(" --", " --peer-") + anyAddress),
                Map.of(),
                CLUSTERS.directory(member.name + ".log"));
    }

    private String as(String certificate, Member member) {
        return " --cert=%s.crt --key=%1$s.key --cacert=%s --endpoints=%s"
                .formatted(tls.folder().resolve(certificate), tls.ca(), member.url);
    }

    private static List<String> tool(String name) {
        return List.of(Tools.pinned(name).toString());
    }

    private static List<String> command(List<String> program, String words) {
        return Stream.concat(program.stream(), Stream.of(words.split(" "))).toList();
    }

    private static Command.Result run(List<String> program, String words) {
        return Command.run(LIMIT, command(program, words));
    }

    private static void await(ServerProcess server, List<String> program, String words) {
        Await.until(words, LIMIT, () -> run(program, words).exit() == 0, () -> server.logTail(30));
    }
}
