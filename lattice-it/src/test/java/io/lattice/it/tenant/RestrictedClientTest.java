package io.lattice.it.tenant;

import static io.grpc.Status.Code.OK;
import static io.grpc.Status.Code.PERMISSION_DENIED;
import static io.grpc.Status.Code.RESOURCE_EXHAUSTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.MetadataUtils;
import io.lattice.it.Clusters;
import io.lattice.it.GrownCluster;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NodeClient;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.admin.ListRestrictionsRequest;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.etcdserverpb.AuthenticateRequest;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.lattice.proto.etcdserverpb.WatchCreateRequest;
import io.lattice.proto.etcdserverpb.WatchGrpc;
import io.lattice.proto.etcdserverpb.WatchRequest;
import io.lattice.proto.etcdserverpb.WatchResponse;
import io.lattice.proto.inspect.InspectGrpc;
import io.lattice.proto.inspect.LoadRequest;
import io.lattice.proto.inspect.LoadRow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// `lattice client` in clusters without TLS, where the administrator shares its host with the client.
@Tag("faults")
class RestrictedClientTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final String HOST = "127.0.0.1";

    private TestCluster cluster;
    private GrownCluster grown;

    @Test
    void aClusterWithoutACatalogBlocksAndLimitsAClient() throws Exception {
        cluster = CLUSTERS.plain("plain", new LatticeKind(), 3);
        grown = new GrownCluster(cluster);

        aBlockEndsOpenStreamsOnAllNodes();
        aBlockSurvivesARestartAndLeavesTheTenantsToTheConfiguration();
        mistakesChangeNothing();
        aLimitSlowsCallsAndWatchesButNotKeepalives();
        aBlockEndsByItself();
    }

    private void aBlockEndsOpenStreamsOnAllNodes() throws Exception {
        var watch = watch(channel(1));
        var keepAlive = LeaseGrpc.newBlockingV2Stub(channel(2)).leaseKeepAlive();
        keepAlive.write(LeaseKeepAliveRequest.getDefaultInstance());
        keepAlive.read();

        firstChange("client block 127.0.0.1 --for=10m");

        assertBlocked(watch);
        assertBlocked(keepAlive);
        assertThat(putOnEachNode()).containsOnly(PERMISSION_DENIED);
        assertThat(refusedRow(channel(0), channel(0)).getAddress()).startsWith(HOST);
        assertThat(lattice("status").orThrow().out())
                .contains("Client \"127.0.0.1\" is blocked for", "`lattice client lift 127.0.0.1`");
        lattice("top --seconds=1").orThrow();
    }

    private void aBlockSurvivesARestartAndLeavesTheTenantsToTheConfiguration() throws IOException {
        cluster.takeAllDown();
        Files.writeString(
                cluster.node(0).config(),
                "[tenants.tenant.default]\n[tenants.tenant.later]\n",
                StandardOpenOption.APPEND);
        IntStream.range(0, 3).forEach(cluster::startNode);

        grown.await(
                "all nodes refuse the client",
                () -> putOnEachNode().stream().allMatch(PERMISSION_DENIED::equals));
        assertThat(lattice("client list").orThrow().out()).containsPattern(HOST + " +blocked");
        lattice("client lift 127.0.0.1").orThrow();
        assertThat(putOnEachNode()).containsOnly(OK);
        assertThat(put(grown.channel(0, "later"), "")).isEqualTo(OK);
    }

    private void mistakesChangeNothing() {
        assertThat(lattice("client block 127.0.0.11").err())
                .contains("Did you mean \"127.0.0.1\"?", "--force");
        assertThat(lattice("client block web --force").err()).contains("\"web at 10.0.0.7\"");
        assertThat(lattice("client block 127.0.0.1 --for=31d").err()).contains("1s to 30d");
        assertThat(lattice("client limit 127.0.0.1").exit()).isEqualTo(2);
        assertThat(lattice("client lift 127.0.0.1").err()).contains("is not limited or blocked");
        assertThat(lattice("client list --json").orThrow().out()).contains("\"clients\":[]");
    }

    private void aLimitSlowsCallsAndWatchesButNotKeepalives() throws Exception {
        var watch = watch(channel(1));
        long lease =
                LeaseGrpc.newBlockingStub(channel(1))
                        .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build())
                        .getID();

        lattice("client limit 127.0.0.1 --requests-per-second=1").orThrow();
        grown.await("a call is refused", () -> put(channel(1), "") == RESOURCE_EXHAUSTED);
        lattice("client limit 127.0.0.1 --bytes-per-second=1").orThrow();

        // This put uses up the limit for more than a day.
        assertThat(put(channel(1), "v".repeat(100_000))).isEqualTo(OK);
        assertThat(put(channel(1), "")).isEqualTo(RESOURCE_EXHAUSTED);
        var keepAlive = LeaseGrpc.newBlockingV2Stub(channel(1)).leaseKeepAlive();
        for (int i = 0; i < 100; i++) {
            keepAlive.write(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
            assertThat(keepAlive.read(30, TimeUnit.SECONDS).getTTL()).isPositive();
        }
        // The node has asked for the first of these messages already.
        create(watch);
        watch.write(creation());
        grown.put(0, "default", "watched", "");
        assertThat(watch.read().getEventsCount()).isOne();
        assertThat(watch.read().getEventsCount()).isOne();
        lattice("client lift 127.0.0.1").orThrow();
        assertThat(watch.read(30, TimeUnit.SECONDS).getCreated()).isTrue();
    }

    private void aBlockEndsByItself() {
        assertThat(lattice("client block 127.0.0.1 --for=1s").orThrow().out())
                .contains("is blocked for 1s");

        grown.await("the block has ended", () -> putOnEachNode().stream().allMatch(OK::equals));
        assertThat(
                        grown.admin(0)
                                .listRestrictions(ListRestrictionsRequest.getDefaultInstance())
                                .getClientsList())
                .isEmpty();
    }

    /// The second node is in no group, so it cannot look up a token.
    @Test
    void aUserIsRestrictedAlsoOnANodeThatDoesNotKnowTheUsers() throws Exception {
        grown = GrownCluster.start(CLUSTERS, "users", 1, 2, "");
        cluster = grown.cluster();
        for (String words :
                List.of(
                        "user add root:secret",
                        "user add ann:secret",
                        "user grant-role root root",
                        "user grant-role ann root",
                        "auth enable")) {
            Etcdctl.of(cluster, 0).run(words.split(" ")).orThrow();
        }
        var watch = watch(login(channel(1), "ann"));

        firstChange("client block ann at 127.0.0.1 --user=root:secret");
        lattice("client block 127.0.0.1 --user=root:secret").orThrow();

        assertBlocked(watch);
        for (int node = 0; node < 2; node++) {
            try (NodeClient own = NodeClient.connect(HOST, cluster.node(node).clientPort(), null)) {
                Channel ann = login(own.channel(), "ann");
                Channel root = login(channel(node), "root");
                assertThat(put(ann, "")).isEqualTo(PERMISSION_DENIED);
                assertThat(refusedRow(root, ann).getUser()).isEqualTo("ann");
                assertThat(put(root, "")).isEqualTo(OK);
            }
        }
        assertThat(lattice("client block ann --user=root:secret").err())
                .contains("Did you mean \"ann at 127.0.0.1\"?");
        lattice("client lift ann at 127.0.0.1 --user=ann:secret").orThrow();
        assertThat(put(login(channel(1), "ann"), "")).isEqualTo(OK);
    }

    @Test
    void aClusterThatMayBeRolledBackStoresNoRestriction() {
        cluster = CLUSTERS.plain("held", new LatticeKind("[upgrade]\nheld_level = 9\n"), 1);
        grown = new GrownCluster(cluster);

        assertThat(lattice("client block 127.0.0.1").err()).contains("needs feature level 10");
        assertThat(putOnEachNode()).containsOnly(OK);
    }

    private Command.Result lattice(String words) {
        return grown.lattice(words.split(" "));
    }

    /// Runs a command that succeeds once the cluster has reached its feature level.
    private void firstChange(String words) {
        grown.await("`" + words + "` succeeds", () -> lattice(words).exit() == 0);
    }

    private Channel channel(int node) {
        return cluster.client(node).channel();
    }

    private static Channel login(Channel channel, String user) {
        AuthenticateRequest request =
                AuthenticateRequest.newBuilder().setName(user).setPassword("secret").build();
        Metadata headers = new Metadata();
        headers.put(
                Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
                AuthGrpc.newBlockingStub(channel).authenticate(request).getToken());
        return ClientInterceptors.intercept(
                channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    private List<Status.Code> putOnEachNode() {
        return IntStream.range(0, cluster.size()).mapToObj(node -> put(channel(node), "")).toList();
    }

    private static Status.Code put(Channel channel, String value) {
        try {
            KVGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(30, TimeUnit.SECONDS)
                    .put(GrownCluster.putOf("key", value).build());
            return OK;
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode();
        }
    }

    /// Makes a call that is refused, and returns the row of the load that counts it.
    private static LoadRow refusedRow(Channel viewer, Channel client) {
        var inspect = InspectGrpc.newBlockingStub(viewer);
        long from = inspect.load(LoadRequest.getDefaultInstance()).getNext();
        put(client, "");
        List<LoadRow> rows =
                inspect.load(LoadRequest.newBuilder().setFrom(from).build()).getRowsList();
        return assertThat(rows).filteredOn(row -> row.getRefused() == 1).singleElement().actual();
    }

    private static WatchRequest creation() {
        return WatchRequest.newBuilder()
                .setCreateRequest(
                        WatchCreateRequest.newBuilder().setKey(GrownCluster.bytes("watched")))
                .build();
    }

    private static BlockingClientCall<WatchRequest, WatchResponse> watch(Channel channel)
            throws StatusException, InterruptedException {
        var watch =
                WatchGrpc.newBlockingV2Stub(channel).withDeadlineAfter(2, TimeUnit.MINUTES).watch();
        create(watch);
        return watch;
    }

    private static void create(BlockingClientCall<WatchRequest, WatchResponse> watch)
            throws StatusException, InterruptedException {
        watch.write(creation());
        assertThat(watch.read().getCreated()).isTrue();
    }

    private static void assertBlocked(BlockingClientCall<?, ?> stream) {
        assertThatThrownBy(() -> stream.read(30, TimeUnit.SECONDS))
                .hasMessageContainingAll("PERMISSION_DENIED", "is blocked until");
    }
}
