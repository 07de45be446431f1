package io.lattice.it.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Clusters;
import io.lattice.it.Curl;
import io.lattice.it.Needs;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.Ports;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.TestCertificates;
import io.lattice.it.cluster.Tools;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Clients need certificates, but without `--client-cert-auth` these don't say who they are: JSON calls may log in, others have to.
@Tag(Needs.CURL)
@Tag(Needs.GO)
@Tag("faults")
class CertificateUsersTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Duration LIMIT = Duration.ofSeconds(60);

    private final TestCertificates tls =
            TestCertificates.create(CLUSTERS.directory("tls"), List.of("127.0.0.1"));

    @Test
    void certificatesAreNoUsersUnlessThatIsWanted() {
        List<String> expected = answers("etcd", List.of(Tools.pinned("etcd").toString()));
        List<String> lattice = Stream.concat(Tools.lattice().stream(), Stream.of("etcd")).toList();

        assertThat(answers("lattice", lattice)).isEqualTo(expected);
    }

    private List<String> answers(String name, List<String> program) {
        String url = "https://127.0.0.1:" + Ports.free();
        String peer = "http://127.0.0.1:" + Ports.free();
        Stream<String> options =
                Stream.of(
                        "--name=m",
                        "--data-dir=" + CLUSTERS.directory(name),
                        "--listen-client-urls=" + url,
                        "--advertise-client-urls=" + url,
                        "--listen-peer-urls=" + peer,
                        "--initial-advertise-peer-urls=" + peer,
                        "--initial-cluster=m=" + peer,
                        "--cert-file=" + tls.serverCertificate(),
                        "--key-file=" + tls.serverKey(),
                        "--trusted-ca-file=" + tls.ca(),
                        "--bcrypt-cost=4");
        try (ServerProcess server =
                ServerProcess.start(
                        name,
                        Stream.concat(program.stream(), options).toList(),
                        Map.of(),
                        CLUSTERS.directory(name + ".log"))) {
            Etcdctl etcdctl = new Etcdctl(url, tls);
            Await.until(
                    name + " answers",
                    LIMIT,
                    () -> etcdctl.run("get", "k").exit() == 0,
                    () -> server.logTail(30));
            for (String command :
                    List.of(
                            "user add root:pw",
                            "user grant-role root root",
                            "user add client:pw",
                            "auth enable")) {
                var _ = etcdctl.run(command.split(" ")).orThrow();
            }
            List<String> seen = new ArrayList<>();
            Command.Result nobody = etcdctl.run("get", "k");
            seen.add(nobody.exit() + nobody.err().lines().toList().getLast());
            seen.add(etcdctl.run("get", "k", "--user=root:pw").exit() + "");
            seen.add(
                    status(
                            url + "/v3/auth/authenticate",
                            "{\"name\":\"root\",\"password\":\"pw\"}"));
            seen.add(status(url + "/v3/kv/range", "{\"key\":\"aw==\"}"));
            return seen;
        }
    }

    private String status(String url, String body) {
        return Curl.run(tls, "-o", "/dev/null", "-w", "%{http_code}", url, "-d", body);
    }
}
