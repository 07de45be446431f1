package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.proto.admin.AddNodeRequest;
import io.lattice.proto.admin.NodeStatus;
import java.io.IOException;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/// Implements `lattice node add`.
@Command(
        name = "add",
        sortOptions = false,
        description = {
            "Add a node to the cluster, so that it can start and host Raft groups.",
            "For an existing node whose address has changed, record the new address."
        })
final class NodeAddCommand extends AdminCommand {
    @Parameters(index = "0", paramLabel = "NODE", description = "The node's cluster.node_id.")
    private String node = "";

    @Parameters(
            index = "1",
            paramLabel = "HOST:PORT",
            description = "The address at which the other nodes reach its Raft port.")
    private String address = "";

    NodeAddCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        AddNodeRequest request =
                AddNodeRequest.newBuilder().setId(node).setRaftAddress(address).build();
        NodeStatus added = cluster.admin(admin -> admin.addNode(request));
        String moved =
                " is now listed at "
                        + address
                        + (added.getGroupsList().contains(StandaloneManifest.GROUP)
                                ? ". Also run `etcdctl member update` to give group g1 the new address, unless a forced recovery at that address has already done so."
                                : "");
        say(added, "node " + node + (added.getReachable() ? moved : " is added"));
    }
}
