package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.proto.admin.UpdateGroupRequest;
import io.lattice.proto.admin.UpdateGroupResponse;
import java.io.IOException;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/// Implements `lattice group set`.
@Command(
        name = "set",
        sortOptions = false,
        description = {
            "Change the voting members of a Raft group. The old members are removed once the new ones can vote."
        })
final class GroupSetCommand extends AdminCommand {
    @Mixin private GroupVoters voters = new GroupVoters();

    GroupSetCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        String group = voters.group();
        UpdateGroupRequest request =
                UpdateGroupRequest.newBuilder().setName(group).addAllNodes(voters.nodes()).build();
        UpdateGroupResponse response;
        do {
            response = cluster.admin(admin -> admin.updateGroup(request));
        } while (waitsFor(response.getWaitingFor()));
        say(
                response,
                "group %s now runs on %s".formatted(group, String.join(", ", voters.nodes())));
    }
}
