package io.lattice.cli.tenants;

import io.lattice.cli.terminal.ParentCommand;
import io.lattice.cli.terminal.Subcommand;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;

/// Lists the commands of this package.
public final class TenantCommands {
    private TenantCommands() {}

    /// Returns the subcommands of `lattice`.
    public static List<Subcommand> all(Map<String, String> environment) {
        return List.of(
                Subcommand.of(
                        new TenantParent(),
                        new TenantCreateCommand(environment),
                        new TenantListCommand(environment),
                        new TenantShowCommand(environment),
                        new TenantSetCommand(environment),
                        new TenantSuspendCommand(environment),
                        new TenantResumeCommand(environment),
                        new TenantMoveCommand(environment),
                        new TenantCompactCommand(environment),
                        new TenantDefragmentCommand(environment),
                        new TenantDisarmCommand(environment),
                        new TenantSnapshotCommand(environment),
                        new TenantEraseCommand(environment),
                        new TenantPromoteCommand(environment)),
                Subcommand.of(
                        new AdoptParent(),
                        new AdoptStartCommand(environment),
                        new AdoptStatusCommand(environment),
                        new AdoptSwitchCommand(environment),
                        new AdoptFinishCommand(environment),
                        new AdoptCancelCommand(environment)),
                Subcommand.of(
                        new ClusterParent(),
                        new ClusterCloseCommand(environment),
                        new ClusterOpenCommand(environment),
                        new ClusterAccessCommand(environment)),
                Subcommand.of(
                        new ClientParent(),
                        new ClientLimitCommand(environment),
                        new ClientBlockCommand(environment),
                        new ClientListCommand(environment),
                        new ClientLiftCommand(environment)),
                Subcommand.of(
                        new NodeParent(),
                        new NodeAddCommand(environment),
                        new NodeListCommand(environment),
                        new NodeOkToStopCommand(environment),
                        new NodeRemoveCommand(environment)),
                Subcommand.of(
                        new GroupParent(),
                        new GroupCreateCommand(environment),
                        new GroupListCommand(environment),
                        new GroupSetCommand(environment),
                        new GroupRemoveCommand(environment)),
                Subcommand.of(new CatalogParent(), new CatalogRebuildCommand(environment)),
                Subcommand.of(new BalanceCommand(environment)));
    }

    @Command(
            name = "catalog",
            description = "Repair the catalog, which lists the tenants, groups and nodes.",
            synopsisSubcommandLabel = "COMMAND")
    private static final class CatalogParent extends ParentCommand {}

    @Command(name = "tenant", description = "Manage tenants.", synopsisSubcommandLabel = "COMMAND")
    private static final class TenantParent extends ParentCommand {}

    @Command(
            name = "cluster",
            description = "Control who may use the cluster.",
            synopsisSubcommandLabel = "COMMAND")
    private static final class ClusterParent extends ParentCommand {}

    @Command(
            name = "client",
            description = "Limit or block a single client for a time.",
            synopsisSubcommandLabel = "COMMAND")
    private static final class ClientParent extends ParentCommand {}

    @Command(
            name = "node",
            description = "Add, list and remove nodes, or check that one can be stopped.",
            synopsisSubcommandLabel = "COMMAND")
    private static final class NodeParent extends ParentCommand {}

    @Command(
            name = "group",
            description = "Manage Raft groups.",
            synopsisSubcommandLabel = "COMMAND")
    private static final class GroupParent extends ParentCommand {}

    @Command(
            name = "adopt",
            description = "Replicate a running etcd, verify the copy, and switch to it.",
            synopsisSubcommandLabel = "COMMAND")
    private static final class AdoptParent extends ParentCommand {}
}
