package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.proto.admin.RemoveNodeRequest;
import io.lattice.proto.admin.RemoveNodeResponse;
import java.io.IOException;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Implements `lattice node remove`.
@Command(
        name = "remove",
        sortOptions = false,
        description = {
            "Replace a node with other nodes in all its Raft groups, and then remove it from the cluster.",
            "Keep the node running until this command has finished, unless the node is already lost."
        })
final class NodeRemoveCommand extends AdminCommand {
    @Parameters(index = "0", paramLabel = "NODE", description = "The node's cluster.node_id.")
    private String node = "";

    @Option(
            names = "--to",
            paramLabel = "NODE",
            description =
                    "The node that replaces it (default: one with room and the fewest groups).")
    private String to = "";

    NodeRemoveCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        RemoveNodeRequest request = RemoveNodeRequest.newBuilder().setId(node).setTo(to).build();
        RemoveNodeResponse response;
        do {
            response = cluster.admin(admin -> admin.removeNode(request));
        } while (waitsFor(response.getWaitingFor()));
        err().printf(
                        "lattice: warning: node %s still has the data of its former groups on disk, and `lattice tenant erase` does not delete it there. The node moves that data to left/ under its paths.data_dir and paths.wal_dir, where you can delete it.%n",
                        node);
        say(
                response,
                response.getInFirstGroup()
                        ? "node %s has left all groups except g1. To remove it from g1 too, run `etcdctl member remove`."
                                .formatted(node)
                        : "node %s is removed, and can be stopped".formatted(node));
    }
}
