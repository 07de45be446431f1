package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.proto.admin.CreateGroupRequest;
import io.lattice.proto.admin.GroupStatus;
import io.lattice.server.time.Durations;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/// Implements `lattice group create`.
@Command(
        name = "create",
        sortOptions = false,
        description = {"Create a Raft group on running nodes, and wait until it can take tenants."})
final class GroupCreateCommand extends AdminCommand {
    private static final Duration WAIT_MAX = Duration.ofMinutes(1);

    @Mixin private GroupVoters voters = new GroupVoters();

    GroupCreateCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        String group = voters.group();
        CreateGroupRequest request =
                CreateGroupRequest.newBuilder().setName(group).addAllNodes(voters.nodes()).build();
        GroupStatus status = cluster.admin(admin -> admin.createGroup(request));
        long end = System.nanoTime() + WAIT_MAX.toNanos();
        while (!status.getReady()) {
            if (System.nanoTime() - end > 0) {
                throw new IOException(
                        "group %s was created, but is still not ready after %s. Check the logs of its nodes to see what it is waiting for."
                                .formatted(group, Durations.format(WAIT_MAX)));
            }
            Thread.sleep(POLL_PAUSE);
            status =
                    describe(cluster).getGroupsList().stream()
                            .filter(it -> it.getName().equals(group))
                            .findFirst()
                            .orElse(status);
        }
        say(
                status,
                "group %s is ready on %s"
                        .formatted(group, String.join(", ", status.getNodesList())));
    }
}
