package io.lattice.cli.backup.commands;

import io.lattice.cli.backup.restore.Archive;
import io.lattice.cli.terminal.ProgressBar;
import io.lattice.cli.terminal.Table;
import io.lattice.server.backup.keyring.Keyring;
import io.lattice.server.backup.keyring.KeyringSource;
import io.lattice.server.config.BackupConfig;
import io.lattice.server.time.Moments;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/// Implements `lattice encryption status`.
@Command(
        name = "status",
        sortOptions = false,
        description = {
            "List the keys, and show which objects of a backup need each of them, and until when.",
            "It exits with 1 if an object needs a key that the keyring lacks, or if its key cannot be told."
        })
final class EncryptionStatusCommand implements Callable<Integer> {

    private final Map<String, String> environment;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Mixin private BackupSource source = new BackupSource();

    EncryptionStatusCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        KeyringSource keyringSource = source.keyring(environment);
        Keyring keyring = keyringSource == null ? null : keyringSource.read();
        KeyUses uses;
        try (Archive stored = source.openStored(environment);
                ProgressBar progress = new ProgressBar(spec.commandLine().getErr())) {
            uses = KeyUses.scan(stored, progress);
        }
        table(keyring, uses).print(spec.commandLine().getOut());

        List<String> problems = new ArrayList<>(uses.unreadable());
        for (String id : uses.keyIds()) {
            if (keyring != null && !id.equals(KeyUses.PLAIN) && !keyring.ids().contains(id)) {
                problems.add("objects need key %s, which the keyring lacks".formatted(id));
            }
        }
        problems.forEach(problem -> spec.commandLine().getErr().println("lattice: " + problem));
        return problems.isEmpty() ? ExitCode.OK : ExitCode.SOFTWARE;
    }

    private Table table(@Nullable Keyring keyring, KeyUses uses) throws IOException {
        BackupConfig configured = source.configured(environment);
        Duration retention = configured == null ? null : configured.retention();
        Set<String> ids = new LinkedHashSet<>(keyring == null ? List.of() : keyring.ids());
        ids.addAll(uses.keyIds());
        Table table =
                new Table("KEY", "STATE", "TIMELINE", "OBJECTS", "SIZE", "NEWEST", "NEEDED UNTIL");
        for (String id : ids) {
            String state = state(keyring, id);
            if (uses.of(id).isEmpty()) {
                table.add(id, state, "-", 0, "-", "-", "-");
            }
            for (KeyUses.Use use : uses.of(id)) {
                table.add(
                        id.equals(KeyUses.PLAIN) ? "none" : id,
                        state,
                        use.timeline().id(),
                        use.objects().size(),
                        Table.bytes(use.timeline().bytes(use.objects())),
                        Moments.format(use.objects().getLast().second()),
                        use.until(retention));
            }
        }
        return table;
    }

    private static String state(@Nullable Keyring keyring, String id) {
        if (id.equals(KeyUses.PLAIN)) {
            return "plain";
        }
        if (keyring == null) {
            return "-";
        }
        if (id.equals(keyring.activeId())) {
            return "active";
        }
        return keyring.ids().contains(id) ? "inactive" : "missing";
    }
}
