package io.lattice.cli.backup.commands;

import io.lattice.server.backup.keyring.Keyring;
import io.lattice.server.backup.keyring.KeyringFile;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// Implements `lattice encryption use`.
@Command(
        name = "use",
        description = {
            "Make a key the active one, which encrypts new objects of the backup.",
            "First make sure that all nodes and standbys have the key."
        })
final class EncryptionUseCommand implements Callable<Integer> {

    @Spec private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "KEY", description = "The id of the key.")
    private String key = "";

    @Option(names = "--keyring", paramLabel = "FILE", required = true, description = "The keyring.")
    private Path file = Path.of("");

    @Override
    public Integer call() throws IOException {
        Keyring keyring = KeyringFile.edit(file, old -> old.withActive(key));
        PrintWriter out = spec.commandLine().getOut();
        out.printf("lattice: key %s is active in %s%n", keyring.activeId(), file);
        out.println("Copy the file to all nodes. They need no restart.");
        return ExitCode.OK;
    }
}
