package io.lattice.cli.backup.commands;

import io.lattice.cli.backup.restore.Archive;
import io.lattice.cli.terminal.ProgressBar;
import io.lattice.server.backup.keyring.Keyring;
import io.lattice.server.backup.keyring.KeyringFile;
import io.lattice.server.backup.keyring.KeyringSource;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// Implements `lattice encryption retire`.
@Command(
        name = "retire",
        sortOptions = false,
        description = {
            "Remove a key from a keyring file if no object of a backup needs it.",
            "Copies of the backup in other places are not checked."
        })
final class EncryptionRetireCommand implements Callable<Integer> {

    private final Map<String, String> environment;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "KEY", description = "The id of the key.")
    private String key = "";

    @Mixin private BackupSource source = new BackupSource();

    EncryptionRetireCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (!(source.keyring(environment) instanceof KeyringSource.File(Path file))) {
            throw new ParameterException(
                    spec.commandLine(),
                    "no keyring file was given. Pass the file from which to remove the key with --keyring; --keyring-command cannot be used here.");
        }
        Keyring keyring = KeyringFile.read(file);
        String id = keyring.requireId(key);
        List<String> remaining = keyring.without(id).ids();
        try (Archive stored = source.openStored(environment);
                ProgressBar progress = new ProgressBar(spec.commandLine().getErr())) {
            KeyUses uses = KeyUses.scan(stored, progress);
            requireUnused(id, uses);
            // The wrong backup would let any key pass as unused.
            if (Collections.disjoint(uses.keyIds(), remaining)) {
                throw new IOException(
                        "the key was not removed: none of the remaining keys in %s is used by the backup in %s, so this may be the wrong backup. Pass the backup that this keyring encrypts with --from."
                                .formatted(file, stored.location()));
            }
        }
        var _ = KeyringFile.edit(file, old -> old.without(id));
        PrintWriter out = spec.commandLine().getOut();
        out.printf("lattice: removed key %s from %s%n", id, file);
        out.println("Copy the file to all nodes.");
        return ExitCode.OK;
    }

    private static void requireUnused(String id, KeyUses uses) throws IOException {
        List<KeyUses.Use> needing = uses.of(id);
        if (!needing.isEmpty()) {
            throw new IOException(
                    "key %s was not removed, because %d objects need it to be decrypted. Run `lattice encryption status` to see until when the backup keeps them."
                            .formatted(
                                    id,
                                    needing.stream().mapToInt(use -> use.objects().size()).sum()));
        }
        if (!uses.unreadable().isEmpty()) {
            throw new IOException(
                    "key %s was not removed, because an unreadable object of the backup may need it. Keep the key until that object is readable or has been pruned. Cause: %s"
                            .formatted(id, uses.unreadable().getFirst()));
        }
    }
}
