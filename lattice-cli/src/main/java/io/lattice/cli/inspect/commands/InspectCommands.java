package io.lattice.cli.inspect.commands;

import io.lattice.cli.terminal.Subcommand;
import java.util.List;
import java.util.Map;

/// Lists the commands that look into a cluster.
public final class InspectCommands {
    private InspectCommands() {}

    /// Returns the subcommands of `lattice`.
    public static List<Subcommand> all(Map<String, String> environment) {
        return List.of(
                Subcommand.of(new StatusCommand(environment)),
                Subcommand.of(new DuCommand(environment)),
                Subcommand.of(new TopCommand(environment)),
                Subcommand.of(new HistoryCommand(environment)),
                Subcommand.of(new SupportBundleCommand(environment)));
    }
}
