package io.lattice.server.backup.keyring;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// Where a keyring comes from.
public sealed interface KeyringSource {

    /// Returns the current keyring.
    ///
    /// @throws IOException if there is no valid one; the message names the source and the cause
    Keyring read() throws IOException;

    /// A file that holds the keyring.
    record File(Path path) implements KeyringSource {
        @Override
        public Keyring read() throws IOException {
            return KeyringFile.read(path);
        }

        @Override
        public String toString() {
            return "keyring " + path;
        }
    }

    /// A program with its arguments that prints the keyring.
    record Program(List<String> command) implements KeyringSource {
        public Program {
            command = List.copyOf(command);
        }

        @Override
        public Keyring read() throws IOException {
            return KeyringProgram.run(this, KeyringProgram.TIME_MAX);
        }

        /// Names only the program, because its arguments may be secret.
        @Override
        public String toString() {
            return "keyring command " + command.getFirst();
        }
    }
}
