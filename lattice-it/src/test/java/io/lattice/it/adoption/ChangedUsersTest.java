package io.lattice.it.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.lattice.cp.client.Channels;
import io.lattice.it.Clusters;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NodeClient;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.admin.AdoptionStatus;
import io.lattice.proto.etcdserverpb.AuthEnableRequest;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.etcdserverpb.AuthUserChangePasswordRequest;
import io.lattice.proto.etcdserverpb.AuthUserDeleteRequest;
import io.lattice.proto.etcdserverpb.HashKVRequest;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.RangeRequest;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// A change of etcd's users holds in the copy at once, although it is copied later.
@Tag("faults")
class ChangedUsersTest {
    @RegisterExtension static final Clusters clusters = new Clusters();

    private static final ByteString KEY = ByteString.copyFromUtf8("k");
    private static final RangeRequest READ = RangeRequest.newBuilder().setKey(KEY).build();
    private static final RangeRequest LOCAL_READ = READ.toBuilder().setSerializable(true).build();

    /// Follows an etcd in which Lattice's certificate has the role root, so enabling authentication does not shut it out.
    private static Trial follow(String name, String program, String... commands) {
        TestCluster etcd = clusters.secure(name + "-" + program, new EtcdKind(true, 0, program), 1);
        Trial trial =
                new Trial(
                        etcd,
                        clusters.plain(
                                name + "-copy-" + program,
                                new LatticeKind(
                                        Trial.tenant("copy") + Trial.secureSource("prod", etcd)),
                                1),
                        "copy");
        return start(trial, commands);
    }

    private static Trial start(Trial trial, String... commands) {
        Stream.concat(
                        Stream.of(
                                "put k v",
                                "user add root:secret",
                                "user grant-role root root",
                                "user add client --no-password",
                                "user grant-role client root"),
                        Stream.of(commands))
                .forEach(command -> trial.etcdctl(command.split(" ")));
        trial.start("prod");
        trial.await("the copy is verified", AdoptionStatus::getVerified);
        return trial;
    }

    private static AuthGrpc.AuthBlockingStub users(Trial trial) {
        return AuthGrpc.newBlockingStub(trial.etcd().client(0).channel());
    }

    /// Makes several kinds of calls at the same time, before the leader's next poll if possible.
    private static void requireHeld(Channel client) {
        var kv = KVGrpc.newFutureStub(client);
        List<Future<?>> calls =
                List.of(
                        kv.range(READ),
                        kv.range(LOCAL_READ),
                        kv.put(Trial.put("k", 9).build()),
                        LeaseGrpc.newFutureStub(client)
                                .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(60).build()),
                        MaintenanceGrpc.newFutureStub(client)
                                .hashKV(HashKVRequest.getDefaultInstance()));

