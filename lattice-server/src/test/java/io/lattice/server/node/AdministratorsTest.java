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
import io.lattice.proto.etcdserverpb.DefragmentRequest;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.MoveLeaderRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.raft.TestNode;
import io.lattice.server.config.ConfigLoader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A node with `admin.identities` and a closed default tenant.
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
    private int port;

    @Test
    void onlyAdministratorsAdministerAndUnlistedCertificatesGetNoTenant() throws Exception {
        LatticeNode node = start();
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
        LatticeNode node = start();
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

    private LatticeNode start() throws Exception {
        ca = DevCertificates.createCa(root.resolve("tls"), Instant.now());
        TlsFiles server = ca.createServer("n1", "n1", "localhost", "127.0.0.1");
        var ports = TestNode.addresses(2);
        port = ports.getLast().port();
        String toml =
                """
                [cluster]
                node_id = "n1"
                raft_bind = "127.0.0.1:%d"
                [listeners.grpc]
                bind = "127.0.0.1:%d"
                tls_chain_path = "%s"
                tls_key_path = "%s"
                client_ca_path = "%s"
                max_connections = %d
                [paths]
                data_dir = "data"
                wal_dir = "wal"
                [telemetry]
                enabled = false
                """
                        .formatted(
                                ports.getFirst().port(),
                                port,
                                server.chain(),
                                server.key(),
                                server.ca(),
                                CONNECTIONS_MAX);
        return LatticeNode.start(
                ConfigLoader.load(toml + ACCESS, "test", root, Map.of(), Map.of()));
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
