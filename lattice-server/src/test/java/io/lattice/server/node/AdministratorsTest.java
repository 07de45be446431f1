package io.lattice.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.lattice.gateway.admission.TenantAdmission;
import io.lattice.gateway.security.DevCertificates;
import io.lattice.gateway.security.TlsFiles;
import io.lattice.proto.admin.AccessStatus;
import io.lattice.proto.admin.AdminGrpc;
import io.lattice.proto.admin.CloseClusterRequest;
import io.lattice.proto.admin.OpenClusterRequest;
import io.lattice.proto.admin.TenantProblem;
import io.lattice.proto.authpb.UserAddOptions;
import io.lattice.proto.etcdserverpb.AuthEnableRequest;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.etcdserverpb.AuthUserAddRequest;
import io.lattice.proto.etcdserverpb.AuthUserDeleteRequest;
import io.lattice.proto.etcdserverpb.AuthUserGrantRoleRequest;
import io.lattice.proto.etcdserverpb.AuthUserRevokeRoleRequest;
import io.lattice.proto.etcdserverpb.DefragmentRequest;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.MoveLeaderRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.inspect.InspectGrpc;
import io.lattice.proto.inspect.NodeReportRequest;
import io.lattice.raft.TestNode;
import io.lattice.server.config.ConfigLoader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Who administers a node whose configuration gives identities to tenants.
@Timeout(60)
final class AdministratorsTest {
    private static final String ACCESS =
            """
            [admin]
            identities = ["operator"]
            [tenants]
            default_tenant_open = false
            [tenants.tenant.default]
            identities = ["listed"]
            [tenants.tenant.acme]
            identities = ["acme"]
            """;

    private static final int CONNECTIONS_MAX = 20;
    private static final RangeRequest RANGE =
            RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();

    @TempDir Path root;

    private final List<ManagedChannel> channels = new ArrayList<>();
    private DevCertificates ca;
    private TlsFiles server;
    private int raftPort;
    private int port;

    @Test
    void onlyAdministratorsAdministerAndUnlistedCertificatesGetNoTenant() throws Exception {
        LatticeNode node = start(ACCESS);
        try {
            Channel operator = connect("operator");
            Metadata headers = new Metadata();
            headers.put(TenantAdmission.TENANT, "acme");
            Channel operatorInAcme =
                    ClientInterceptors.intercept(
                            operator, MetadataUtils.newAttachHeadersInterceptor(headers));

            defragment(operator);
            defragment(operatorInAcme);
            range(operator);
            assertThatThrownBy(() ->
                            AdminGrpc.newBlockingStub(operator)
                                    .openCluster(OpenClusterRequest.getDefaultInstance()))
                    .hasMessageContaining("configuration keeps it closed");
            assertThatThrownBy(() -> range(operatorInAcme)).hasMessageContaining("may not use");
            for (String name : List.of("listed", "acme")) {
                Channel client = connect(name);
                range(client);
                defragment(client);
                assertThatThrownBy(() -> defragment(client))
                        .hasMessageContaining("less than a minute ago");
                assertThatThrownBy(() ->
                                MaintenanceGrpc.newBlockingStub(client)
                                        .moveLeader(MoveLeaderRequest.getDefaultInstance()))
                        .hasMessageContaining(
                                "Use a client certificate that admin.identities lists");
            }
            Channel unlisted = connect("unlisted");
            assertThatThrownBy(() -> range(unlisted))
                    .hasMessageContainingAll("PERMISSION_DENIED", "tenants.default_tenant_open");
        } finally {
            channels.forEach(ManagedChannel::shutdownNow);
            node.stop();
        }
    }

    @Test
    @Tag("faults")
    void aTenantThatOpensConnectionsWithoutEndLeavesSomeToTheOthers() throws Exception {
        LatticeNode node = start(ACCESS);
        try {
            int open = 0;
            while (isServed(connect("acme"))) {
                open++;
            }

            assertThat(open).isEqualTo(CONNECTIONS_MAX * 3 / 4);
            range(connect("listed"));
            channels.forEach(ManagedChannel::shutdownNow);
            await().until(() -> isServed(connect("acme")));
        } finally {
            channels.forEach(ManagedChannel::shutdownNow);
            node.stop();
        }
    }

