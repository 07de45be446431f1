package io.lattice.server.tenants;

import io.lattice.proto.admin.UpdateGroupRequest;
import io.lattice.proto.admin.UpdateGroupResponse;
import io.lattice.server.client.EtcdClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Implements `lattice group set`.
@Command(
        name = "set",
        sortOptions = false,
        description = {
            "Change the voters of a Raft group. The old ones leave once the new ones vote."
        })
final class GroupSetCommand extends AdminCommand {
    @Parameters(paramLabel = "GROUP", description = "The group's name.")
    private String group = "";

    @Option(
            names = "--nodes",
            paramLabel = "NODE",
            split = ",",
            required = true,
            description = "All its voters from now on.")
    private List<String> nodes = new ArrayList<>();

    GroupSetCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        UpdateGroupRequest request =
                UpdateGroupRequest.newBuilder().setName(group).addAllNodes(nodes).build();
        UpdateGroupResponse response;
        do {
            response = cluster.admin(admin -> admin.updateGroup(request));
        } while (waitsFor(response.getWaitingFor()));
        say(response, "group %s is on %s".formatted(group, String.join(", ", nodes)));
    }
}
