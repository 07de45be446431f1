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
            "Add a node to the cluster, so that it may start and be given groups.",
            "For a node that has moved, record the address at which it now runs."
        })
final class NodeAddCommand extends AdminCommand {
    @Parameters(index = "0", paramLabel = "NODE", description = "The node's cluster.node_id.")
    private String node = "";

    @Parameters(
            index = "1",
            paramLabel = "HOST:PORT",
            description = "Where the other nodes reach its Raft port.")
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
                                ? ". Unless it was forced there, group g1 also needs `etcdctl member update`"
                                : "");
        say(added, "node " + node + (added.getReachable() ? moved : " is added"));
    }
}
