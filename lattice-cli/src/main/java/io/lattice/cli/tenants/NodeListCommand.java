package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.terminal.Table;
import io.lattice.proto.admin.ClusterStatus;
import io.lattice.proto.admin.NodeStatus;
import java.io.IOException;
import java.util.Map;
import picocli.CommandLine.Command;

/// Implements `lattice node list`.
@Command(
        name = "list",
        sortOptions = false,
        description = {"List the nodes and their groups."})
final class NodeListCommand extends AdminCommand {

    NodeListCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        ClusterStatus status = describe(cluster);
        Table table = new Table("NODE", "RAFT ADDRESS", "STATE", "FREE", "GROUPS");
        for (NodeStatus node : status.getNodesList()) {
            table.add(
                    node.getId(),
                    node.getRaftAddress(),
                    (node.getReachable() ? "running" : "unreachable")
                            + (node.getLeaving() ? ", leaving" : ""),
                    node.getReachable() ? Table.bytes(node.getFreeBytes()) : "-",
                    String.join(",", node.getGroupsList()));
        }
        print(status.toBuilder().clearGroups().build(), out -> table.print(out, columns()));
    }
}
