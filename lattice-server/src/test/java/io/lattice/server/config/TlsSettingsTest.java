package io.lattice.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.gateway.security.DevCertificates;
import io.lattice.gateway.security.RevocationLists;
import io.lattice.gateway.security.TlsFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Which port has which TLS, and which settings exclude each other.
class TlsSettingsTest extends ConfigFixture {
    private static final String PATHS = "paths = {data_dir = \"data\", wal_dir = \"wal\"}\n";
    private static final String PEERS = "peers = [\"n1=h1:1\", \"n2=h2:1\", \"n3=h3:1\"]\n";

    private TlsFiles files;

    @BeforeEach
    void certificates() throws IOException {
        files =
                DevCertificates.createCa(directory.resolve("tls"), Instant.now())
                        .createServer("n1", "n1", "h1");
    }

    @Test
    void aLoneNodeWhoseClientsShowNoCertificateTrustsNobodyElse() throws Exception {
        LatticeConfig config = load(toml("", listener("none", false)));

        assertThat(config.grpc().tls()).isEqualTo(new TlsFiles(files.chain(), files.key(), null));
        assertThat(config.cluster().tls())
                .isEqualTo(new TlsFiles(files.chain(), files.key(), files.chain()));
    }

    @Test
    void theRaftPortMayBePlainTextBesideAClientPortWithTls() throws Exception {
        LatticeConfig config = load(toml(PEERS + "insecure = true\n", listener("required", true)));

        assertThat(config.grpc().tls()).isEqualTo(files);
        assertThat(config.cluster().tls()).isNull();
    }

    @Test
    void nodesNeedACaInCommonOrHaveToSayThatTheyHaveNone() throws Exception {
        assertThat(refusal(toml(PEERS, listener("none", false))))
                .contains("cluster.tls_chain_path: the nodes have no CA");

        String own = "peer_certificates = \"any\"\n" + ownFiles(false);
        assertThat(load(toml(PEERS + own, listener("none", false))).cluster().tls().ca()).isNull();
    }

    @Test
    void whoIsRevokedAsAClientDoesNotComeInByTheRaftPort() throws Exception {
        Path revoked = directory.resolve("revoked.pem");
        String listener =
                listener("required", true) + "client_crl_path = \"%s\"\n".formatted(revoked);
        assertThat(refusal(toml("", listener)))
                .contains("listeners.grpc.client_crl_path: cannot read \"" + revoked);
        assertThat(
                        refusal(
                                toml(
                                        "crl_path = \"%s\"\n".formatted(revoked),
                                        listener("required", true))))
                .contains("cluster.crl_path: cannot read \"" + revoked);

        Files.writeString(revoked, RevocationLists.pem(RevocationLists.with(files)));
        assertThat(load(toml("", listener)).cluster().tls().peers().revoked()).isEqualTo(revoked);
    }

    @Test
    void whatExcludesEachOtherIsRefused() {
        assertThat(refusal(toml("", listener("none", true))))
                .contains("listeners.grpc.client_ca_path: a CA cannot be set");
        assertThat(refusal(toml("insecure = true\n" + ownFiles(true), listener("none", false))))
                .contains("cluster.insecure: cannot be true while TLS files are set");
        assertThat(
                        refusal(
                                toml(
                                        "peer_certificates = \"any\"\n" + ownFiles(true),
                                        listener("none", false))))
                .contains("cluster.tls_ca_path: a CA cannot be set");
    }

    private String refusal(String toml) {
        return failure(() -> load(toml)).getMessage();
    }

    private static String toml(String cluster, String listener) {
        return PATHS + "[cluster]\nnode_id = \"n1\"\n" + cluster + "[listeners.grpc]\n" + listener;
    }

    private String listener(String certificates, boolean withCa) {
        return "client_certificates = \"%s\"\ntls_chain_path = \"%s\"\ntls_key_path = \"%s\"\n"
                        .formatted(certificates, files.chain(), files.key())
                + (withCa ? "client_ca_path = \"%s\"\n".formatted(files.ca()) : "");
    }

    private String ownFiles(boolean withCa) {
        return "tls_chain_path = \"%s\"\ntls_key_path = \"%s\"\n"
                        .formatted(files.chain(), files.key())
                + (withCa ? "tls_ca_path = \"%s\"\n".formatted(files.ca()) : "");
    }
}
