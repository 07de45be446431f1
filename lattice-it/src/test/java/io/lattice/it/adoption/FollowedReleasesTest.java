package io.lattice.it.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Channel;
import io.lattice.it.Clusters;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.NodeClient;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.admin.AdoptionStatus;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.etcdserverpb.AuthUserDeleteRequest;
import io.lattice.proto.etcdserverpb.HashKVRequest;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.LeaseRevokeRequest;
import io.lattice.proto.etcdserverpb.LeaseTimeToLiveRequest;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.proto.etcdserverpb.SnapshotRequest;
import io.lattice.proto.store.HashComparison;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Three nodes follow three members of each release, with mutual TLS and users, while both sides lose members.
/// They then relay a user's calls, and switch.
@Tag("faults")
class FollowedReleasesTest {
    /// This round has a large value, and a deletion that is copied in parts.
    private static final int LARGE_ROUND = 4;

    @RegisterExtension static final Clusters clusters = new Clusters();

    @TempDir Path folder;

    @Test
    @OwnProcesses(nodes = 0)
    void theCopyOfTheNewestReleaseAlsoSurvivesAKill() throws Exception {
        theCopyStaysEqualAndTakesOver("etcd");
    }

    @ParameterizedTest
    @ValueSource(strings = {"etcd-3.5", "etcd-3.6"})
    void theCopyStaysEqualAndTakesOver(String program) throws Exception {
        Path backup = Files.createDirectory(folder.resolve("backup"));
        TestCluster etcd = clusters.secure(program, new EtcdKind(true, 0, program), 3);
        Trial.awaitClusterVersion(etcd, program);
        Trial trial =
                new Trial(
                        etcd,
                        Trial.closedCluster(
                                clusters,
                                "following-" + program,
                                Trial.backup(backup)
                                        + source("prod", etcd, "root", "\ufeffsecret\r\n")
                                        + source("wrong", etcd, "root", "guess")
                                        + source("weak", etcd, "app", "one"),
                                3),
                        Trial.LISTED);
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
        assertThatThrownBy(() -> trial.start("weak")).hasMessageContaining("etcd's role root");
        assertThat(trial.status().getState()).isEqualTo(AdoptionStatus.State.NONE);
        trial.start("prod");
        trial.awaitEqual();

        int leader = trial.lattice().makeLeader(0);
        trial.awaitEqual();
        trial.lattice().takeDown(leader);
        trial.lattice().awaitLeader();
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
        trial.etcdctl("role", "add", "team");
        trial.etcdctl("role", "grant-permission", "team", "readwrite", "--prefix", "team/");
        trial.etcdctl("user", "add", "later:two");
        trial.etcdctl("user", "grant-role", "later", "team");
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
        int hash = etcd.client(etcd.awaitLeader()).hashKv(0).getHash();
        Path saved = folder.resolve("etcd.db");
        var _ = trial.run("backup", "now").orThrow();
        var _ = trial.run("backup", "restore", "--from=" + backup, "--output=" + saved).orThrow();

        relayAndSwitch(trial);
        goBack(trial);

        trial.restoreEtcd(saved);
        assertThat(etcd.client(0).hashKv(0).getHash()).isEqualTo(hash);
        assertThat(trial.etcdctl("user", "list")).contains("later");
    }

    private static void relayAndSwitch(Trial trial) throws Exception {
        Channel user = trial.as("later", "two", 1);
        Channel root = trial.as("root", "secret", 2);
        var kv = KVGrpc.newBlockingStub(user);
        var leases = LeaseGrpc.newBlockingStub(user);
        long clusterId = trial.lattice().client(0).status().getHeader().getClusterId();
        try (Witness witness = new Witness(root)) {
            var _ = leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(77).setTTL(600).build());
            ResponseHeader relayed =
                    kv.put(Trial.put("team/a", 1).setLease(77).build()).getHeader();
            assertThat(relayed.getClusterId()).isEqualTo(clusterId);
            assertThat(witness.nextRevision()).isEqualTo(relayed.getRevision());
            assertThat(witness.renew(77)).isEqualTo(600);
            assertThat(witness.renew(78)).isZero();
            assertThatThrownBy(() -> kv.put(Trial.put("other", 1).build()))
                    .hasMessageContaining("permission denied");
            assertThatThrownBy(() ->
                            leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(10).build()))
                    .hasMessageContaining("permission denied");
            assertThatThrownBy(() ->
                            KVGrpc.newBlockingStub(trial.copy(0))
                                    .put(Trial.put("team/b", 1).build()))
                    .hasMessageContaining("permission denied");
            assertThatThrownBy(() ->
                            AuthGrpc.newBlockingStub(root)
                                    .userDelete(
                                            AuthUserDeleteRequest.newBuilder()
                                                    .setName("later")
                                                    .build()))
                    .hasMessageContaining("a copy of a running etcd");
            try (Witness _ =
                    new Witness(trial.etcd().client(trial.etcd().awaitLeader()).channel())) {
                trial.await(
                        "the idle streams are found",
                        status -> status.getBypass().contains("2 open streams"));
                assertThat(trial.run("adopt", "switch").err())
                        .contains("nothing was changed: clients bypass Lattice", "1 open Watch");
            }
            trial.await("a switch is safe", AdoptionStatus::getSwitchable);

            var _ = trial.run("adopt", "switch").orThrow();

            assertThat(kv.put(Trial.put("team/b", 1).build()).getHeader().getRevision())
                    .isEqualTo(relayed.getRevision() + 1);
            assertThat(witness.nextRevision()).isEqualTo(relayed.getRevision() + 1);
            assertThat(witness.renew(77)).isEqualTo(600);
            HashComparison last =
                    trial.await("the switch is verified", AdoptionStatus::getVerified)
                            .getAdoption()
                            .getReport()
                            .getComparison();
            assertThat(last.getRevision()).isEqualTo(relayed.getRevision());
        }
        // A lease from the first round has aged by more than the time in which no client was seen.
        assertThat(
                        leases.leaseTimeToLive(
                                        LeaseTimeToLiveRequest.newBuilder().setID(11).build())
                                .getTTL())
                .isBetween(3_000L, 3_597L);
        var _ = trial.run("adopt", "finish").orThrow();
        assertThatThrownBy(() -> trial.etcd().client(0).kv(30).put(Trial.put("late", 1).build()))
                .hasMessageContaining("corrupt cluster");
    }

    private void goBack(Trial trial) throws IOException {
        var maintenance = MaintenanceGrpc.newBlockingStub(trial.as("root", "secret", 0));
        Path snapshot = folder.resolve("back.db");
        try (OutputStream out = Files.newOutputStream(snapshot)) {
            for (var parts = maintenance.snapshot(SnapshotRequest.getDefaultInstance());
                    parts.hasNext(); ) {
                parts.next().getBlob().writeTo(out);
            }
        }

        trial.restoreEtcd(snapshot);

        assertThat(trial.etcd().client(0).hashKv(0).getHash())
                .isEqualTo(maintenance.hashKV(HashKVRequest.getDefaultInstance()).getHash());
        assertThat(trial.etcdctl("get", "team/b")).startsWith("team/b");
    }

    private String source(String name, TestCluster etcd, String user, String password)
            throws IOException {
        return Trial.secureSource(name, etcd)
                + "user = \"%s\"\npassword_path = \"%s\"\n"
                        .formatted(user, Files.writeString(folder.resolve(name), password));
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
