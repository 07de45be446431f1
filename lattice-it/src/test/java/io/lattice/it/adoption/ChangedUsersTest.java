package io.lattice.it.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.lattice.it.Clusters;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.EtcdKind;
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
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.RangeRequest;
import java.io.IOException;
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
                        Trial.closedCluster(
                                clusters,
                                name + "-copy-" + program,
                                Trial.secureSource("prod", etcd),
                                1),
                        Trial.LISTED);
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
        assertThatThrownBy(() -> kv.range(LOCAL_READ)).hasMessageContaining("permission denied");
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
            if (deleted) {
                assertThatThrownBy(() -> holder.renew(7)).hasMessageContaining("UNAVAILABLE");
            }
            Files.delete(obstacle);
            trial.await("the users are copied", AdoptionStatus::getVerified);
            if (!deleted) {
                assertThatThrownBy(() -> holder.renew(7))
                        .hasMessageContaining("invalid auth token");
            }
        }
        assertThatThrownBy(() -> KVGrpc.newBlockingStub(gone).range(READ))
                .hasMessageContaining("invalid auth token");
        assertThatThrownBy(() -> trial.token("gone", "one"))
                .hasMessageContaining("authentication failed");
        assertThat(trial.etcd().client(0).revision()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"etcd-3.5", "etcd"})
    void aLockOutlastsChangesOfTheUsersUntilItsHolderLosesAccess(String program) throws Exception {
        Trial trial =
                follow(
                        "lock",
                        program,
                        "role add all",
                        "role grant-permission all readwrite --prefix  --",
                        "role add spare",
                        "user add app:one",
                        "user grant-role app all",
                        "user grant-role app spare",
                        "auth enable");
        trial.etcd().client(0).grantWithKeys(7, 600, "lock", 1);
        Channel app = trial.as("app", "one", 0);
        try (Witness holder = new Witness(app);
                Witness root = new Witness(trial.as("root", "secret", 0))) {
            trial.etcdctl("user", "add", "copied:two");
            Await.until(
                    "the user is copied",
                    Trial.LIMIT,
                    () -> !trial.token("copied", "two").isEmpty());
            var _ = KVGrpc.newBlockingStub(app).range(READ);
            trial.blockSnapshots();

            for (String change :
                    List.of("user add other:two", "user delete copied", "role delete spare")) {
                trial.etcdctl(change.split(" "));
                assertThat(List.of(holder.renew(7), root.renew(7))).as(change).containsOnly(600L);
            }

            trial.etcdctl("user", "revoke-role", "app", "all");
            assertThatThrownBy(() -> holder.renew(7)).hasMessageContaining("UNAVAILABLE");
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
                .hasMessageContaining("only root may read this copy");
        assertThat(root.range(LOCAL_READ).getCount()).isEqualTo(1);
    }
}
