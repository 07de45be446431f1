package io.lattice.server.cli;

import io.lattice.cli.terminal.ClusterConnection;
import io.lattice.cli.terminal.OutputFormat;
import io.lattice.cli.terminal.Subcommand;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/// Lets the options that commands share stand before the command, as etcdctl does.
final class ArgumentOrder {
    private ArgumentOrder() {}

    /// Holds the shared options. Reading them takes time, which most command lines do not need.
    private static final class Shared {
        static final CommandSpec OPTIONS =
                CommandSpec.create()
                        .addMixin(
                                "connection",
                                CommandSpec.forAnnotatedObject(new ClusterConnection()))
                        .addMixin("format", CommandSpec.forAnnotatedObject(new OutputFormat()))
                        .addOption(OptionSpec.builder("--tenant").arity("1").build());
    }

    /// Returns the arguments with the names of the command and its parents first. `help A B` becomes `A B --help`.
    static List<String> commandFirst(Subcommand lattice, List<String> arguments) {
        if (asksForHelpByName(lattice, arguments)) {
            return Stream.concat(arguments.stream().skip(1), Stream.of("--help")).toList();
        }
        List<String> ordered = new ArrayList<>(arguments);
        Subcommand command = lattice;
        for (int depth = 0; command != null && !command.children().isEmpty(); depth++) {
            int at = skipOptions(ordered, depth);
            if (at >= ordered.size()) {
                break;
            }
            ordered.add(depth, ordered.remove(at));
            command = command.child(ordered.get(depth)).orElse(null);
        }
        return ordered;
    }

    /// The command `help` itself knows only the first level of names, and suggests none for a mistyped one.
    private static boolean asksForHelpByName(Subcommand lattice, List<String> arguments) {
        if (arguments.size() < 2 || !arguments.getFirst().equals("help")) {
            return false;
        }
        String name = arguments.get(1);
        return arguments.size() > 2 || (!name.startsWith("-") && lattice.child(name).isEmpty());
    }

    private static int skipOptions(List<String> arguments, int from) {
        int at = from;
        while (at < arguments.size() && arguments.get(at).startsWith("-")) {
            String word = arguments.get(at);
            String name = word.replaceFirst("(?s)^(--[^=]*|-.).*", "$1");
            OptionSpec option = Shared.OPTIONS.optionsMap().get(name);
            if (option == null) {
                break;
            }
            at += word.equals(name) ? 1 + option.arity().min() : 1;
        }
        return at;
    }
}
