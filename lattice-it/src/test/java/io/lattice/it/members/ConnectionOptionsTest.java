package io.lattice.it.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Clusters;
import io.lattice.it.Needs;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NodeSpec;
import io.lattice.it.cluster.Ports;
import io.lattice.it.cluster.TestCertificates;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// How `cp`, `migrate` and `resize` connect. Each runs with etcdctl's variables set for another cluster, and
/// with endpoints that have no scheme. Only `resize` takes its login from those variables.
@Tag(Needs.GO)
class ConnectionOptionsTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final String PASSWORD = "se:cret";

    @Test
    void cpAndMigrateUseTlsExactlyIfTheirOptionsNameCertificates() {
        TestCluster secure = CLUSTERS.secure("secure", new EtcdKind(false), 1);
        TestCluster plain = CLUSTERS.plain("plain", new EtcdKind(false), 1);
        Etcdctl.of(secure, 0)
                .run(
                        "put",
                        "/clustor/v1/groups/g1",
                        "{\"replicas\": [{\"nodeId\": \"n1\", \"raftAddress\": \"h1:2380\"}]}")
                .orThrow();
        Etcdctl.of(secure, 0)
                .run("put", "/clustor/v1/tenants/acme", "{\"routingEpoch\": 1, \"group\": \"g1\"}")
                .orThrow();

        Command.Result original =
                lattice(certificates(secure, "--"), "cp", "show", "--endpoints=" + bare(secure));
        lattice(
                        certificates(secure, "--from-"),
                        "migrate",
                        "--once",
                        "--bump-revision=0",
                        "--from=" + bare(secure),
                        "--to=" + bare(plain))
                .orThrow();
        Command.Result copy = lattice(List.of(), "cp", "show", "--endpoints=" + bare(plain));

        assertThat(original.orThrow().out()).contains("acme").isEqualTo(copy.orThrow().out());
        assertThat(lattice(List.of(), "cp", "show").err())
                .contains("the control plane is not specified");
    }

    @Test
    @Tag("faults")
    void resizeTakesCertificatesOrACaAndALogin() throws IOException {
        TestCluster cluster =
                CLUSTERS.prepare(
                        TestCluster.Plan.secure(new LatticeKind(), 1, CLUSTERS.directory("users")));
        Path config = cluster.node(0).config();
        Files.writeString(
                config,
                Files.readString(config)
                        .replace(
                                "[listeners.grpc]",
                                "[listeners.grpc]\nclient_certificates = \"optional\""));
        cluster.startAll();
        cluster.awaitReady();
        Etcdctl etcdctl = Etcdctl.of(cluster, 0);
        String ca = "--cacert=" + Objects.requireNonNull(cluster.tls()).ca();
        String learner = "https://127.0.0.1:" + Ports.free();

        shrink(cluster, certificates(cluster, "--")).orThrow();
        shrink(cluster, List.of(ca)).orThrow();

        etcdctl.run("member", "add", "n2", "--learner", "--peer-urls=" + learner).orThrow();
        etcdctl.run("user", "add", "root", "--new-user-password=" + PASSWORD).orThrow();
        etcdctl.run("auth", "enable").orThrow();

        assertThat(shrink(cluster, List.of(ca, "--user=root", "--password=wrong")).err())
                .contains("the cluster refuses", "authentication failed");
        // The Jobs of the Helm chart pass the login in the variables.
        shrink(cluster, List.of(ca)).orThrow();
        assertThat(shrink(cluster, List.of(ca, "--user=root")).orThrow().out()).contains("done");
        assertThat(etcdctl.run("--user=root:" + PASSWORD, "member", "list").orThrow().out())
                .hasLineCount(1);
        shrink(cluster, List.of(ca, "--user=root:" + PASSWORD)).orThrow();
    }

    @Test
    @Tag("faults")
    void anEndpointThatAcceptsAndNeverRespondsIsPassedOver() throws IOException {
        TestCluster secure = CLUSTERS.secure("source", new EtcdKind(false), 1);
        TestCluster plain = CLUSTERS.plain("target", new EtcdKind(false), 1);
        Etcdctl.of(secure, 0).run("put", "key", "copied").orThrow();

        try (ServerSocket frozen = new ServerSocket(0, 0, InetAddress.ofLiteral("127.0.0.1"))) {
            String first = "127.0.0.1:" + frozen.getLocalPort() + ",";
            lattice(
                            certificates(secure, "--from-"),
                            "migrate",
                            "--once",
                            "--bump-revision=0",
                            "--from=" + first + bare(secure),
                            "--to=" + first + bare(plain))
                    .orThrow();
        }

        assertThat(Etcdctl.of(plain, 0).run("get", "key").out()).contains("copied");
    }

    private static Command.Result shrink(TestCluster cluster, List<String> options) {
        NodeSpec node = cluster.node(0);
        return lattice(
                options,
                "resize",
                "--shrink-from=2",
                "--before-restart",
                "--endpoints=" + bare(cluster),
                "--peer-urls=" + node.host() + ":" + node.raftPort());
    }

    private static String bare(TestCluster cluster) {
        return URI.create(cluster.clientUrl(0)).getAuthority();
    }

    private static List<String> certificates(TestCluster cluster, String prefix) {
        TestCertificates tls = Objects.requireNonNull(cluster.tls());
        return List.of(
                prefix + "cacert=" + tls.ca(),
                prefix + "cert=" + tls.clientCertificate(),
                prefix + "key=" + tls.clientKey());
    }

    private static Command.Result lattice(List<String> options, String... arguments) {
        List<String> command =
                new ArrayList<>(
                        List.of(
                                "env",
                                "ETCDCTL_ENDPOINTS=no endpoint",
                                "ETCDCTL_CACERT=missing",
                                "ETCDCTL_CERT=missing",
                                "ETCDCTL_KEY=missing",
                                "ETCDCTL_USER=root",
                                "ETCDCTL_PASSWORD=" + PASSWORD));
        command.addAll(Tools.lattice());
        command.addAll(List.of(arguments));
        command.addAll(options);
        return Command.run(Machines.LIMIT, command);
    }
}
