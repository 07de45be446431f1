package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.terminal.Table;
import io.lattice.proto.admin.ClusterStatus;
import io.lattice.proto.admin.GroupStatus;
import java.io.IOException;
import java.util.Map;
import picocli.CommandLine.Command;

/// Implements `lattice group list`.
@Command(
        name = "list",
        sortOptions = false,
        description = {"List the Raft groups."})
final class GroupListCommand extends AdminCommand {

    GroupListCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        ClusterStatus status = describe(cluster);
        Table table = new Table("GROUP", "STATE", "LEADER", "TENANTS", "STORED", "NODES");
        for (GroupStatus group : status.getGroupsList()) {
            boolean led = !group.getLeader().isEmpty();
            table.add(
                    group.getName(),
                    group.getReady() ? "ready" : led ? "upgrading" : "no majority",
                    led ? group.getLeader() : "-",
                    group.getTenants(),
                    led ? Table.bytes(group.getStoredBytes()) : "-",
                    String.join(",", group.getNodesList()));
        }
        print(status.toBuilder().clearNodes().build(), out -> table.print(out, columns()));
    }
}
