package io.lattice.it.inspect;

import static io.lattice.it.GrownCluster.bytes;
import static io.lattice.it.GrownCluster.putOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.Message;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.lattice.it.Clusters;
import io.lattice.it.GrownCluster;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NodeSpec;
import io.lattice.it.cluster.TenantChannels;
import io.lattice.it.cluster.TestCertificates;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.watch.WatchRecorder;
import io.lattice.proto.admin.CreateTenantRequest;
import io.lattice.proto.admin.UpdateTenantRequest;
import io.lattice.proto.authpb.Permission;
import io.lattice.proto.etcdserverpb.AuthEnableRequest;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.etcdserverpb.AuthRoleAddRequest;
import io.lattice.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.lattice.proto.etcdserverpb.AuthUserAddRequest;
import io.lattice.proto.etcdserverpb.AuthUserGrantRoleRequest;
import io.lattice.proto.etcdserverpb.AuthenticateRequest;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.lattice.proto.etcdserverpb.WatchCreateRequest;
import io.lattice.proto.inspect.BrowseRequest;
import io.lattice.proto.inspect.ChangesRequest;
import io.lattice.proto.inspect.DiagnosticsRequest;
import io.lattice.proto.inspect.HistoryRequest;
import io.lattice.proto.inspect.HistoryResponse;
import io.lattice.proto.inspect.InspectGrpc;
import io.lattice.proto.inspect.LeaseRenewer;
import io.lattice.proto.inspect.LeasesRequest;
import io.lattice.proto.inspect.LoadRequest;
import io.lattice.proto.inspect.LoadResponse;
import io.lattice.proto.inspect.LoadRow;
import io.lattice.proto.inspect.NodeReport;
import io.lattice.proto.inspect.NodeReportRequest;
import io.lattice.proto.inspect.RecordRequest;
import io.lattice.proto.inspect.ScanPosition;
import io.lattice.proto.inspect.SearchRequest;
import io.lattice.proto.inspect.UsageRequest;
import io.lattice.proto.inspect.WatchersRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Nobody learns more from `Inspect` than from etcd's API. The tenants acme and rival are on n1, and all calls go through n2,
/// which is in no group.
class InspectAccessTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final String SECRET = "/closed/plan";
    private static final List<ManagedChannel> CHANNELS = new ArrayList<>();

    /// Closes the cluster without naming an administrator, so the default tenant's clients administer it.
    private static final String ACCESS =
            """
            [tenants]
            default_tenant_open = false
            [tenants.tenant.default]
            identities = ["client"]
            """;

    private static final RecordRequest WHOLE_RECORD =
            RecordRequest.newBuilder().setEndSecond(Long.MAX_VALUE).setNames(true).build();

    private static GrownCluster grown;
    private static Channel acme;
    private static Channel rival;

    @BeforeAll
    static void start() {
        grown =
                GrownCluster.start(
                        CLUSTERS,
                        TestCluster.Plan.secure(
                                LatticeKind.growing(1, ACCESS), 2, CLUSTERS.directory("access")),
                        1);
        acme = tenant("acme");
        rival = tenant("rival");
        LeaseGrpc.newBlockingStub(acme)
                .leaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(3_600).build());
        KVGrpc.newBlockingStub(acme).put(putOf(SECRET, "v").setLease(7).build());
        KVGrpc.newBlockingStub(acme).put(putOf("/open/note", "v").build());
        AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(acme);
        auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("reader").build());
        auth.roleGrantPermission(
                AuthRoleGrantPermissionRequest.newBuilder()
                        .setName("reader")
                        .setPerm(
                                Permission.newBuilder()
                                        .setKey(bytes("/open/"))
                                        .setRangeEnd(bytes("/open0")))
                        .build());
        for (String user : List.of("root", "reader")) {
            auth.userAdd(
                    AuthUserAddRequest.newBuilder().setName(user).setPassword("secret").build());
            auth.userGrantRole(
                    AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(user).build());
        }
        auth.authEnable(AuthEnableRequest.getDefaultInstance());
    }

    private static Channel tenant(String name) {
        TestCertificates tls = grown.cluster().tls();
        tls.issueClient(name, "DNS:" + name + ".example.com");
        CreateTenantRequest.Builder create = CreateTenantRequest.newBuilder().setName(name);
        create.getSettingsBuilder().getIdentitiesBuilder().addCertificates(name);
        grown.admin(1).createTenant(create.build());
        return connect(name, 1);
    }

    private static Channel connect(String certificate, int index) {
        NodeSpec node = grown.cluster().node(index);
        ManagedChannel channel =
                NettyChannelBuilder.forAddress(node.host(), node.clientPort())
                        .sslContext(grown.cluster().tls().clientContext(certificate))
                        .build();
        CHANNELS.add(channel);
        return channel;
    }

    @AfterAll
    static void disconnect() {
        CHANNELS.forEach(ManagedChannel::shutdownNow);
    }

    private static Channel as(String user) {
        Metadata headers = new Metadata();
        headers.put(
                Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
                AuthGrpc.newBlockingStub(acme)
                        .authenticate(
                                AuthenticateRequest.newBuilder()
                                        .setName(user)
                                        .setPassword("secret")
                                        .build())
                        .getToken());
        return ClientInterceptors.intercept(
                acme, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    @Test
    void onlyItsOwnTenantLearnsWhoRenewsALease() throws Exception {
        var renewals = LeaseGrpc.newBlockingV2Stub(as("root")).leaseKeepAlive();
        renewals.write(LeaseKeepAliveRequest.newBuilder().setID(7).build());
        assertThat(renewals.read().getTTL()).isPositive();
        WatchersRequest request = WatchersRequest.newBuilder().addLeases(7).build();

        assertThat(InspectGrpc.newBlockingStub(as("root")).watchers(request).getRenewersList())
                .map(LeaseRenewer::getClient)
                .containsExactly("acme");
        assertThat(InspectGrpc.newBlockingStub(rival).watchers(request).getRenewersList())
                .isEmpty();
        renewals.cancel("the test is over", null);
    }

    /// Merges the pages of a scan, because a busy node may end a page after any step.
    @SuppressWarnings("unchecked") // A message's builder builds that message's type.
    private static <Q extends Message> Message allPages(Function<Q, Message> method, Q request) {
        Message page = method.apply(request);
        var from = request.getDescriptorForType().findFieldByName("from");
        var next = page.getDescriptorForType().findFieldByName("next");
        Message.Builder all = page.toBuilder();
        while (page.hasField(next)) {
            page =
                    method.apply(
                            (Q) request.toBuilder().setField(from, page.getField(next)).build());
            all.mergeFrom(page);
        }
        return all.build();
    }

    /// Returns a call of each method, by its name, for the keys with a prefix.
    private static Map<String, Supplier<Message>> calls(Channel channel, String prefix) {
        InspectGrpc.InspectBlockingStub inspect =
                InspectGrpc.newBlockingStub(channel).withDeadlineAfter(60, TimeUnit.SECONDS);
        Map<String, Supplier<Message>> calls =
                Map.of(
                        "Browse",
                                () ->
                                        allPages(
                                                inspect::browse,
                                                BrowseRequest.newBuilder()
                                                        .setPrefix(bytes(prefix))
                                                        .build()),
                        "Search",
                                () ->
                                        allPages(
                                                inspect::search,
                                                SearchRequest.newBuilder()
                                                        .setPrefix(bytes(prefix))
                                                        .setText(bytes("o"))
                                                        .build()),
                        "History",
                                () ->
                                        allPages(
                                                inspect::history,
                                                HistoryRequest.newBuilder()
                                                        .setKey(
                                                                bytes(
                                                                        prefix.isEmpty()
                                                                                ? SECRET
                                                                                : prefix + "note"))
                                                        .build()),
                        "Changes",
                                () ->
                                        allPages(
                                                inspect::changes,
                                                ChangesRequest.newBuilder()
                                                        .setPrefix(bytes(prefix))
                                                        .build()),
                        "Usage",
                                () ->
                                        allPages(
                                                inspect::usage,
                                                UsageRequest.newBuilder()
                                                        .setPrefix(bytes(prefix))
                                                        .setDepth(2)
                                                        .build()),
                        "Leases",
                                () -> allPages(inspect::leases, LeasesRequest.getDefaultInstance()),
                        "Watchers", () -> inspect.watchers(WatchersRequest.getDefaultInstance()),
                        "ReadRecord", () -> inspect.readRecord(WHOLE_RECORD),
                        "Load", () -> inspect.load(LoadRequest.getDefaultInstance()),
                        "Status",
                                () ->
                                        inspect.status(
                                                NodeReportRequest.newBuilder()
                                                        .setAllNodes(true)
                                                        .build()));
        assertThat(InspectGrpc.getServiceDescriptor().getMethods())
                .map(MethodDescriptor::getBareMethodName)
                .filteredOn(name -> !name.equals("Diagnostics"))
                .hasSameElementsAs(calls.keySet());
        return calls;
    }

    @Test
    void aUserWithoutThePermissionIsRefusedByEveryMethod() {
        calls(as("reader"), "")
                .forEach((name, call) ->
                        assertThatThrownBy(call::get, name)
                                .hasMessageContaining("permission denied"));
        // The certificate's name is no user.
        calls(acme, "/open/")
                .forEach((name, call) ->
                        assertThatThrownBy(call::get, name)
                                .hasMessageMatching(".*(permission denied|user name not found)"));
    }

    @Test
    void aUserSeesItsOwnRangeEvenWithAForgedPosition() {
        Channel reader = as("reader");
        Map<String, Supplier<Message>> calls = calls(reader, "/open/");

        for (String name : List.of("Browse", "Search", "Changes")) {
            assertThat(calls.get(name).get().toString())
                    .as(name)
                    .contains("/open/note")
                    .doesNotContain("closed");
        }
        assertThat(((HistoryResponse) calls.get("History").get()).getVersions(0).getSecond())
                .isPositive();
        assertThatThrownBy(calls.get("Usage")::get).hasMessageContaining("permission denied");
        BrowseRequest.Builder forged =
                BrowseRequest.newBuilder()
                        .setPrefix(bytes("/open/"))
                        .setFrom(ScanPosition.newBuilder().setKey(bytes("/a")));
        assertThat(InspectGrpc.newBlockingStub(reader).browse(forged.build()).toString())
                .doesNotContain("closed");
    }

    @Test
    void anotherTenantLearnsNothingFromAnyMethod() {
        Channel root = as("root");
        Channel administrator = grown.cluster().client(1).channel();
        try (WatchRecorder watch = WatchRecorder.open(root)) {
            watch.create(WatchCreateRequest.newBuilder().setKey(bytes(SECRET)));
            watch.await("the watcher", it -> it.count() == 1);
            LoadRequest since =
                    LoadRequest.newBuilder()
                            .setFrom(((LoadResponse) calls(rival, "").get("Load").get()).getNext())
                            .build();
            KVGrpc.newBlockingStub(root).put(putOf(SECRET, "w").setLease(7).build());
            watch.await("the event", it -> it.events(0).size() == 1);

            assertThat(InspectGrpc.newBlockingStub(rival).load(since).getRowsList()).isEmpty();
            assertThat(InspectGrpc.newBlockingStub(administrator).load(since).toString())
                    .contains("acme")
                    .doesNotContain("closed", "root");
            assertThat(InspectGrpc.newBlockingStub(root).load(since).getRowsList())
                    .extracting(
                            LoadRow::getClient,
                            LoadRow::getUser,
                            LoadRow::getMethod,
                            row -> row.getPrefix().toStringUtf8(),
                            LoadRow::getCalls,
                            LoadRow::getEvents)
                    .containsExactlyInAnyOrder(
                            tuple("acme", "root", "Put", "/closed/", 1L, 0L),
                            tuple("acme", "root", "Watch", "/closed/", 0L, 1L));
            grown.await(
                    "the calls are recorded",
                    () ->
                            InspectGrpc.newBlockingStub(root)
                                    .readRecord(WHOLE_RECORD)
                                    .toString()
                                    .contains("/closed/"));
            assertThat(
                            InspectGrpc.newBlockingStub(administrator)
                                    .readRecord(WHOLE_RECORD)
                                    .toString())
                    .contains("acme")
                    .doesNotContain("closed", "\"root\"");
            for (Channel channel : List.of(rival, connect("rival", 0))) {
                calls(channel, "")
                        .forEach((name, call) ->
                                assertThat(call.get().toString())
                                        .as(name)
                                        .doesNotContain(
                                                "acme", "closed", "/open", "id: 7", "default"));
            }
            assertThatThrownBy(calls(TenantChannels.naming(rival, "acme"), "").get("Browse")::get)
                    .hasMessageContaining("may not use");
        }
    }

    @Test
    void onlyAnAdministratorGetsDiagnostics() {
        DiagnosticsRequest request = DiagnosticsRequest.getDefaultInstance();

        assertThatThrownBy(() -> InspectGrpc.newBlockingStub(as("root")).diagnostics(request))
                .hasMessageContaining("only an administrator");
        assertThat(
                        InspectGrpc.newBlockingStub(grown.cluster().client(1).channel())
                                .diagnostics(request)
                                .getText())
                .contains(
                        "tenants.default_tenant_open = false\n", "limits.txn_ops = 128  # default");
    }

    @Test
    void aNodeOutsideTheGroupDescribesItself() {
        assertThat(((NodeReport) calls(as("root"), "").get("Status").get()).getNode())
                .isEqualTo("n2");
        assertThat(calls(as("root"), "").get("Leases").get().toString()).contains("id: 7", SECRET);
    }

    @Test
    void aTenantThatHasUsedUpItsQuotaCanStillAskWhy() {
        Channel greedy = tenant("greedy");
        UpdateTenantRequest.Builder limit = UpdateTenantRequest.newBuilder().setName("greedy");
        limit.getSettingsBuilder().getQuotasBuilder().setBytesPerSecond(1_000);
        grown.admin(1).updateTenant(limit.build());
        Map<String, Supplier<Message>> calls = calls(greedy, "");

        KVGrpc.newBlockingStub(greedy).put(putOf("large", "x".repeat(1_000_000)).build());

        assertThatThrownBy(calls.get("Browse")::get).hasMessageContaining("too many requests");
        assertThat(List.of(calls.get("Status").get(), calls.get("Load").get()))
                .allMatch(response -> response.toString().contains("n2"));
    }

    @Test
    void badArgumentsAreNamed() {
        InspectGrpc.InspectBlockingStub inspect = InspectGrpc.newBlockingStub(rival);

        assertThatThrownBy(() -> inspect.browse(BrowseRequest.newBuilder().setLimit(1_001).build()))
                .hasMessageContaining("limit: 1001 is not in the range 0 to 1000");
        assertThatThrownBy(() ->
                        inspect.browse(
                                BrowseRequest.newBuilder().setSeparator(bytes("ab")).build()))
                .hasMessageContaining("separator: 2 bytes is not in the range");
        assertThatThrownBy(() -> inspect.browse(BrowseRequest.newBuilder().setRevision(99).build()))
                .hasMessageContaining("future revision");
        assertThatThrownBy(() -> inspect.usage(UsageRequest.newBuilder().setDepth(-1).build()))
                .hasMessageContaining("depth: -1 is not in the range");
        assertThatThrownBy(() -> inspect.search(SearchRequest.getDefaultInstance()))
                .hasMessageContaining("text: 0 bytes is not in the range");
    }
}
