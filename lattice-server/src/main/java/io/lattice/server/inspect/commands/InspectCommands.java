package io.lattice.server.inspect.commands;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine;

/// Lists the commands that look into a cluster.
public final class InspectCommands {
    private InspectCommands() {}

    public static List<CommandLine> all(Map<String, String> environment) {
        return Stream.of(
                        new StatusCommand(environment),
                        new DuCommand(environment),
                        new TopCommand(environment),
                        new HistoryCommand(environment))
                .map(CommandLine::new)
                .toList();
    }
}
