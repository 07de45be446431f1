package io.lattice.it.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.lattice.it.Clusters;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.admin.AdoptionStatus;
import io.lattice.proto.etcdserverpb.AuthEnableRequest;
import io.lattice.proto.etcdserverpb.AuthGrpc;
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
                        clusters.plain(
                                name + "-copy-" + program,
                                new LatticeKind(
                                        Trial.tenant("copy") + Trial.secureSource("prod", etcd)),
                                1),
                        "copy");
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

    /// Puts a file in the place of the snapshots' folder, so that changed users cannot be copied.
    private static Path blockSnapshots(Trial trial) throws IOException {
        Path scratch = trial.lattice().node(0).directory().resolve("data/adoption.tmp");
        TestCluster.deleteTree(scratch);
        return Files.createFile(scratch);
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
        Path obstacle = blockSnapshots(trial);

        var _ = users(trial).authEnable(AuthEnableRequest.getDefaultInstance());

        requireHeld(trial.copy(0));
        Files.delete(obstacle);
        trial.await("the users are copied", AdoptionStatus::getVerified);
        assertThatThrownBy(() -> kv.range(LOCAL_READ)).hasMessageContaining("user name is empty");
        assertThat(trial.etcd().client(0).revision()).isEqualTo(2);
    }

    @Test
    void aDeletedUserIsShutOutWhileAnotherKeepsItsLease() throws Exception {
        Trial trial =
                follow(
                        "deleted",
                        "etcd",
                        "role add all",
                        "role grant-permission all readwrite --prefix  --",
                        "user add gone:one",
                        "user grant-role gone root",
                        "user add kept:two",
                        "user grant-role kept all",
                        "auth enable");
        trial.etcd().client(0).grantWithKeys(7, 600, "none", 0);
        Channel gone = trial.as("gone", "one", 0);
        Path obstacle = blockSnapshots(trial);
        try (Witness deleted = new Witness(gone);
                Witness kept = new Witness(trial.as("kept", "two", 0))) {
            assertThat(deleted.renew(7)).isEqualTo(600);

            var _ =
                    users(trial)
                            .userDelete(AuthUserDeleteRequest.newBuilder().setName("gone").build());

            requireHeld(gone);
            assertThatThrownBy(() -> deleted.renew(7)).hasMessageContaining("UNAVAILABLE");
            assertThat(kept.renew(7)).isEqualTo(600);
        }
        Files.delete(obstacle);
        trial.await("the users are copied", AdoptionStatus::getVerified);
        assertThatThrownBy(() -> trial.token("gone", "one"))
                .hasMessageContaining("authentication failed");
        assertThat(trial.etcd().client(0).revision()).isEqualTo(2);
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
