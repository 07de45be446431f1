package io.lattice.cli.terminal;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/// A command and those below it, before their parsers are built. picocli reads each command's
/// options by reflection, and doing so for all commands takes a quarter of a second.
///
/// @param command an object whose class has the annotation [Command]
public record Subcommand(Object command, List<Subcommand> children) {
    /// Returns a command whose children, if it has any, have none of their own.
    public static Subcommand of(Object command, Object... children) {
        return new Subcommand(command, Stream.of(children).map(Subcommand::of).toList());
    }

    public String name() {
        return command.getClass().getAnnotation(Command.class).name();
    }

    public Optional<Subcommand> child(String name) {
        return children.stream().filter(child -> child.name().equals(name)).findFirst();
    }

    /// Builds a parser for some arguments. If they begin with a child's name, it has only that child.
    public CommandLine parser(List<String> arguments) {
        CommandLine parser = new CommandLine(command);
        arguments.stream()
                .findFirst()
                .flatMap(this::child)
                .ifPresentOrElse(
                        child ->
                                parser.addSubcommand(
                                        child.parser(arguments.subList(1, arguments.size()))),
                        () ->
                                children.forEach(
                                        child -> parser.addSubcommand(child.parser(List.of()))));
        return parser;
    }
}
