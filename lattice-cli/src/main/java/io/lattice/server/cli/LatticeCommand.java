package io.lattice.server.cli;

import io.lattice.cli.backup.commands.BackupCommands;
import io.lattice.cli.console.ConsoleCommand;
import io.lattice.cli.inspect.commands.InspectCommands;
import io.lattice.cli.recovery.ForceCommand;
import io.lattice.cli.recovery.RecoverCommand;
import io.lattice.cli.tenants.TenantCommands;
import io.lattice.cli.terminal.OutputFormat;
import io.lattice.cli.terminal.ParentCommand;
import io.lattice.cli.terminal.Subcommand;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help;
import picocli.CommandLine.TypeConversionException;

/// Implements `lattice`, the parent of all subcommands. It is apart from [Main], so that a node's
/// start loads nothing of picocli.
@Command(
        name = "lattice",
        description = "An etcd v3 compatible, Raft-replicated key-value store.",
        synopsisSubcommandLabel = "COMMAND",
        mixinStandardHelpOptions = true,
        versionProvider = VersionCommand.class,
        scope = CommandLine.ScopeType.INHERIT,
        footer = {
            "",
            "Exit status: 0 done, 1 failed, 2 wrong usage or configuration.",
            "Under the name etcd the program takes etcd's options: see etcd --help."
        })
final class LatticeCommand extends ParentCommand {
    /// These run until they are stopped or print a text of their own kind, so they have no result for JSON.
    private static final Set<String> WITHOUT_RESULT =
            Set.of("start", "console", "completion", "help");

    /// Runs a command, and returns the exit code.
    static int execute(
            PrintWriter out,
            PrintWriter err,
            Map<String, String> environment,
            NodeRunner runner,
            String... arguments) {
        CommandLine lattice = commandLine(out, err, environment, runner, arguments);
        return lattice.execute(
                ArgumentOrder.commandFirst(lattice, List.of(arguments)).toArray(String[]::new));
    }

    /// Builds the picocli parser for the arguments. If they begin with a client of the cluster, the
    /// parser has only that subcommand.
    static CommandLine commandLine(
            PrintWriter out,
            PrintWriter err,
            Map<String, String> environment,
            NodeRunner runner,
            String... arguments) {
        List<Subcommand> clients = new ArrayList<>(InspectCommands.all(environment));
        clients.add(Subcommand.of("console", () -> new ConsoleCommand(environment)));
        clients.add(Subcommand.of("enable-auth", () -> new EnableAuthCommand(environment)));
        clients.addAll(TenantCommands.all(environment));
        clients.addAll(BackupCommands.all(environment));
        clients.add(Subcommand.of("recover", () -> new RecoverCommand(environment)));
        clients.add(Subcommand.of("force", () -> new ForceCommand(environment)));

        Optional<Subcommand> client = named(clients, ArgumentOrder.firstWord(List.of(arguments)));
        CommandLine lattice = new CommandLine(new LatticeCommand());
        if (client.isPresent()) {
            lattice.addSubcommand(client.get().parser().get());
        } else {
            addAll(lattice, clients, environment, runner);
        }
        addOutputFormats(lattice);
        HelpPages.install(lattice);
        return lattice.registerConverter(Path.class, LatticeCommand::path)
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setOut(out)
                .setErr(err)
                .setColorScheme(Help.defaultColorScheme(Help.Ansi.OFF))
                .setExecutionStrategy(parsed -> {
                    // The command's name may have come from an argument file.
                    if (parsed.hasSubcommand()
                            && named(clients, parsed.subcommand().commandSpec().name())
                                    .isPresent()) {
                        Logging.errorsOnly();
                    }
                    Integer helped = CommandLine.executeHelpRequest(parsed);
                    CommandLine command = parsed.asCommandLineList().getLast();
                    return helped != null
                            ? helped
                            : OutputFormat.of(command.getCommandSpec())
                                    .run(command, () -> new CommandLine.RunLast().execute(parsed));
                })
                .setParameterExceptionHandler((mistake, _) -> HelpPages.explain(mistake))
                .setExecutionExceptionHandler((failure, _, _) -> Main.failed(err, failure));
    }

    private static void addOutputFormats(CommandLine command) {
        command.getSubcommands().values().forEach(LatticeCommand::addOutputFormats);
        if (command.getSubcommands().isEmpty() && hasResult(command)) {
            OutputFormat.addTo(command);
        }
    }

    static boolean hasResult(CommandLine command) {
        return command.getParent().getParent() != null
                || !WITHOUT_RESULT.contains(command.getCommandName());
    }

    private static Optional<Subcommand> named(List<Subcommand> commands, String name) {
        return commands.stream().filter(command -> command.name().equals(name)).findFirst();
    }

    private static void addAll(
            CommandLine lattice,
            List<Subcommand> clients,
            Map<String, String> environment,
            NodeRunner runner) {
        lattice.addSubcommand(new StartCommand(environment, runner))
                .addSubcommand(new InitCommand())
                .addSubcommand(
                        new CommandLine(new ConfigCommand())
                                .addSubcommand(new ConfigCheckCommand(environment)))
                .addSubcommand(
                        new CommandLine(new CpCommand())
                                .addSubcommand(new CpValidateCommand())
                                .addSubcommand(new CpShowCommand(environment))
                                .addSubcommand(new CpApplyCommand(environment)))
                .addSubcommand(
                        new CommandLine(new SnapshotCommand())
                                .addSubcommand(new SnapshotStatusCommand())
                                .addSubcommand(new SnapshotRestoreCommand()));
        clients.forEach(client -> lattice.addSubcommand(client.parser().get()));
        lattice.addSubcommand(new CheckTakeoverCommand(environment))
                .addSubcommand(new MigrateCommand())
                .addSubcommand(new ResizeCommand(environment))
                .addSubcommand(new VersionCommand())
                .addSubcommand(new CompletionCommand())
                .addSubcommand(new CommandLine.HelpCommand());
    }

    /// Converts an argument to a path. Rejects a blank argument, typically from an empty shell
    /// variable, which would otherwise mean the working directory.
    private static Path path(String text) {
        if (text.isBlank()) {
            throw new TypeConversionException("found nothing; allowed a path");
        }
        return Path.of(text);
    }

    /// Implements `lattice config`, the parent of the commands for configuration files.
    @Command(
            name = "config",
            description = "Commands about configuration files.",
            synopsisSubcommandLabel = "COMMAND")
    static final class ConfigCommand extends ParentCommand {}
}
