package io.lattice.it.sick;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.lattice.it.Clusters;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.DiskFaults;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.etcdserverpb.AuthEnableRequest;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.etcdserverpb.AuthUserAddRequest;
import io.lattice.proto.etcdserverpb.AuthUserChangePasswordRequest;
import io.lattice.proto.etcdserverpb.AuthUserDeleteRequest;
import io.lattice.proto.etcdserverpb.AuthUserGrantRoleRequest;
import io.lattice.proto.etcdserverpb.AuthenticateRequest;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.proto.v3electionpb.CampaignRequest;
import io.lattice.proto.v3electionpb.CampaignResponse;
import io.lattice.proto.v3electionpb.ElectionGrpc;
import io.lattice.proto.v3lockpb.LockGrpc;
import io.lattice.proto.v3lockpb.LockRequest;
import io.lattice.proto.v3lockpb.LockResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Lock and Campaign calls that wait on a node which falls sick after their tokens have ended.
@Tag("faults")
class MovedWaitersTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Duration LIMIT = Duration.ofSeconds(45);
    private static final ByteString NAME = copyFromUtf8("q");

    private TestCluster cluster;
    private Channel root;

    @Test
    void aMovedCallKeepsItsUserAndItsPlaceOrFailsWithoutAKey() throws Exception {
        cluster =
                CLUSTERS.plain(
                        "waiters",
                        new LatticeKind(
                                SickNodeTest.PATIENT,
                                DiskFaults.create(CLUSTERS.directory("faults"))),
                        3);
        int sick = cluster.awaitLeader();
        enableAuth(sick, "root", "ann", "bob");
        root = login((sick + 1) % 3, "root");
        var anonymous = LockGrpc.newBlockingStub(cluster.client(sick).channel());
        assertThatThrownBy(() -> anonymous.lock(LockRequest.newBuilder().setName(NAME).build()))
                .hasMessageContaining("user name is empty");
        lock(root, 1).get(1, TimeUnit.MINUTES);
        Future<LockResponse> locking = lock(login(sick, "ann"), 2);
        Future<CampaignResponse> campaigning = campaign(login(sick, "ann"), 3);
        Future<LockResponse> deletedUsersLock = lock(login(sick, "bob"), 4);
        Future<CampaignResponse> deletedUsersCampaign = campaign(login(sick, "bob"), 5);
        Future<LockResponse> deletedKey = lock(login(sick, "ann"), 6);
        List<KeyValue> before = queue();
        var users = AuthGrpc.newBlockingStub(root);
        users.userChangePassword(
                AuthUserChangePasswordRequest.newBuilder().setName("ann").setPassword("x").build());
        users.userDelete(AuthUserDeleteRequest.newBuilder().setName("bob").build());
        delete("q/6");

        cluster.breakLogDisk(sick, DiskFaults.Mode.HANG);
        Await.until("the others write", LIMIT, this::writes, cluster::logTails);

        for (Future<?> refused : List.of(deletedUsersLock, deletedUsersCampaign)) {
            assertThatThrownBy(() -> refused.get(1, TimeUnit.MINUTES))
                    .hasMessageContaining("permission denied");
        }
        assertThatThrownBy(() -> deletedKey.get(1, TimeUnit.MINUTES))
                .hasMessageContaining("invalid auth token");
        assertThat(queue()).isEqualTo(before.subList(0, 3));
        assertThat(locking).isNotDone();
        delete("q/1");
        assertThat(locking.get(1, TimeUnit.MINUTES).getKey()).isEqualTo(before.get(1).getKey());
        assertThat(campaigning).isNotDone();
        delete("q/2");
        assertThat(campaigning.get(1, TimeUnit.MINUTES).getLeader().getRev())
                .isEqualTo(before.get(2).getCreateRevision());
    }

    private void enableAuth(int node, String... names) {
        var auth = AuthGrpc.newBlockingStub(cluster.client(node).channel());
        for (String name : names) {
            auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(name).build());
            auth.userGrantRole(
                    AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole("root").build());
        }
        auth.authEnable(AuthEnableRequest.getDefaultInstance());
    }

    private Channel login(int node, String name) {
        Channel channel = cluster.client(node).channel();
        AuthenticateRequest login =
                AuthenticateRequest.newBuilder().setName(name).setPassword(name).build();
        Metadata headers = new Metadata();
        headers.put(
                Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
                AuthGrpc.newBlockingStub(channel).authenticate(login).getToken());
        return ClientInterceptors.intercept(
                channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    private Future<LockResponse> lock(Channel user, long lease) {
        LockRequest request = LockRequest.newBuilder().setName(NAME).setLease(grant(lease)).build();
        return queued(LockGrpc.newFutureStub(user).lock(request), lease);
    }

    private Future<CampaignResponse> campaign(Channel user, long lease) {
        CampaignRequest request =
                CampaignRequest.newBuilder().setName(NAME).setLease(grant(lease)).build();
        return queued(ElectionGrpc.newFutureStub(user).campaign(request), lease);
    }

    private long grant(long lease) {
        return LeaseGrpc.newBlockingStub(root)
                .leaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(300).build())
                .getID();
    }

    private <T> Future<T> queued(Future<T> call, long position) {
        Await.until("the call is queued", LIMIT, () -> queue().size() == position);
        return call;
    }

    private List<KeyValue> queue() {
        return keys().range(
                        RangeRequest.newBuilder()
                                .setKey(copyFromUtf8("q/"))
                                .setRangeEnd(copyFromUtf8("q0"))
                                .build())
                .getKvsList();
    }

    private void delete(String key) {
        keys().deleteRange(DeleteRangeRequest.newBuilder().setKey(copyFromUtf8(key)).build());
    }

    private boolean writes() {
        return keys().put(PutRequest.newBuilder().setKey(copyFromUtf8("a")).build()).hasHeader();
    }

    private KVGrpc.KVBlockingStub keys() {
        return KVGrpc.newBlockingStub(root).withDeadlineAfter(Duration.ofSeconds(10));
    }
}