    private static boolean isServed(Channel client) {
        try {
            range(client);
            return true;
        } catch (StatusRuntimeException e) {
            assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
            return false;
        }
    }

    @Test
    void bothKeysNeedClientCertificates() {
        assertThatThrownBy(() -> PlainConfig.of(root, "n1", 2380, 2379, ACCESS))
                .hasMessageContainingAll("admin.identities", "tenants.default_tenant_open");
    }

    @Test
    void newIdentitiesAndServerNamesNeedTlsAndAClosedCluster() {
        for (String key : List.of("identities", "server_names")) {
            String table = "[tenants.tenant.acme]\n%s = [\"acme\"]\n".formatted(key);

            assertThatThrownBy(() -> start(table))
                    .hasMessageContainingAll("the cluster is open", "default_tenant_open = false");
            assertThatThrownBy(
                            () -> LatticeNode.start(PlainConfig.of(root, "n1", 2380, 2379, table)))
                    .hasMessageContaining("has no TLS");
        }
    }

    @Test
    void aNodeDoesNotStartWithoutASettingThatHasClosedIt() throws Exception {
        start(ACCESS).stop();

        assertThatThrownBy(() -> start(ACCESS.replace("identities = [\"operator\"]", "")))
                .hasMessageContainingAll("last ran with admin.identities", "ADMINISTRATORS");
        assertThatThrownBy(() -> start(ACCESS.replace("default_tenant_open = false", "")))
                .hasMessageContainingAll("last ran with tenants.default_tenant_open", "CLOSED");
        start(ACCESS.replace("operator", "successor")).stop();
    }

    /// The node is in the state in which an upgrade leaves an open cluster with tenants.
    @Test
    void anOpenClusterWithCustomersIsAdministeredOnlyByListedCertificates() throws Exception {
        start(ACCESS).stop();
        Files.delete(root.resolve("data/CLOSED"));
        Files.delete(root.resolve("data/ADMINISTRATORS"));
        String open = ACCESS.substring(ACCESS.indexOf("[tenants.tenant.default]"));
        assertThatThrownBy(() -> start(open.replace("\"acme\"", "\"acme\", \"new\"")))
                .hasMessageContaining("the cluster is open");
        CloseClusterRequest closing =
                CloseClusterRequest.newBuilder()
                        .addAllAdministrators(List.of("listed", "unlisted"))
                        .build();
        LatticeNode node = start(open);
        try {
            Channel unlisted = connect("unlisted");
            Channel listed = connect("listed");
            Channel acme = connect("acme");

            List.of(unlisted, listed, acme).forEach(AdministratorsTest::range);
            assertThatThrownBy(() -> AdminGrpc.newBlockingStub(unlisted).closeCluster(closing))
                    .hasMessageContainingAll("PERMISSION_DENIED", "admin.identities");
            assertThat(accessProblems(unlisted)).hasSize(1);
            assertThat(accessProblems(listed)).hasSize(1);
            assertThat(accessProblems(acme)).isEmpty();

            await().ignoreException(StatusRuntimeException.class)
                    .until(() ->
                            AdminGrpc.newBlockingStub(listed).closeCluster(closing).getState()
                                    == AccessStatus.State.CLOSED);

            assertThat(accessProblems(listed)).isEmpty();
        } finally {
            channels.forEach(ManagedChannel::shutdownNow);
            node.stop();
        }
        aClosedClusterWithCustomersServesNobodyWithoutTls();
    }

    private void aClosedClusterWithCustomersServesNobodyWithoutTls() throws Exception {
        LatticeNode node = start("insecure = true", "");
        ManagedChannel plain =
                NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
        try {
            assertThatThrownBy(() -> range(plain)).hasMessageContaining("has no TLS");
        } finally {
            plain.shutdownNow();
            node.stop();
        }
    }

