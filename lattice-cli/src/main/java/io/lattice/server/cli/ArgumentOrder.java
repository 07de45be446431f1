package io.lattice.server.cli;

import io.lattice.cli.terminal.ClusterConnection;
import io.lattice.cli.terminal.OutputFormat;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine;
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

    /// Returns the first argument after the shared options, or an empty string.
    static String firstWord(List<String> arguments) {
        int at = skipOptions(arguments, 0);
        return at < arguments.size() ? arguments.get(at) : "";
    }

    /// Returns the arguments with the names of the command and its parents first. `help A B` becomes `A B --help`.
    static List<String> commandFirst(CommandLine lattice, List<String> arguments) {
        if (arguments.size() > 2 && arguments.getFirst().equals("help")) {
            return Stream.concat(arguments.stream().skip(1), Stream.of("--help")).toList();
        }
        List<String> ordered = new ArrayList<>(arguments);
        CommandLine command = lattice;
        for (int depth = 0; command != null && !command.getSubcommands().isEmpty(); depth++) {
            int at = skipOptions(ordered, depth);
            if (at >= ordered.size()) {
                break;
            }
            ordered.add(depth, ordered.remove(at));
            command = command.getSubcommands().get(ordered.get(depth));
        }
        return ordered;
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
