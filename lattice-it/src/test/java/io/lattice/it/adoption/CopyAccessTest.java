package io.lattice.it.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.lattice.it.Clusters;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NodeClient;
import io.lattice.it.cluster.NodeSpec;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.admin.AdminGrpc;
import io.lattice.proto.admin.AdoptionStatus;
import io.lattice.proto.admin.CancelAdoptionRequest;
import io.lattice.proto.admin.DescribeAdoptionRequest;
import io.lattice.proto.admin.SwitchAdoptionRequest;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.SnapshotRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/// A copy admits no client that its etcd would refuse, and changes that etcd only if the nodes are configured to relay writes.
@Tag("faults")
class CopyAccessTest {
    @RegisterExtension static final Clusters clusters = new Clusters();

    private static final RangeRequest READ =
            RangeRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("k"))
                    .setSerializable(true)
                    .build();

    @TempDir Path folder;

    private static void restart(TestCluster lattice, UnaryOperator<String> change)
            throws IOException {
        Path config = lattice.node(0).config();
        lattice.takeDown(0);
        Files.writeString(config, change.apply(Files.readString(config)));
        for (String mark : List.of("CLOSED", "ADMINISTRATORS")) {
            Files.deleteIfExists(lattice.node(0).stores().getFirst().resolve(mark));
        }
        lattice.startNode(0);
    }

    private static void requireRefused(Channel client, String reason) {
        var kv = KVGrpc.newBlockingStub(client);
        assertThatThrownBy(() -> kv.range(READ)).hasMessageContaining(reason);
        assertThatThrownBy(() -> kv.put(Trial.put("k", 1).build())).hasMessageContaining(reason);
        assertThatThrownBy(() ->
                        MaintenanceGrpc.newBlockingStub(client)
                                .snapshot(SnapshotRequest.getDefaultInstance())
                                .next())
                .hasMessageContaining(reason);
    }

    @Test
    void aCopyChangesEtcdOnlyAfterTheRelayIsTurnedOn() throws IOException {
        TestCluster etcd = clusters.plain("relay-etcd", new EtcdKind(true), 1);
        String relaying = Trial.source("prod", etcd.endpoints());
        String source = relaying.replace("relay_writes = true\n", "");
        Trial trial =
                new Trial(etcd, clusters.plain("relay", new LatticeKind(source), 1), "default");
        etcd.client(0).grantWithKeys(7, 600, "leased", 1);
        long revision = etcd.client(0).revision();
        trial.start("prod");
        trial.awaitEqual();
        var kv = KVGrpc.newBlockingStub(trial.copy(0));

        assertThatThrownBy(() -> kv.put(Trial.put("k", 1).build()))
                .hasMessageContaining("read-only copy");
        assertThatThrownBy(() ->
                        LeaseGrpc.newBlockingStub(trial.copy(0))
                                .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(60).build()))
                .hasMessageContaining("read-only copy");
        assertThatThrownBy(
                        () -> {
                            try (Witness holder = new Witness(trial.copy(0))) {
                                var _ = holder.renew(7);
                            }
                        })
                .hasMessageContaining("read-only copy");
        assertThat(trial.run("adopt", "status").out()).contains("Writes:  refused");
        assertThat(etcd.client(0).revision()).isEqualTo(revision);

        restart(trial.lattice(), text -> text.replace(source, relaying));
        trial.lattice().awaitReady();

        trial.awaitRelayedWrite(0);
        assertThat(etcd.client(0).revision()).isGreaterThan(revision);
    }

    @Test
    void theCopyOfAnEtcdWithCertificatesStaysClosedWhileTheClusterIsLoosened() throws IOException {
        TestCluster etcd = clusters.secure("closed-etcd", new EtcdKind(true), 1);
        String source = Trial.secureSource("prod", etcd);
        String named = "[admin]\nidentities = [\"client\"]\n";
        String closed = "[tenants]\ndefault_tenant_open = false\n";
        TestCluster lattice = clusters.secure("closed", new LatticeKind(source + named), 1);
        Trial trial = new Trial(etcd, lattice, "default");
        Objects.requireNonNull(lattice.tls()).issueClient("stranger", "IP:127.0.0.1");
        trial.etcdctl("put", "k", "secret");

        assertThatThrownBy(() -> trial.start("prod")).hasMessageContaining("this cluster is open");
        restart(lattice, text -> text + closed);
        lattice.awaitReady();
        trial.start("prod");
        trial.await("the copy is verified", AdoptionStatus::getVerified);

        restart(lattice, text -> text.replace(closed, ""));
        lattice.awaitReady();

        requireRefused(lattice.client(0, "stranger").channel(), "requires a client certificate");
        assertThat(lattice.client(0).kv(30).range(READ).getCount()).isEqualTo(1);
        assertThat(trial.run("adopt", "switch", "--force").err()).contains("this cluster is open");

        restart(
                lattice,
                text ->
                        text.replace(source, "")
                                .replace(named, "")
                                .replace("https://", "http://")
                                .replaceFirst(
                                        "tls_chain_path.*\n.*\nclient_ca_path.*",
                                        "insecure = true"));

        NodeSpec node = lattice.node(0);
        try (NodeClient plain = NodeClient.connect(node.host(), node.clientPort(), null)) {
            var admin = AdminGrpc.newBlockingStub(plain.channel());
            DescribeAdoptionRequest describe = DescribeAdoptionRequest.getDefaultInstance();
            Await.until(
                    "the status names the port",
                    Trial.LIMIT,
                    () ->
                            plain.statusProbe().getLeader() != 0
                                    && admin.describeAdoption(describe)
                                            .getProblem()
                                            .contains("client port"),
                    lattice::logTails);
            requireRefused(plain.channel(), "does not check certificates");
            assertThatThrownBy(() ->
                            admin.switchAdoption(
                                    SwitchAdoptionRequest.newBuilder().setFence(1).build()))
                    .hasMessageContaining("only a named administrator");
            long id = admin.describeAdoption(describe).getAdoption().getId();
            CancelAdoptionRequest cancel =
                    CancelAdoptionRequest.newBuilder().setId(id).setForce(true).build();
            assertThat(admin.cancelAdoption(cancel).getState())
                    .isIn(AdoptionStatus.State.CANCELLING, AdoptionStatus.State.NONE);
        }
        assertThat(etcd.client(0).revision()).isEqualTo(2);
    }

    @Test
    void theCopyOfAnEtcdWithPasswordsTakesNoUserFromACertificate() throws IOException {
        TestCluster etcd = clusters.plain("users-etcd", new EtcdKind(true), 1);
        String source =
                Trial.source("prod", etcd.endpoints())
                        + "password_path = \"%s\"\n"
                                .formatted(Files.writeString(folder.resolve("password"), "secret"));
        TestCluster lattice = Trial.closedCluster(clusters, "users", source, 1);
        Trial trial = new Trial(etcd, lattice, Trial.LISTED);
        Objects.requireNonNull(lattice.tls()).issueClient("root", "DNS:" + Trial.LISTED);
        trial.etcdctl("put", "k", "secret");
        trial.etcdctl("user", "add", "root:secret");
        trial.etcdctl("user", "grant-role", "root", "root");
        trial.etcdctl("auth", "enable");
        trial.start("prod");
        trial.await("the copy is verified", AdoptionStatus::getVerified);

        requireRefused(lattice.client(0, "root").channel(), "user name is empty");
        assertThat(KVGrpc.newBlockingStub(trial.as("root", "secret", 0)).range(READ).getCount())
                .isEqualTo(1);
        assertThat(trial.runOnCluster("cluster", "open", "--yes").err())
                .contains("Finish or cancel the adoption first");

        restart(lattice, text -> text.replace("[cluster]\n", "[cluster]\ninsecure = true\n"));
        lattice.awaitReady();

        requireRefused(trial.copy(0), "the Raft port of node");
    }
}
