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
            "Replace a node by other nodes in all its groups, and then remove it.",
            "Keep the node running until this command has ended, unless it is lost."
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
                        "lattice: warning: node %s keeps the data of its former groups, which `lattice tenant erase` does not reach. It moves what it leaves to left/ in its paths.data_dir and paths.wal_dir%n",
                        node);
        say(
                response,
                response.getInFirstGroup()
                        ? "node %s is only in group g1 now: `etcdctl member remove` takes it out of that"
                                .formatted(node)
                        : "node %s is removed, and can be stopped".formatted(node));
    }
}