        assertThatThrownBy(() -> new Witness(client).close()).hasMessageContaining("UNAVAILABLE");
        assertThat(calls)
                .allSatisfy(call ->
                        assertThatThrownBy(call::get).hasMessageContaining("cannot relay calls"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"etcd-3.5", "etcd"})
    void enablingAuthenticationShutsOutAnonymousClients(String program) throws IOException {
        Trial trial = follow("enabled", program);
        var kv = KVGrpc.newBlockingStub(trial.copy(0));
        assertThat(kv.range(READ).getCount()).isEqualTo(1);
        Path obstacle = trial.blockSnapshots();

        var _ = users(trial).authEnable(AuthEnableRequest.getDefaultInstance());

        requireHeld(trial.copy(0));
        Files.delete(obstacle);
        trial.await("the users are copied", AdoptionStatus::getVerified);
        assertThatThrownBy(() -> kv.range(LOCAL_READ)).hasMessageContaining("user name is empty");
        assertThat(trial.etcd().client(0).revision()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aTokenIsRefusedAtOnceIfItsUserIsDeletedOrGetsANewPassword(boolean deleted)
            throws Exception {
        Trial trial =
                follow(
                        "token-" + deleted,
                        "etcd",
                        "user add gone:one",
                        "user grant-role gone root",
                        "auth enable");
        trial.etcd().client(0).grantWithKeys(7, 600, "none", 0);
        Channel gone = trial.as("gone", "one", 0);
        Path obstacle = trial.blockSnapshots();
        try (Witness holder = new Witness(gone)) {
            assertThat(holder.renew(7)).isEqualTo(600);

            if (deleted) {
                var _ =
                        users(trial)
                                .userDelete(
                                        AuthUserDeleteRequest.newBuilder().setName("gone").build());
            } else {
                var _ =
                        users(trial)
                                .userChangePassword(
                                        AuthUserChangePasswordRequest.newBuilder()
                                                .setName("gone")
                                                .setPassword("two")
                                                .build());
            }

            requireHeld(gone);
            assertThatThrownBy(() -> holder.renew(7)).hasMessageContaining("UNAVAILABLE");
        }
        Files.delete(obstacle);
        trial.await("the users are copied", AdoptionStatus::getVerified);
        assertThatThrownBy(() -> trial.token("gone", "one"))
                .hasMessageContaining("authentication failed");
        assertThat(trial.etcd().client(0).revision()).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource({"etcd-3.5, true", "etcd, false"})
    void aTokenKeepsItsLeaseWhileVisibleChangesExplainEveryRevision(
            String program, boolean recreated) throws Exception {
        Trial trial =
                follow(
                        "visible",
                        program,
                        "role add root",
                        "role add old",
                        "user add gone:one",
                        "user add app:one",
                        "user grant-role app root",
                        "user add plain:one",
                        "auth enable");
        trial.etcd().client(0).grantWithKeys(7, 600, "none", 0);
        trial.blockSnapshots();

        try (Witness holder = new Witness(trial.as("app", "one", 0))) {
            for (String change :
                    List.of(
                            "user add other:two",
                            "role add new",
                            "role grant-permission new read k",
                            "role grant-permission old read k",
                            "user grant-role other new",
                            "user grant-role app old",
                            "user delete gone")) {
                trial.etcdctl(change.split(" "));
                assertThat(holder.renew(7)).as(change).isEqualTo(600);
            }

            trial.await(
                    "the change is known",
                    status -> status.getAdoption().getReport().getUsersOutdated());
            var renewals =
                    LeaseGrpc.newBlockingV2Stub(trial.as("plain", "one", 0)).leaseKeepAlive();
            renewals.write(LeaseKeepAliveRequest.newBuilder().setID(7).build());
            assertThat(renewals.read().getTTL()).isEqualTo(600);
            renewals.cancel("the lease is renewed", null);
            assertThatThrownBy(() -> trial.token("gone", "one"))
                    .hasMessageContaining("cannot relay calls");

            if (recreated) {
                trial.etcdctl("user", "delete", "app");
                trial.etcdctl("user", "add", "app:two");
                trial.etcdctl("user", "grant-role", "app", "root");
            } else {
                var _ =
                        users(trial)
                                .userChangePassword(
                                        AuthUserChangePasswordRequest.newBuilder()
                                                .setName("app")
                                                .setPassword("two")
                                                .build());
            }
            assertThatThrownBy(() -> holder.renew(7)).hasMessageContaining("UNAVAILABLE");
        }
    }

    @Test
    void aCertificateKeepsItsLeaseUnlessItsOwnUserLosesAccess() throws Exception {
        TestCluster etcd = clusters.secure("certified-etcd", new EtcdKind(true), 1);
        String access =
                "[admin]\nidentities = [\"client\"]\n[tenants.tenant.copy]\nidentities = [\"app\"]\n";
        TestCluster lattice =
                clusters.secure(
                        "certified", new LatticeKind(access + Trial.secureSource("prod", etcd)), 1);
        Trial trial =
                start(
                        new Trial(etcd, lattice, "copy"),
                        "role add all",
                        "role grant-permission all readwrite --prefix  --",
                        "user add app --no-password",
                        "user grant-role app all",
                        "auth enable");
        etcd.client(0).grantWithKeys(7, 600, "lock", 1);
        lattice.tls().issueClient("app", "DNS:app");
        ManagedChannel app =
                Channels.builder(
                                URI.create(lattice.clientUrl(0)),
                                lattice.tls().clientContext("app"))
                        .build();
        trial.blockSnapshots();

        try (Witness holder = new Witness(app)) {
            trial.etcdctl("user", "add", "other:one");
            assertThat(holder.renew(7)).isEqualTo(600);

            trial.etcdctl("user", "revoke-role", "app", "all");
            assertThatThrownBy(() -> holder.renew(7)).hasMessageContaining("UNAVAILABLE");
        } finally {
            app.shutdownNow();
        }
    }

    @Test
    @OwnProcesses
    void aRestoredEtcdWithOtherUsersAtTheSameRevisionConfirmsNobody(@TempDir Path folder)
            throws Exception {
        Trial trial =
                follow(
                        "restored",
                        "etcd",
                        "user add app:one",
                        "user grant-role app root",
                        "auth enable");
        NodeClient etcd = trial.etcd().client(0);
        etcd.grantWithKeys(7, 600, "none", 0);
        Path snapshot = folder.resolve("etcd.db");
        trial.etcdctl("snapshot", "save", snapshot.toString());
        trial.etcdctl("user", "add", "lost:two");
        Await.until("the user is copied", Trial.LIMIT, () -> !trial.token("lost", "two").isEmpty());
        Channel app = trial.as("app", "one", 0);
        Path obstacle = trial.blockSnapshots();

        try (Witness holder = new Witness(app)) {
            assertThat(holder.renew(7)).isEqualTo(600);
            trial.lattice().pause(0);
            long formerIndex = etcd.status().getRaftIndex();
            trial.restoreEtcd(snapshot);
            trial.etcdctl("user", "delete", "app");
            Trial.passRaftIndex(etcd, formerIndex);
            trial.lattice().resume(0);

            requireHeld(app);
            assertThatThrownBy(() -> holder.renew(7)).hasMessageContaining("UNAVAILABLE");
        }
        Files.delete(obstacle);
        trial.await("the users are copied", AdoptionStatus::getVerified);
        assertThatThrownBy(() -> trial.token("app", "one"))
                .hasMessageContaining("authentication failed");
    }

    @Test
    void onlyRootReadsTheCopyWhileEtcdCannotConfirmItsUsers(@TempDir Path folder)
            throws IOException {
        Trial trial =
                follow(
                        "away",
                        "etcd",
                        "user add app:one",
                        "user grant-role app root",
                        "auth enable");
        var app = KVGrpc.newBlockingStub(trial.as("app", "one", 0));
        assertThat(app.range(LOCAL_READ).getCount()).isEqualTo(1);
        var root = KVGrpc.newBlockingStub(trial.as("root", "secret", 0));
        Path snapshot = folder.resolve("etcd.db");
        trial.etcdctl("snapshot", "save", snapshot.toString());
        var _ = app.put(Trial.put("k", 1).build());

        trial.etcd().pause(0);
        assertThatThrownBy(() -> app.range(LOCAL_READ)).hasMessageContaining("cannot relay calls");
        assertThat(root.range(LOCAL_READ).getCount()).isEqualTo(1);

        trial.restoreEtcd(snapshot);
        trial.awaitProblem("etcd was restored");
        assertThatThrownBy(() -> app.range(LOCAL_READ))
                .hasMessageContaining("only root may read the copy");
        assertThat(root.range(LOCAL_READ).getCount()).isEqualTo(1);
    }
}
