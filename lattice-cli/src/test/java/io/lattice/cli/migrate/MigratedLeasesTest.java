package io.lattice.cli.migrate;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.cli.client.ClusterAddress;
import io.lattice.cli.client.ClusterPin;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.Transport;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseTimeToLiveRequest;
import io.lattice.raft.TestNode;
import io.lattice.server.node.LatticeNode;
import io.lattice.server.node.PlainConfig;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Migrates a lease of 30 days between the tenants of one node.
@Timeout(60)
class MigratedLeasesTest {
    private static final long LEASE = 0x77;
    private static final long TTL_SECONDS = Duration.ofDays(30).toSeconds();
    private static final String TENANTS =
            """
            [tenants.tenant.free]
            [tenants.tenant.brief]
            lease_ttl_max_ms = 3600000
            """;

    @TempDir static Path root;

    private static int port;
    private static LatticeNode node;

    @BeforeAll
    static void start() throws Exception {
        var ports = TestNode.addresses(2);
        port = ports.getLast().port();
        node =
                LatticeNode.start(
                        PlainConfig.of(root, "n1", ports.getFirst().port(), port, TENANTS));
        try (EtcdClient source = new EtcdClient(address("default"))) {
            var request = LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(TTL_SECONDS).build();
            source.lease(leases -> leases.leaseGrant(request));
        }
    }

    @AfterAll
    static void stop() {
        node.stop();
    }

    private static ClusterAddress address(String tenant) {
        List<URI> endpoints = List.of(URI.create("http://127.0.0.1:" + port));
        return new ClusterAddress(
                tenant,
                endpoints,
                null,
                null,
                null,
                null,
                tenant,
                Transport.DEFAULT,
                new ClusterPin());
    }

    private static String migrateTo(String tenant) throws Exception {
        StringWriter out = new StringWriter();
        try (var migration =
                new Migration(address("default"), address(tenant), new PrintWriter(out))) {
            migration.run(false, true, 0);
        }
        return out.toString();
    }

    @Test
    void aLeaseKeepsItsTtl() throws Exception {
        assertThat(migrateTo("free")).doesNotContain("warning");

        try (EtcdClient target = new EtcdClient(address("free"))) {
            var request = LeaseTimeToLiveRequest.newBuilder().setID(LEASE).build();
            assertThat(target.lease(leases -> leases.leaseTimeToLive(request)).getGrantedTTL())
                    .isEqualTo(TTL_SECONDS);
        }
    }

    @Test
    void everyRunWarnsOfALeaseThatTheTargetHasCut() throws Exception {
        for (int run = 0; run < 2; run++) {
            assertThat(migrateTo("brief"))
                    .containsOnlyOnce(
                            "warning: the lease 0000000000000077 has a TTL of 2592000 s, but only 3600 s")
                    .containsOnlyOnce("warning: 1 lease(s) got a shorter TTL");
        }
    }
}
