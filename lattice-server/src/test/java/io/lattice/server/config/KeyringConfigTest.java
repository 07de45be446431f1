package io.lattice.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.server.backup.keyring.KeyringFile;
import io.lattice.server.backup.keyring.KeyringSource;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeyringConfigTest extends ConfigFixture {
    private static final String KEYRING = MINIMAL + "encryption.keyring_path = \"keyring\"\n";

    @Test
    void acceptsAKeyring() throws Exception {
        Path file = directory.resolve("keyring");
        KeyringFile.addKey(file);

        assertThat(load(KEYRING).backup().keyring()).isEqualTo(new KeyringSource.File(file));
    }

    @Test
    void reportsAMissingFileOnce() {
        assertThat(failure(() -> load(KEYRING)).problems())
                .singleElement()
                .asString()
                .contains("encryption.keyring_path", "cannot read \"");
    }

    @Test
    void reportsWhatIsWrongInTheFile() throws Exception {
        Path file = Files.writeString(directory.resolve("keyring"), "# Ours\nsecret\n");

        assertThat(failure(() -> load(KEYRING)))
                .hasMessageContaining(
                        "encryption.keyring_path: \""
                                + file
                                + "\" is not a valid keyring: line 2 is not")
                .hasMessageNotContaining("secret");
    }

    @ParameterizedTest
    @CsvSource({"data, paths.data_dir", "backup, backup.to"})
    void refusesAKeyringBesideTheData(String folder, String key) throws Exception {
        KeyringFile.addKey(Files.createDirectory(directory.resolve(folder)).resolve("keyring"));
        String toml =
                MINIMAL
                        + "backup.to = \"backup\"\nencryption.keyring_path = \"%s/keyring\"\n"
                                .formatted(folder);

        assertThat(failure(() -> load(toml))).hasMessageContaining("a path outside " + key);
    }
}
