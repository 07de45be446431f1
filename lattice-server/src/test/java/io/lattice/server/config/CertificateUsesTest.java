package io.lattice.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.lattice.gateway.security.DevCertificates;
import io.lattice.gateway.security.TlsFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CertificateUsesTest {
    private static final String PEERS = "peers = ['n1=h1:2380', 'n2=h2:2380', 'n3=h3:2380']\n";

    @TempDir Path directory;

    private DevCertificates ca;

    @BeforeEach
    void createCa() throws IOException {
        ca = DevCertificates.createCa(directory, Instant.now());
    }

    @Test
    void aMissingUsagePreventsOnlyTheStartOfANodeWithPeers() throws Exception {
        TlsFiles wrong = ca.createClient("n1");

        assertThatIOException()
                .isThrownBy(
                        () -> CertificateUses.requireUsableAmongPeers(load(wrong, PEERS), false))
                .withMessageContaining("lacks the extended key usage serverAuth");
        assertThatIOException()
                .isThrownBy(() -> CertificateUses.requireUsableAmongPeers(load(wrong, ""), true));
        assertThatCode(() -> CertificateUses.requireUsableAmongPeers(load(wrong, ""), false))
                .doesNotThrowAnyException();
    }

    @Test
    void namesThatThePeersRequireAreChecked() throws Exception {
        TlsFiles right = ca.createServer("right", "n1", "h1");
        TlsFiles elsewhere = ca.createServer("elsewhere", "n1", "h9");

        assertThat(CertificateUses.defects(load(right, PEERS))).isEmpty();
        assertThat(CertificateUses.defects(load(elsewhere, PEERS)))
                .singleElement()
                .asString()
                .contains("is not valid for h1");
        assertThat(CertificateUses.defects(load(right, PEERS + "peer_common_names = ['node']")))
                .singleElement()
                .asString()
                .contains("cluster.peer_common_names");
    }

    private LatticeConfig load(TlsFiles files, String cluster) throws ConfigException {
        String toml =
                """
                paths = {data_dir = "data", wal_dir = "wal"}
                listeners.grpc = {tls_chain_path = "%s", tls_key_path = "%s", client_ca_path = "%s"}
                [cluster]
                node_id = "n1"
                """
                        .formatted(files.chain(), files.key(), files.ca());
        return ConfigLoader.load(toml + cluster, "test", directory, Map.of(), Map.of());
    }
}
