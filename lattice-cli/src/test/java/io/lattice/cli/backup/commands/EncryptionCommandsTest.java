package io.lattice.cli.backup.commands;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.keyring.EncryptedStore;
import io.lattice.server.backup.keyring.KeyringFile;
import io.lattice.server.backup.keyring.KeyringSource;
import io.lattice.server.backup.objects.Location;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.objects.S3Options;
import io.lattice.server.backup.objects.Upload;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EncryptionCommandsTest {
    private static final TimelineId TIMELINE = new TimelineId("acme", "0123456789abcdef");
    private static final TimelineId EARLIER = new TimelineId("acme", "0001ba9876543210");

    @TempDir Path directory;

    private Path backup;
    private Path keyring;
    private String old;
    private String active;
    private String printed;

    @BeforeEach
    void makeTwoKeys() throws IOException {
        backup = Files.createDirectory(directory.resolve("backup"));
        keyring = directory.resolve("keyring");
        old = KeyringFile.addKey(keyring).activeId();
        active = KeyringFile.addKey(keyring).ids().getLast();
        assertThat(run("use", active, "--keyring", keyring)).isZero();
    }

    private int run(Object... arguments) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);
        int status =
                EncryptionCommands.encryption(Map.of())
                        .parser(List.of())
                        .setOut(out)
                        .setErr(out)
                        .execute(Stream.of(arguments).map(String::valueOf).toArray(String[]::new));
        printed = text.toString();
        return status;
    }

    /// Stores an empty base that was made at the given minute of 1970.
    private Path base(TimelineId timeline, int minute, String key) throws IOException {
        Path using = Files.copy(keyring, directory.resolve("using"));
        KeyringFile.edit(using, keys -> keys.withActive(key));
        String path = timeline.path(new ObjectName.Base(minute, minute, 60L * minute, 0));
        ObjectStore plain = new Location.Folder(backup).open(S3Options.NONE, Map.of());
        try (ObjectStore store = EncryptedStore.over(plain, new KeyringSource.File(using), false);
                Upload upload = store.create(path)) {
            upload.commit();
        }
        Files.delete(using);
        return backup.resolve(path);
    }

    private void assertNotRetired(String key, String reason) throws IOException {
        assertThat(run("retire", key, "--keyring", keyring, "--from", backup)).isEqualTo(1);
        assertThat(printed).contains(reason);
        assertThat(KeyringFile.read(keyring).ids()).containsExactly(old, active);
    }

    @Test
    void statusSaysUntilWhenEachKeyIsNeeded() throws IOException {
        base(EARLIER, 1, old);
        base(TIMELINE, 2, old);
        base(TIMELINE, 3, old);
        base(TIMELINE, 4, active);
        String unused = KeyringFile.addKey(keyring).ids().getLast();

        assertThat(run("status", "--keyring", keyring, "--from", backup)).isZero();

        assertThat(printed.replaceAll(" +", " ").lines().skip(1))
                .containsExactly(
                        old
                                + " inactive "
                                + EARLIER
                                + " 1 72 B 1970-01-01T00:01:00Z lattice backup prune removes this timeline",
                        old
                                + " inactive "
                                + TIMELINE
                                + " 2 144 B 1970-01-01T00:03:00Z 1970-01-01T00:04:00Z plus the retention, and one more base is written",
                        active
                                + " active "
                                + TIMELINE
                                + " 1 72 B 1970-01-01T00:04:00Z a later base is older than the retention",
                        unused + " inactive - 0 - - -");
    }

    @Test
    void statusFailsOnlyIfAGivenKeyringLacksAKey() throws IOException {
        base(TIMELINE, 1, old);
        KeyringFile.edit(keyring, keys -> keys.without(old));

        assertThat(run("status", "--from", backup)).isZero();
        assertThat(printed).contains(old);
        assertThat(run("status", "--keyring", keyring, "--from", backup)).isEqualTo(1);
        assertThat(printed).contains("objects of the backup are encrypted with key " + old);
    }

    @Test
    void retiresAKeyOnceNoTenantNeedsIt() throws IOException {
        base(TIMELINE, 2, active);
        Path needing = base(new TimelineId("other", EARLIER.id()), 1, old);
        assertNotRetired(old, "objects need it");
        assertNotRetired(active, "is the active key");
        assertNotRetired("0000000000000000", "there is no key 0000000000000000");

        Files.delete(needing);

        assertThat(run("retire", old, "--keyring", keyring, "--from", backup)).isZero();
        assertThat(KeyringFile.read(keyring).ids()).containsExactly(active);
    }

    @Test
    void retiresNoKeyOnTheEvidenceOfAnotherBackup() throws IOException {
        assertNotRetired(old, "there is no backup");

        Files.writeString(base(TIMELINE, 1, active), "an object that is not encrypted");

        assertNotRetired(old, "none of the remaining keys in " + keyring);
    }

    @Test
    void retiresNoKeyWhileAnObjectHasALaterFormat() throws IOException {
        base(TIMELINE, 1, active);
        Files.writeString(base(TIMELINE, 2, old), "LATTENC\2 and another header");

        assertNotRetired(old, "is encrypted in format 2");
    }

    @Test
    void retireNeedsAFile() {
        assertThat(run("retire", old, "--keyring-command", "true", "--from", backup)).isEqualTo(2);
        assertThat(printed).contains("no keyring file was given");
    }
}
