package io.lattice.server.cli;

import io.lattice.cli.backup.commands.BackupCommands;
import io.lattice.cli.console.ConsoleCommand;
import io.lattice.cli.inspect.commands.InspectCommands;
import io.lattice.cli.recovery.ForceCommand;
import io.lattice.cli.recovery.RecoverCommand;
import io.lattice.cli.setup.CertCommand;
import io.lattice.cli.setup.InitCommand;
import io.lattice.cli.tenants.TenantCommands;
import io.lattice.cli.terminal.OutputFormat;
import io.lattice.cli.terminal.ParentCommand;
import io.lattice.cli.terminal.Subcommand;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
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
            "When it is run as bin/etcd, the program accepts etcd's options. See `etcd --help`."
        })
final class LatticeCommand extends ParentCommand {
    /// These run until they are stopped or print a text of their own kind, so they have no result for JSON.
    private static final Set<String> WITHOUT_RESULT =
            Set.of("start", "console", "completion", "help");

    /// These describe the other commands, and so need all parsers.
    private static final Set<String> DESCRIBING = Set.of("completion", "help");

    /// These set up the log themselves, or write none.
    private static final Set<String> LOCAL =
            Set.of(
                    "start",
                    "init",
                    "cert",
                    "config",
                    "cp",
                    "snapshot",
                    "check-takeover",
                    "migrate",
                    "resize",
                    "version",
                    "completion",
                    "help");

    /// Runs a command, and returns the exit code.
    static int execute(
            PrintWriter out,
            PrintWriter err,
            Map<String, String> environment,
            NodeRunner runner,
            String... arguments) {
        Subcommand commands = commands(environment, runner);
        List<String> ordered = ArgumentOrder.commandFirst(commands, List.of(arguments));
        if (HelpPages.explainUnknownCommand(err, commands, ordered)) {
            return Main.MISUSED;
        }
        return commandLine(out, err, commands, ordered).execute(ordered.toArray(String[]::new));
    }

    /// Returns `lattice` with all its commands.
    static Subcommand commands(Map<String, String> environment, NodeRunner runner) {
        List<Subcommand> all = new ArrayList<>();
        all.add(Subcommand.of(new StartCommand(environment, runner)));
        all.add(Subcommand.of(new InitCommand()));
        all.add(CertCommand.all());
        all.add(Subcommand.of(new ConfigCommand(), new ConfigCheckCommand(environment)));
        all.add(
                Subcommand.of(
                        new CpCommand(),
                        new CpValidateCommand(),
                        new CpShowCommand(environment),
                        new CpApplyCommand(environment)));
        all.add(
                Subcommand.of(
                        new SnapshotCommand(),
                        new SnapshotStatusCommand(),
                        new SnapshotRestoreCommand()));
        all.addAll(InspectCommands.all(environment));
        all.add(Subcommand.of(new ConsoleCommand(environment)));
        all.add(Subcommand.of(new EnableAuthCommand(environment)));
        all.addAll(TenantCommands.all(environment));
        all.addAll(BackupCommands.all(environment));
        all.add(Subcommand.of(new RecoverCommand(environment)));
        all.add(Subcommand.of(new ForceCommand(environment)));
        all.add(Subcommand.of(new CheckTakeoverCommand(environment)));
        all.add(Subcommand.of(new MigrateCommand()));
        all.add(Subcommand.of(new ResizeCommand(environment)));
        all.add(Subcommand.of(new VersionCommand()));
        all.add(Subcommand.of(new CompletionCommand()));
        all.add(Subcommand.of(new CommandLine.HelpCommand()));
        return new Subcommand(new LatticeCommand(), all);
    }

    /// Builds the picocli parser for the arguments, with only the commands that they need.
    static CommandLine commandLine(
            PrintWriter out, PrintWriter err, Subcommand commands, List<String> arguments) {
        boolean describes = !arguments.isEmpty() && DESCRIBING.contains(arguments.getFirst());
        CommandLine lattice = commands.parser(describes ? List.of() : arguments);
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
                            && !LOCAL.contains(parsed.subcommand().commandSpec().name())) {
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

    /// Converts an argument to a path. Rejects a blank argument, typically from an empty shell
    /// variable, which would otherwise mean the working directory.
    private static Path path(String text) {
        if (text.isBlank()) {
            throw new TypeConversionException("the path is empty");
        }
        return Path.of(text);
    }

    /// Implements `lattice config`, the parent of the commands for configuration files.
    @Command(
            name = "config",
            description = "Check configuration files.",
            synopsisSubcommandLabel = "COMMAND")
    static final class ConfigCommand extends ParentCommand {}
}
