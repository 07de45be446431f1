package io.lattice.cli.console;

import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.EtcdException;
import io.lattice.cli.inspect.Nodes;
import io.lattice.proto.admin.AdminGrpc;
import io.lattice.proto.admin.DescribeHistoryRequest;
import java.io.IOException;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps all of the console's calls with the first tenant that the cluster names for it. Thread-safe.
final class TenantBinding {
    private static final Logger LOG = LoggerFactory.getLogger(TenantBinding.class);
    private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(2);

    private final EtcdClient cluster;
    private final Nodes nodes;
    private volatile String tenant = "";

    TenantBinding(EtcdClient cluster, Nodes nodes) {
        this.cluster = cluster;
        this.nodes = nodes;
    }

    /// Returns the tenant's name, or an empty string while it is unknown.
    String tenant() {
        return tenant;
    }

    /// Binds the client to a tenant, unless it is bound already or the name is empty.
    synchronized void bindTo(String name) {
        if (tenant.isEmpty()) {
            cluster.stayWith(name);
            nodes.stayWith(name);
            tenant = name;
        }
    }

    /// Asks once for an unknown tenant. A failure is tolerated, so that keys stay readable without
    /// a majority.
    void attempt() {
        if (!tenant.isEmpty()) {
            return;
        }
        try {
            bindTo(
                    cluster.once(channel ->
                            AdminGrpc.newBlockingStub(channel)
                                    .withDeadlineAfter(ATTEMPT_TIMEOUT)
                                    .describeHistory(DescribeHistoryRequest.getDefaultInstance())
                                    .getTenant()));
        } catch (EtcdException e) {
            LOG.debug("the cluster does not name the console's tenant", e);
        }
    }

    /// Asks for an unknown tenant, and fails if the cluster does not name it.
    void require() throws IOException, InterruptedException {
        if (tenant.isEmpty()) {
            bindTo(cluster.history().getTenant());
        }
    }
}
