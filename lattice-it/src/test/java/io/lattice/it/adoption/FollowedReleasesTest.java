package io.lattice.it.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.it.Clusters;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NodeClient;
import io.lattice.it.cluster.TestCertificates;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.admin.AdoptionStatus;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.LeaseRevokeRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Three nodes follow three members of each release, with mutual TLS and users, while both sides lose members.
@Tag("faults")
class FollowedReleasesTest {
    /// This round has a large value, and a deletion that etcd sends in fragments.
    private static final int LARGE_ROUND = 4;

    @RegisterExtension static final Clusters clusters = new Clusters();

    @TempDir Path folder;

    @ParameterizedTest
    @ValueSource(strings = {"etcd-3.5", "etcd-3.6", "etcd"})
    void theCopyStaysEqual(String program) throws IOException {
        Path backup = Files.createDirectory(folder.resolve("backup"));
        TestCluster etcd = clusters.secure(program, new EtcdKind(true, 0, program), 3);
        Trial trial =
                new Trial(
                        etcd,
                        clusters.plain(
                                "following-" + program,
                                new LatticeKind(
                                        Trial.tenant("copy")
                                                + Trial.backup(backup)
                                                + source("prod", etcd, "root", "\ufeffsecret\r\n")
                                                + source("wrong", etcd, "root", "guess")
                                                + source("weak", etcd, "app", "one")),
                                3),
                        "copy");
        for (String command :
                List.of(
                        "user add root:secret",
                        "user grant-role root root",
                        "user add client --no-password",
                        "user grant-role client root",
                        "user add app:one",
                        "auth enable")) {
            trial.etcdctl(command.split(" "));
        }
        write(trial, 1);
        trial.etcdctl("compact", "--physical", "12");

        assertThatThrownBy(() -> trial.start("wrong"))
                .hasMessageContaining("invalid user ID or password");
        assertThatThrownBy(() -> trial.start("weak")).hasMessageContaining("the role root");
        assertThat(trial.status().getState()).isEqualTo(AdoptionStatus.State.NONE);
        trial.start("prod");
        trial.awaitEqual();

        int leader = trial.lattice().killLeader();
        write(trial, 2);
        trial.lattice().startNode(leader);
        trial.lattice().awaitReady();
        trial.awaitEqual();

        String followed = trial.status().getAdoption().getReport().getEndpoint();
        int member =
                IntStream.range(0, 3)
                        .filter(i -> etcd.clientUrl(i).equals(followed))
                        .findAny()
                        .orElseThrow();
        etcd.pause(member);
        write(trial, 3);
        trial.awaitEqual();
        etcd.kill(member);
        etcd.startNode(member);
        etcd.awaitReady();

        trial.etcdctl("compact", "--physical", Long.toString(trial.status().getRevision()));
        trial.etcdctl("user", "delete", "app");
        trial.etcdctl("user", "add", "later:two");
        Await.until(
                "the new user can log in",
                Trial.LIMIT,
                () -> !trial.token("later", "two").isEmpty());
        assertThatThrownBy(() -> trial.token("app", "one"))
                .hasMessageContaining("authentication failed");
        trial.awaitEqual();
        write(trial, LARGE_ROUND);
        trial.awaitEqual();
        Await.until("only the living leases are left", Trial.LIMIT, () -> trial.leases() == 8);
        assertThat(trial.etcdctl("alarm", "list")).isEmpty();
        restoreFrom(backup, trial);
    }

    private void restoreFrom(Path backup, Trial trial) throws IOException {
        Path snapshot = folder.resolve("etcd.db");
        int hash = trial.etcd().client(0).hashKv(0).getHash();
        var _ = trial.run("backup", "now").orThrow();

        var _ =
                trial.run("backup", "restore", "--from=" + backup, "--output=" + snapshot)
                        .orThrow();
        trial.restoreEtcd(snapshot);

        assertThat(trial.etcd().client(0).hashKv(0).getHash()).isEqualTo(hash);
        assertThat(trial.etcdctl("user", "list")).contains("later");
        trial.awaitProblem("etcd was restored");
    }

    private String source(String name, TestCluster etcd, String user, String password)
            throws IOException {
        TestCertificates tls = Objects.requireNonNull(etcd.tls());
        return Trial.source(name, etcd.endpoints())
                + """
                tls_ca_path = "%s"
                tls_chain_path = "%s"
                tls_key_path = "%s"
                user = "%s"
                password_path = "%s"
                """
                        .formatted(
                                tls.ca(),
                                tls.clientCertificate(),
                                tls.clientKey(),
                                user,
                                Files.writeString(folder.resolve(name), password));
    }

    /// Leaves two more leases, and ends with a deletion.
    private static void write(Trial trial, int round) {
        NodeClient client = trial.etcd().client(trial.etcd().awaitLeader());
        for (int i = 0; i < 20; i++) {
            var _ =
                    client.kv(30)
                            .put(
                                    Trial.put(
                                                    "key" + i % 7,
                                                    round == LARGE_ROUND && i == 9 ? 1_200_000 : i)
                                            .build());
        }
        client.grantWithKeys(10L * round, 3_600, "kept" + round, 3);
        client.grantWithKeys(10L * round + 1, 3_600, "none", 0);
        client.grantWithKeys(
                10L * round + 2, 3_600, "k".repeat(2_000), round == LARGE_ROUND ? 1_200 : 3);
        var _ =
                LeaseGrpc.newBlockingStub(client.channel())
                        .leaseRevoke(
                                LeaseRevokeRequest.newBuilder().setID(10L * round + 2).build());
    }
}
