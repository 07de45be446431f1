package io.lattice.cli.backup.commands;

import io.lattice.cli.backup.restore.Archive;
import io.lattice.cli.terminal.OutputFormat;
import io.lattice.cli.terminal.ProgressBar;
import io.lattice.cli.terminal.Table;
import io.lattice.proto.console.EncryptionKeys;
import io.lattice.server.backup.keyring.Keyring;
import io.lattice.server.backup.keyring.KeyringSource;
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
            "The exit status is 1 if an object needs a key that is not in the keyring, or if an object's key cannot be determined."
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
        Duration retention;
        try (Archive stored = source.openStored(environment);
                ProgressBar progress = new ProgressBar(spec.commandLine().getErr())) {
            uses = KeyUses.scan(stored, progress);
            retention = stored.owners().retention(source.configuredRetention(environment));
        }

        List<String> problems = new ArrayList<>(uses.unreadable());
        for (String id : uses.keyIds()) {
            if (keyring != null && !id.equals(KeyUses.PLAIN) && !keyring.ids().contains(id)) {
                problems.add(
                        "objects of the backup are encrypted with key %s, which is not in the keyring. They cannot be restored without a keyring that has this key."
                                .formatted(id));
            }
        }
        EncryptionKeys keys = describe(keyring, uses, retention).addAllProblems(problems).build();
        OutputFormat.of(spec).print(keys, () -> table(keys).print(spec.commandLine().getOut()));
        problems.forEach(problem -> spec.commandLine().getErr().println("lattice: " + problem));
        return problems.isEmpty() ? ExitCode.OK : ExitCode.SOFTWARE;
    }

    private static EncryptionKeys.Builder describe(
            @Nullable Keyring keyring, KeyUses uses, Duration retention) {
        Set<String> ids = new LinkedHashSet<>(keyring == null ? List.of() : keyring.ids());
        ids.addAll(uses.keyIds());
        EncryptionKeys.Builder keys = EncryptionKeys.newBuilder();
        for (String id : ids) {
            EncryptionKeys.Key.Builder key =
                    keys.addKeysBuilder()
                            .setId(id.equals(KeyUses.PLAIN) ? "none" : id)
                            .setState(state(keyring, id));
            for (KeyUses.Use use : uses.of(id)) {
                key.addUsesBuilder()
                        .setTimeline(use.timeline().id().toString())
                        .setObjects(use.objects().size())
                        .setBytes(use.timeline().bytes(use.objects()))
                        .setNewestSecond(use.objects().getLast().second())
                        .setNeededUntil(use.until(retention));
            }
        }
        return keys;
    }

    private static Table table(EncryptionKeys keys) {
        Table table =
                new Table("KEY", "STATE", "TIMELINE", "OBJECTS", "SIZE", "NEWEST", "NEEDED UNTIL");
        for (EncryptionKeys.Key key : keys.getKeysList()) {
            if (key.getUsesCount() == 0) {
                table.add(key.getId(), key.getState(), "-", 0, "-", "-", "-");
            }
            for (EncryptionKeys.Use use : key.getUsesList()) {
                table.add(
                        key.getId(),
                        key.getState(),
                        use.getTimeline(),
                        use.getObjects(),
                        Table.bytes(use.getBytes()),
                        Moments.format(use.getNewestSecond()),
                        use.getNeededUntil());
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
