package io.lattice.it.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.lattice.it.Clusters;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.admin.AdoptionStatus;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.RangeRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.function.Function;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/// A restored etcd that runs beside the original, with its IDs and a higher Raft index, does not pass for it.
@Tag("faults")
class TwinSourceTest {
    @RegisterExtension static final Clusters clusters = new Clusters();

    private static final String FOREIGN = "leads to another etcd with the same cluster ID";
    private static final RangeRequest READ =
            RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();

    @TempDir Path folder;
    @AutoClose private Forwarder address;
    private Trial trial;
    private TestCluster twin;

    private void prepare(String name, int nodes, String lines) throws IOException {
        prepare(
                name,
                "default",
                source -> clusters.plain(name, new LatticeKind(source + lines), nodes));
    }

    /// Starts both etcds, and the cluster that a function makes of the source's section.
    private void prepare(String name, String tenant, Function<String, TestCluster> lattice)
            throws IOException {
        TestCluster etcd = clusters.plain(name + "-etcd", new EtcdKind(false), 1);
        twin = clusters.plain(name + "-twin", new EtcdKind(false), 1);
        address = new Forwarder(etcd);
        String source = Trial.source("prod", address.url()).replace("1s", "1h");
        trial = new Trial(etcd, lattice.apply(source), tenant);
    }

    private void restoreTwin() throws IOException {
        Path snapshot = folder.resolve("etcd.db");
        trial.etcdctl("snapshot", "save", snapshot.toString());
        trial.restoreEtcd(snapshot, twin);
        Trial.passRaftIndex(twin.client(0), 500);
    }

    private static void run(TestCluster etcd, String... commands) {
        for (String command : commands) {
            var _ = new Etcdctl(etcd.endpoints(), null).run(command.split(" ")).orThrow();
        }
    }

    /// Follows the original until the twin's age no longer gives it away.
    private void follow() {
        long later = Instant.now().getEpochSecond() + 3;
        trial.start("prod");
        trial.await(
                "the copy is verified",
                status ->
                        status.getVerified()
                                && status.getAdoption().getReport().getCurrentSecond() > later);
    }

    private void requireNoWrite(int node, TestCluster etcd) {
        long revision = etcd.client(0).revision();
        assertThatThrownBy(() -> trial.lattice().client(node).kv(30).put(Trial.put("k", 1).build()))
                .hasMessageContaining("cannot relay calls");
        assertThat(etcd.client(0).revision()).isEqualTo(revision);
    }

    @Test
    void aTwinWithTheSameLastChangeDoesNotContinueTheCopy() throws IOException {
        prepare("history", 1, "");
        restoreTwin();
        run(trial.etcd(), "put k lost", "put same 1");
        run(twin, "put k new", "put same 1");
        follow();

        address.redirect(twin);
        address.disconnect();

        assertThatThrownBy(() -> trial.lattice().client(0).kv(30).range(READ))
                .hasMessageContaining("lattice adopt status");
        trial.awaitProblem("restored or has lost data: up to revision");
    }

    @Test
    void aTwinWithOtherUsersAtTheSameRevisionConfirmsNobody() throws IOException {
        Path password = Files.writeString(folder.resolve("password"), "secret");
        String login = "password_path = \"%s\"\n".formatted(password);
        prepare(
                "users",
                Trial.LISTED,
                source -> Trial.closedCluster(clusters, "users", source + login, 1));
        run(
                trial.etcd(),
                "user add root:secret",
                "user grant-role root root",
                "user add app:one",
                "user grant-role app root");
        restoreTwin();
        run(trial.etcd(), "user add lost:two", "auth enable");
        run(twin, "user delete app", "auth enable");
        follow();
        var app = KVGrpc.newBlockingStub(trial.as("app", "one", 0));
        RangeRequest local = READ.toBuilder().setSerializable(true).build();
        assertThat(app.range(local).hasHeader()).isTrue();
        Path obstacle = trial.blockSnapshots();

        address.redirect(twin);
        address.disconnect();

        assertThatThrownBy(() -> app.range(local)).hasMessageContaining("cannot relay calls");
        Files.delete(obstacle);
        trial.await("the users are copied", AdoptionStatus::getVerified);
        assertThatThrownBy(() -> trial.token("app", "one"))
                .hasMessageContaining("authentication failed");
    }

    @Test
    @OwnProcesses
    void aNodeThatReachesTheTwinRelaysNothingAndANewLeaderNeedsNoSnapshot() throws IOException {
        prepare("relay", 3, "");
        TestCluster lattice = trial.lattice();
        restoreTwin();
        follow();
        int follower = (lattice.awaitLeader() + 1) % 3;

        address.redirect(twin);
        lattice.kill(follower);
        lattice.startNode(follower);
        Await.until(
                "the node serves",
                Trial.LIMIT,
                () -> lattice.client(follower).statusProbe().getLeader() != 0);

        trial.awaitLog(follower, FOREIGN);
        requireNoWrite(follower, twin);
        address.redirect(trial.etcd());
        trial.awaitRelayedWrite(follower);

        var _ = lattice.killLeader();
        int next = lattice.awaitLeader();
        trial.awaitRelayedWrite(next);
        assertThat(lattice.process(next).logText())
                .doesNotContainPattern("(?s)can relay to.*copies a snapshot");
    }

    @Test
    @OwnProcesses
    void onceAnEqualTwinIsFollowedNoNodeRelaysToTheOriginal() throws IOException {
        prepare("lineage", 3, "");
        TestCluster lattice = trial.lattice();
        int direct = (lattice.awaitLeader() + 1) % 3;
        Path config = lattice.node(direct).config();
        lattice.kill(direct);
        Files.writeString(
                config, Files.readString(config).replace(address.url(), trial.etcd().endpoints()));
        lattice.startNode(direct);
        lattice.awaitReady(direct);
        restoreTwin();
        follow();
        trial.awaitLog(direct, "can relay to");

        address.redirect(twin);
        address.disconnect();
        trial.awaitProblem(FOREIGN);

        lattice.pause(direct);
        trial.await("the twin is followed", AdoptionStatus::getVerified);
        lattice.resume(direct);

        requireNoWrite(direct, trial.etcd());
        trial.awaitRelayedWrite((direct + 1) % 3);
        assertThat(twin.client(0).kv(30).range(READ).getCount()).isEqualTo(1);
    }

    @Test
    void theMetricsOfATwinDoNotMakeASwitchSafe() throws Exception {
        prepare("metrics", 1, "");
        restoreTwin();
        follow();

        try (Witness _ = new Witness(trial.etcd().client(0).channel())) {
            trial.await(
                    "the client is found", status -> status.getBypass().contains("2 open streams"));
            address.redirect(twin);
            address.redirectScrapes(twin);

            trial.await(
                    "the page is refused",
                    status -> status.getBypass().contains("do not count Lattice's own calls"));
            assertThat(trial.run("adopt", "switch").err()).contains("nothing was changed");
        }
        address.redirect(trial.etcd());
        address.redirectScrapes(trial.etcd());
        trial.await("a switch is safe", AdoptionStatus::getSwitchable);
    }

    @Test
    void clientsAreRelayedWhileTheFeatureLevelIsHeld() throws IOException {
        prepare("held", 1, "[upgrade]\nheld_level = 6\n");
        follow();

        address.disconnect();

        trial.awaitRelayedWrite(0);
        assertThat(trial.status().getAdoption().getReport().getLineage()).isZero();
    }
}
