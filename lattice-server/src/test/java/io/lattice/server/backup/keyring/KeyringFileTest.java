package io.lattice.server.backup.keyring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeyringFileTest {
    @TempDir Path directory;

    private static String mode(Path file) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
    }

    @Test
    void createsAPrivateFileWhoseFirstKeyStaysActive() throws IOException {
        Path file = directory.resolve("keyring");

        String first = KeyringFile.addKey(file).activeId();
        KeyringFile.addKey(file);

        assertThat(KeyringFile.read(file).ids()).hasSize(2).startsWith(first);
        assertThat(KeyringFile.read(file).activeId()).isEqualTo(first);
        assertThat(mode(file)).isEqualTo("rw-------");
        assertThat(directory.toFile().list()).containsExactly("keyring");
    }

    @Test
    void anEditKeepsTheModeAndALink() throws IOException {
        Path file = Files.writeString(directory.resolve("keyring"), Samples.keyring());
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("r--r-----"));
        Path link = Files.createSymbolicLink(directory.resolve("link"), file);

        KeyringFile.edit(link, old -> old.withActive(Samples.OLD_ID));

        assertThat(link).isSymbolicLink();
        assertThat(KeyringFile.read(file).activeId()).isEqualTo(Samples.OLD_ID);
        assertThat(mode(file)).isEqualTo("r--r-----");
    }

    @Test
    void leavesAFileAloneThatIsNoKeyring() throws IOException {
        Path file = Files.writeString(directory.resolve("notes"), "milk");

        assertThatThrownBy(() -> KeyringFile.addKey(file))
                .hasMessageStartingWith("keyring " + file + ": line 1 is not");

        assertThat(file).hasContent("milk");
        assertThat(directory.toFile().list()).containsExactly("notes");
    }

    @Test
    void refusesAChangeWhileAnotherIsUnderWay() throws IOException {
        Path file = Files.writeString(directory.resolve("keyring"), Samples.keyring());

        KeyringFile.edit(
                file,
                old -> {
                    assertThatThrownBy(() -> KeyringFile.addKey(file))
                            .hasMessageContaining("keyring.lock exists");
                    return old.withRandomKey();
                });

        assertThat(KeyringFile.read(file).ids()).hasSize(3);
    }

    @Test
    void namesWhyAPathCannotBeUsed() throws IOException {
        Path loop = Files.createSymbolicLink(directory.resolve("loop"), Path.of("loop"));
        Path missing = directory.resolve("missing/keyring");

        assertThatThrownBy(() -> KeyringFile.read(missing))
                .hasMessage("cannot read keyring %s: No such file or directory", missing);
        assertThatThrownBy(() -> KeyringFile.addKey(missing))
                .hasMessage("cannot write keyring %s: No such file or directory", missing);
        assertThatThrownBy(() -> KeyringFile.addKey(directory))
                .hasMessage("cannot write keyring %s: Not a regular file", directory);
        assertThatThrownBy(() -> KeyringFile.addKey(loop.resolve("keyring")))
                .hasMessageContainingAll("cannot write keyring", "Too many levels");
    }
}
