package io.lattice.cli.terminal;

import java.util.function.Supplier;
import picocli.CommandLine;

/// A subcommand of `lattice` whose parser is built on demand. picocli reads a command's annotations
/// by reflection, and doing so for all commands takes a quarter of a second.
public record Subcommand(String name, Supplier<CommandLine> parser) {
    /// Returns a subcommand that has no subcommands of its own.
    ///
    /// @param command creates the annotated object
    public static Subcommand of(String name, Supplier<?> command) {
        return new Subcommand(name, () -> new CommandLine(command.get()));
    }
}
