package io.lattice.cli.tenants;

import io.lattice.cli.client.ClusterAddress;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.terminal.Table;
import io.lattice.proto.etcdserverpb.DefragmentRequest;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.StatusResponse;
import java.io.IOException;
import java.net.URI;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;

/// Implements `lattice tenant defragment`.
@Command(
        name = "defragment",
        sortOptions = false,
        description =
                "Free the disk space of a tenant's compacted history, on each node in --endpoints.")
final class TenantDefragmentCommand extends MaintenanceCommand {

    TenantDefragmentCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient client, String tenant) throws IOException, InterruptedException {
        ClusterAddress cluster = address(tenant);
        for (URI endpoint : cluster.endpoints()) {
            try (EtcdClient node = new EtcdClient(cluster.only(endpoint))) {
                var _ =
                        node.once(channel ->
                                MaintenanceGrpc.newBlockingStub(channel)
                                        .withDeadlineAfter(LONG_CALL_HOURS, TimeUnit.HOURS)
                                        .defragment(DefragmentRequest.getDefaultInstance()));
            }
        }
        StatusResponse status = client.status();
        print(
                status,
                out ->
                        out.printf(
                                "lattice: tenant %s is defragmented, and stores %s%n",
                                tenant, Table.bytes(status.getDbSize())));
    }
}
