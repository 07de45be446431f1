package io.lattice.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.gateway.security.DevCertificates;
import io.lattice.gateway.security.TlsFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// What editors, Kubernetes and the machine's network make of a configuration that is right.
class SurroundingsTest {
    private static final String MINIMAL =
            """
            paths = {data_dir = "data", wal_dir = "wal"}
            cluster.node_id = "n1"
            """;
    private static final String PLAIN = MINIMAL + "listeners.grpc.insecure = true\n";

    @TempDir Path directory;

    @ParameterizedTest
    @CsvSource({"UTF-8, ''", "UTF-8, efbbbf", "UTF-16LE, fffe", "UTF-16BE, feff"})
    void readsWhatEditorsWrite(String encoding, String mark) throws Exception {
        String toml = (PLAIN + "telemetry.audit_log_path = \"Prüfung\"\n").replace("\n", "\r\n");
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        content.write(HexFormat.of().parseHex(mark));
        content.write(toml.getBytes(Charset.forName(encoding)));
        Path file = Files.write(directory.resolve("lattice.toml"), content.toByteArray());

        LatticeConfig config = ConfigLoader.load(file, Map.of(), Map.of());

        assertThat(config.telemetry().auditLog()).isNotNull();
        assertThat(config.telemetry().auditLog().path()).isEqualTo(directory.resolve("Prüfung"));
    }

    @Test
    void saysThatAFileIsInAnotherEncoding() throws IOException {
        Path file = directory.resolve("lattice.toml");
        Files.write(file, "# Prüfung".getBytes(StandardCharsets.ISO_8859_1));

        assertThatThrownBy(() -> ConfigLoader.load(file, Map.of(), Map.of()))
                .hasMessageContaining("is not valid UTF-8");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "LATTICE",
                "LATTICE_CLUSTER",
                "LATTICE_TELEMETRY",
                "LATTICE_ADMIN",
                "LATTICE_RAFT_0"
            })
    void startsBesideServicesOfKubernetes(String service) throws Exception {
        Map<String, String> environment =
                Map.of(
                        service + "_SERVICE_HOST", "10.0.0.10",
                        service + "_SERVICE_PORT", "2379",
                        service + "_SERVICE_PORT_CLIENT_TLS", "2379",
                        service + "_PORT", "tcp://10.0.0.10:2379",
                        service + "_PORT_2379_TCP", "tcp://10.0.0.10:2379",
                        service + "_PORT_2379_TCP_PROTO", "tcp",
                        service + "_PORT_2379_TCP_PORT", "2379",
                        service + "_PORT_2379_TCP_ADDR", "10.0.0.10");

        assertThat(load(PLAIN, environment).cluster().nodeId()).isEqualTo("n1");
    }

    @ParameterizedTest
    @CsvSource({
        "LATTICE_CLUSTER_PORT, 2380",
        "LATTICE_CLUSTER_SERVICE_PORT, n1",
        "LATTICE_CLUSTER_NODEID, n1",
        "LATTICE_RAFT_PORT_2380, tcp://10.0.0.10:2379"
    })
    void variablesThatNoServiceHasAreRefused(String variable, String value) {
        assertThatThrownBy(() -> load(PLAIN, Map.of(variable, value)))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining(variable + ": unknown variable");
    }

    /// Not every machine has an address that others reach.
    @Test
    void clientsElsewhereAreNotSentToTheirOwnMachineInSilence() throws Exception {
        LatticeConfig config = load(PLAIN, Map.of());

        URI url = config.cluster().clientUrls().getFirst();
        assertThat(url.getPort()).isEqualTo(2379);
        assertThat(ConfigLoader.notices(config).stream().anyMatch(n -> n.contains("client_urls")))
                .as("a notice about " + url)
                .isEqualTo(url.getHost().equals("127.0.0.1"));
    }

    @Test
    void withTlsTheCertificateSaysWhereClientsGo() throws Exception {
        DevCertificates ca = DevCertificates.createCa(directory, Instant.now());
        TlsFiles named = ca.createServer("named", "n1", "kv1.example.com");
        TlsFiles local = ca.createServer("local", "n1", "localhost");

        LatticeConfig reachable = load(MINIMAL + tls(named), Map.of());
        LatticeConfig unreachable = load(MINIMAL + tls(local), Map.of());

        assertThat(reachable.cluster().clientUrls())
                .isEqualTo(List.of(URI.create("https://kv1.example.com:2379")));
        assertThat(unreachable.cluster().clientUrls())
                .isEqualTo(List.of(URI.create("https://127.0.0.1:2379")));
        assertThat(ConfigLoader.notices(unreachable))
                .anySatisfy(notice -> assertThat(notice).contains("cluster.client_urls"));
    }

    private static String tls(TlsFiles files) {
        return "listeners.grpc = {tls_chain_path = \"%s\", tls_key_path = \"%s\", client_ca_path = \"%s\"}\n"
                .formatted(files.chain(), files.key(), files.ca());
    }

    private LatticeConfig load(String toml, Map<String, String> environment)
            throws ConfigException {
        return ConfigLoader.load(toml, "lattice.toml", directory, environment, Map.of());
    }
}
