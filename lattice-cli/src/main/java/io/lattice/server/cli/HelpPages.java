package io.lattice.server.cli;

import com.google.common.base.Splitter;
import com.google.common.io.Resources;
import io.lattice.cli.terminal.Subcommand;
import io.lattice.cp.document.NameDistance;
import io.lattice.gateway.audit.VisibleText;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/// Gives all help pages one layout: grouped commands, the connection options apart, and examples.
final class HelpPages {
    private static final Set<String> ETCDCTL_COMMANDS =
            Set.of(
                    "alarm",
                    "auth",
                    "compaction",
                    "defrag",
                    "del",
                    "elect",
                    "endpoint",
                    "get",
                    "lease",
                    "lock",
                    "member",
                    "move-leader",
                    "put",
                    "role",
                    "snapshot save",
                    "txn",
                    "user",
                    "watch");

    /// The headings of the main page, with their commands.
    static final List<Group> GROUPS =
            List.of(
                    new Group("Run a node", "start init cert config resize enable-auth"),
                    new Group("Inspect a cluster", "status top du history console support-bundle"),
                    new Group(
                            "Manage tenants, clients, nodes and groups",
                            "tenant client cluster node group balance catalog cp"),
                    new Group(
                            "Back up and recover",
                            "recover force backup undo snapshot keyring encryption"),
                    new Group("Move from etcd", "adopt check-takeover migrate"),
                    new Group("About this program", "version completion help"));

    record Group(String heading, List<String> commands) {
        Group(String heading, String commands) {
            this(heading, Splitter.on(' ').splitToList(commands));
        }
    }

    private HelpPages() {}

    /// Sets the layout of a command and of all below it.
    static void install(CommandLine command) {
        Map<String, CommandLine.IHelpSectionRenderer> sections = command.getHelpSectionMap();
        if (command.getParent() == null) {
            sections.remove(UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING);
            sections.put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, HelpPages::groups);
        }
        sections.put(UsageMessageSpec.SECTION_KEY_OPTION_LIST, HelpPages::options);
        sections.put(
                UsageMessageSpec.SECTION_KEY_FOOTER_HEADING,
                help ->
                        examples(help.commandSpec()).stream()
                                .collect(Collectors.joining("\n  ", "\nExamples:\n  ", "\n")));
        command.getCommandSpec().usageMessage().abbreviateSynopsis(true);
        command.getSubcommands().values().forEach(HelpPages::install);
    }

    private static String groups(Help help) {
        StringBuilder text = new StringBuilder();
        for (Group group : GROUPS) {
            Map<String, Help> commands = new LinkedHashMap<>();
            group.commands().forEach(name -> commands.put(name, help.subcommands().get(name)));
            text.append('\n')
                    .append(group.heading())
                    .append(":\n")
                    .append(help.commandList(commands));
        }
        return text.toString();
    }

    private static String options(Help help) {
        List<OptionSpec> connection =
                help.commandSpec().mixins().values().stream()
                        .filter(mixin -> mixin.findOption("--command-timeout") != null)
                        .flatMap(mixin -> mixin.options().stream())
                        .toList();
        List<OptionSpec> own =
                help.commandSpec().options().stream()
                        .filter(option -> !option.hidden() && !connection.contains(option))
                        .toList();
        return "\nOptions:\n"
                + help.optionListExcludingGroups(own)
                + (connection.isEmpty()
                        ? ""
                        : "\nConnection:\n" + help.optionListExcludingGroups(connection));
    }

    /// Returns the lines of `examples.txt` for a command. A parent gets the first three of its commands.
    static List<String> examples(CommandSpec command) {
        try {
            return Resources.readLines(
                            Resources.getResource(HelpPages.class, "examples.txt"),
                            StandardCharsets.UTF_8)
                    .stream()
                    .filter(line -> (line + " ").startsWith(command.qualifiedName() + " "))
                    .limit(3)
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Prints a mistake in a command line as one line, and returns the exit code.
    static int explain(ParameterException mistake) {
        CommandLine command = mistake.getCommandLine();
        String text = String.valueOf(mistake.getMessage()).replaceFirst("^Error: ", "");
        if (mistake instanceof UnmatchedArgumentException unmatched) {
            text = unknown(unmatched);
        }
        printMistake(command.getErr(), command.getCommandSpec().qualifiedName(), text);
        if (!command.getSubcommands().isEmpty()
                && !(mistake instanceof UnmatchedArgumentException)) {
            command.usage(command.getErr());
        }
        return Main.MISUSED;
    }

    /// Prints a mistyped name of a command as [#explain] does, without building any parser.
    ///
    /// @return whether the arguments have such a mistake
    static boolean explainUnknownCommand(
            PrintWriter err, Subcommand lattice, List<String> arguments) {
        Subcommand command = lattice;
        StringBuilder path = new StringBuilder(lattice.name());
        for (String word : arguments) {
            if (command.children().isEmpty() || word.startsWith("-") || word.startsWith("@")) {
                break;
            }
            Optional<Subcommand> child = command.child(word);
            if (child.isEmpty()) {
                List<String> names = command.children().stream().map(Subcommand::name).toList();
                printMistake(
                        err,
                        path.toString(),
                        unknownCommand(path.toString(), withoutValue(word), names));
                return true;
            }
            command = child.get();
            path.append(' ').append(word);
        }
        return false;
    }

    private static void printMistake(PrintWriter err, String command, String text) {
        String sentence = text.endsWith(".") || text.endsWith("?") ? text : text + ".";
        err.printf("lattice: %s See `%s --help`.%n", VisibleText.line(sentence), command);
    }

    /// Names only the first argument. The others may include a password.
    private static String unknown(UnmatchedArgumentException mistake) {
        String word = withoutValue(mistake.getUnmatched().stream().findFirst().orElse(""));
        CommandLine command = mistake.getCommandLine();
        if (word.startsWith("-")) {
            return "unknown option \"%s\"".formatted(word)
                    + NameDistance.suggestion(word, command.getCommandSpec().optionsMap().keySet());
        }
        return command.getSubcommands().isEmpty()
                ? "unexpected argument \"%s\"".formatted(word)
                : unknownCommand(
                        command.getCommandSpec().qualifiedName(),
                        word,
                        command.getSubcommands().keySet());
    }

    private static String unknownCommand(String parent, String word, Collection<String> names) {
        String typed = (parent + " " + word).replaceFirst("^lattice ", "");
        if (ETCDCTL_COMMANDS.contains(typed)) {
            return "unknown command \"%s\". Use `etcdctl %s`, which works with Lattice"
                    .formatted(word, typed);
        }
        return "unknown command \"%s\"".formatted(word) + NameDistance.suggestion(word, names);
    }

    private static String withoutValue(String argument) {
        return argument.replaceFirst("(?s)=.*", "");
    }
}
