package io.lattice.server.backup.keyring;

import java.nio.file.Path;
import java.util.List;

/// Where a keyring comes from.
public sealed interface KeyringSource {

    /// A file that holds the keyring.
    record File(Path path) implements KeyringSource {}

    /// A program with its arguments that prints the keyring.
    record Program(List<String> command) implements KeyringSource {
        public Program {
            command = List.copyOf(command);
        }
    }
}
