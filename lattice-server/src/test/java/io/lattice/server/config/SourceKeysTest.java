package io.lattice.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SourceKeysTest {
    private static final String NODE =
            "[listeners.grpc]\ninsecure = true\n[paths]\ndata_dir = 'data'\nwal_dir = 'wal'\n";

    @TempDir Path folder;

    private Map<String, SourceConfig> load(String toml, Map<String, String> environment)
            throws ConfigException {
        return ConfigLoader.load(NODE + toml, "test", folder, environment, Map.of()).sources();
    }

    @Test
    void sourcesComeFromTheFileAndFromVariables() throws ConfigException {
        var sources =
                load(
                        "[sources.a]\nendpoints = ['http://a:1']\npassword_path = 'secret'",
                        Map.of("LATTICE_SOURCES_B_ENDPOINTS", "http://b:1,http://c:1"));

        assertThat(sources)
                .hasEntrySatisfying(
                        "a", a -> assertThat(a.password()).isEqualTo(folder.resolve("secret")))
                .hasEntrySatisfying("b", b -> assertThat(b.endpoints()).hasSize(2));
    }

    @Test
    void allMistakesAreNamed() {
        assertThatThrownBy(() ->
                        load(
                                "[sources.Big]\n[sources.b]\n[sources.a]\nendpoints = ['http://a:1']\ntls_chain_path = 'c'\nuser = 'u'\npassword = 'p'",
                                Map.of("LATTICE_SOURCES_C_ENDPOINT", "x")))
                .hasMessageContainingAll(
                        "invalid name \"Big\"",
                        "sources.b.endpoints",
                        "https URLs",
                        "sources.a.tls_key_path",
                        "because sources.a.user is set",
                        "Did you mean \"sources.a.password_path\"?",
                        "LATTICE_SOURCES_C_ENDPOINTS");
    }
}
