package io.lattice.cli.tenants;

import io.lattice.cli.terminal.ParentCommand;
import io.lattice.cli.terminal.Subcommand;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/// Lists the commands of this package.
public final class TenantCommands {
    private TenantCommands() {}

    /// Returns the subcommands of `lattice`.
    public static List<Subcommand> all(Map<String, String> environment) {
        return List.of(
                new Subcommand("tenant", () -> tenant(environment)),
                new Subcommand("adopt", () -> adopt(environment)),
                new Subcommand("cluster", () -> cluster(environment)),
                new Subcommand("node", () -> node(environment)),
                new Subcommand("group", () -> group(environment)),
                new Subcommand("catalog", () -> catalog(environment)),
                Subcommand.of("balance", () -> new BalanceCommand(environment)));
    }

    private static CommandLine tenant(Map<String, String> environment) {
        return new CommandLine(new TenantParent())
                .addSubcommand(new TenantCreateCommand(environment))
                .addSubcommand(new TenantListCommand(environment))
                .addSubcommand(new TenantShowCommand(environment))
                .addSubcommand(new TenantSetCommand(environment))
                .addSubcommand(new TenantSuspendCommand(environment))
                .addSubcommand(new TenantResumeCommand(environment))
                .addSubcommand(new TenantMoveCommand(environment))
                .addSubcommand(new TenantCompactCommand(environment))
                .addSubcommand(new TenantDefragmentCommand(environment))
                .addSubcommand(new TenantDisarmCommand(environment))
                .addSubcommand(new TenantSnapshotCommand(environment))
                .addSubcommand(new TenantEraseCommand(environment))
                .addSubcommand(new TenantPromoteCommand(environment));
    }

    private static CommandLine adopt(Map<String, String> environment) {
        return new CommandLine(new AdoptParent())
                .addSubcommand(new AdoptStartCommand(environment))
                .addSubcommand(new AdoptStatusCommand(environment))
                .addSubcommand(new AdoptSwitchCommand(environment))
                .addSubcommand(new AdoptFinishCommand(environment))
                .addSubcommand(new AdoptCancelCommand(environment));
    }

    private static CommandLine cluster(Map<String, String> environment) {
        return new CommandLine(new ClusterParent())
                .addSubcommand(new ClusterCloseCommand(environment))
                .addSubcommand(new ClusterOpenCommand(environment))
                .addSubcommand(new ClusterAccessCommand(environment));
    }

    private static CommandLine node(Map<String, String> environment) {
        return new CommandLine(new NodeParent())
                .addSubcommand(new NodeAddCommand(environment))
                .addSubcommand(new NodeListCommand(environment))
                .addSubcommand(new NodeRemoveCommand(environment));
    }

    private static CommandLine group(Map<String, String> environment) {
        return new CommandLine(new GroupParent())
                .addSubcommand(new GroupCreateCommand(environment))
                .addSubcommand(new GroupListCommand(environment))
                .addSubcommand(new GroupSetCommand(environment))
                .addSubcommand(new GroupRemoveCommand(environment));
    }

    private static CommandLine catalog(Map<String, String> environment) {
        return new CommandLine(new CatalogParent())
                .addSubcommand(new CatalogRebuildCommand(environment));
    }

    @Command(
            name = "catalog",
            description = "Commands about the catalog of tenants, groups and nodes.",
            synopsisSubcommandLabel = "COMMAND")
    private static final class CatalogParent extends ParentCommand {}

    @Command(
            name = "tenant",
            description = "Commands about tenants.",
            synopsisSubcommandLabel = "COMMAND")
    private static final class TenantParent extends ParentCommand {}

    @Command(
            name = "cluster",
            description = "Commands about who may use the cluster.",
            synopsisSubcommandLabel = "COMMAND")
    private static final class ClusterParent extends ParentCommand {}

    @Command(
            name = "node",
            description = "Commands about the cluster's nodes.",
            synopsisSubcommandLabel = "COMMAND")
    private static final class NodeParent extends ParentCommand {}

    @Command(
            name = "group",
            description = "Commands about Raft groups.",
            synopsisSubcommandLabel = "COMMAND")
    private static final class GroupParent extends ParentCommand {}

    @Command(
            name = "adopt",
            description = "Follow a running etcd, verify the copy, and switch to it.",
            synopsisSubcommandLabel = "COMMAND")
    private static final class AdoptParent extends ParentCommand {}
}
