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
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// Implements `lattice keyring add`.
@Command(
        name = "add",
        description = {
            "Create a keyring with one random key, or add a key to a keyring.",
            "The first key is active immediately. To activate a later key, run `lattice encryption use`."
        })
final class KeyringAddCommand implements Callable<Integer> {

    @Spec private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "FILE", description = "The keyring.")
    private Path file = Path.of("");

    @Override
    public Integer call() throws IOException {
        Keyring keyring = KeyringFile.addKey(file);
        String id = keyring.ids().getLast();
        PrintWriter out = spec.commandLine().getOut();
        if (id.equals(keyring.activeId())) {
            out.printf("lattice: created %s with the active key %s%n", file, id);
            out.println("Copy the file to all nodes, and set encryption.keyring_path to its path.");
        } else {
            out.printf(
                    "lattice: added key %s to %s; key %s stays active%n",
                    id, file, keyring.activeId());
            out.printf(
                    "Copy the file to all nodes, and then run: lattice encryption use %s --keyring %s%n",
                    id, file);
        }
        spec.commandLine()
                .getErr()
                .println(
                        "lattice: warning: without this file, the encrypted backups cannot be restored. Keep a copy of it somewhere other than the nodes and the backups.");
        return ExitCode.OK;
    }
}