    private static List<TenantProblem> accessProblems(Channel client) {
        return InspectGrpc.newBlockingStub(client)
                .status(NodeReportRequest.getDefaultInstance())
                .getAccessProblemsList();
    }

    @BeforeEach
    void prepare() throws Exception {
        ca = DevCertificates.createCa(root.resolve("tls"), Instant.now());
        server = ca.createServer("n1", "n1", "localhost", "127.0.0.1");
        var ports = TestNode.addresses(2);
        raftPort = ports.getFirst().port();
        port = ports.getLast().port();
    }

    private LatticeNode start(String access) throws Exception {
        return start(
                """
                tls_chain_path = "%s"
                tls_key_path = "%s"
                client_ca_path = "%s"
                """
                        .formatted(server.chain(), server.key(), server.ca()),
                access);
    }

    private LatticeNode start(String security, String access) throws Exception {
        String toml =
                """
                [cluster]
                node_id = "n1"
                raft_bind = "127.0.0.1:%d"
                [listeners.grpc]
                bind = "127.0.0.1:%d"
                %s
                max_connections = %d
                [paths]
                data_dir = "data"
                wal_dir = "wal"
                [telemetry]
                enabled = false
                """
                        .formatted(raftPort, port, security, CONNECTIONS_MAX);
        return LatticeNode.start(
                ConfigLoader.load(toml + access, "test", root, Map.of(), Map.of()));
    }

    @Test
    void aChangeOfUsersThatLocksItsCallerOutIsRefused() throws Exception {
        LatticeNode node = start(ACCESS);
        try {
            var auth = AuthGrpc.newBlockingStub(connect("operator"));
            addRootWithoutPassword(auth, "root");
            assertThatThrownBy(() -> auth.authEnable(AuthEnableRequest.getDefaultInstance()))
                    .hasMessageContaining("would lock you out");

            addRootWithoutPassword(auth, "operator");
            auth.authEnable(AuthEnableRequest.getDefaultInstance());

            var deletion = AuthUserDeleteRequest.newBuilder().setName("operator").build();
            var revocation =
                    AuthUserRevokeRoleRequest.newBuilder().setName("operator").setRole("root");
            assertThatThrownBy(() -> auth.userDelete(deletion))
                    .hasMessageContaining("would lock you out");
            assertThatThrownBy(() -> auth.userRevokeRole(revocation.build()))
                    .hasMessageContaining("would lock you out");
            assertThatThrownBy(
                            () -> AuthGrpc.newBlockingStub(connect("listed")).userDelete(deletion))
                    .hasMessageContaining("user name not found");

            auth.userAdd(AuthUserAddRequest.newBuilder().setName("ann").setPassword("a").build());
            auth.userGrantRole(
                    AuthUserGrantRoleRequest.newBuilder().setUser("ann").setRole("root").build());
            auth.userDelete(deletion);
        } finally {
            channels.forEach(ManagedChannel::shutdownNow);
            node.stop();
        }
    }

    private static void addRootWithoutPassword(AuthGrpc.AuthBlockingStub auth, String name) {
        auth.userAdd(
                AuthUserAddRequest.newBuilder()
                        .setName(name)
                        .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                        .build());
        auth.userGrantRole(
                AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole("root").build());
    }

    private Channel connect(String name) throws IOException {
        TlsFiles files = ca.createClient(name);
        ChannelCredentials credentials =
                TlsChannelCredentials.newBuilder()
                        .keyManager(files.chain().toFile(), files.key().toFile())
                        .trustManager(files.ca().toFile())
                        .build();
        ManagedChannel channel =
                NettyChannelBuilder.forAddress("127.0.0.1", port, credentials).build();
        channels.add(channel);
        // The CA writes every client to the same files.
        Files.delete(files.chain());
        Files.delete(files.key());
        return channel;
    }

    private static void range(Channel channel) {
        KVGrpc.newBlockingStub(channel).range(RANGE);
    }

    private static void defragment(Channel channel) {
        MaintenanceGrpc.newBlockingStub(channel).defragment(DefragmentRequest.getDefaultInstance());
    }
}
