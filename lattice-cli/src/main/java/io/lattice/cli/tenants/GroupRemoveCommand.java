package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.terminal.Confirmation;
import io.lattice.proto.admin.RemoveGroupRequest;
import io.lattice.proto.admin.RemoveGroupResponse;
import java.io.IOException;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Implements `lattice group remove`.
@Command(
        name = "remove",
        sortOptions = false,
        description = {"Remove a Raft group that is empty or lost. Its nodes stay in the cluster."})
final class GroupRemoveCommand extends AdminCommand {
    @Parameters(paramLabel = "GROUP", description = "The group's name.")
    private String group = "";

    @Option(
            names = "--lost",
            description =
                    "Abandon the data of a group that does not respond. Its tenants remain defined, and must be restored from a backup.")
    private boolean lost;

    @Option(
            names = "--to",
            paramLabel = "GROUP",
            description =
                    "With --lost: the group that gets those tenants (default: the one with the least data).")
    private String to = "";

    @Mixin private Confirmation confirmation = new Confirmation();

    GroupRemoveCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        RemoveGroupRequest.Builder request =
                RemoveGroupRequest.newBuilder().setName(group).setLost(lost).setTo(to);
        RemoveGroupResponse plan =
                cluster.admin(admin -> admin.removeGroup(request.setDryRun(true).build()));
        if (plan.getLostTenantsCount() > 0) {
            confirmation.requireName(
                    "These tenants will lose all data that is not in their backups: %s. Type the group's name to continue:"
                            .formatted(String.join(", ", plan.getLostTenantsList())),
                    group);
        }
        request.setDryRun(false).setTo(plan.getTo());
        RemoveGroupResponse removed =
                unlessGone(cluster, admin -> admin.removeGroup(request.build()), plan);
        // A call that was repeated finds no tenants any more.
        RemoveGroupResponse result = removed.getLostTenantsCount() > 0 ? removed : plan;
        print(
                result,
                out -> {
                    out.printf("lattice: group %s is removed%n", group);
                    for (String tenant : result.getLostTenantsList()) {
                        if (result.containsMovedCopies(tenant)) {
                            out.printf(
                                    "lattice: tenant %1$s was being moved, and group %2$s has a copy of its data. To use that copy, run `lattice tenant create %1$s --keep-data --group %2$s`.%n",
                                    tenant, result.getMovedCopiesOrThrow(tenant));
                            continue;
                        }
                        out.printf(
                                "lattice: tenant %1$s has lost its data, and is now assigned to group %2$s. To restore it, run `lattice backup restore --tenant %1$s --into %1$s`, adding --from with the backup's location.%n",
                                tenant, result.getTo());
                    }
                });
    }
}
