package io.lattice.gateway.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.gateway.security.TlsMaterial.Part;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PeerCheckTest {
    @TempDir Path directory;
    private TlsFiles node;
    private TlsFiles client;

    @BeforeEach
    void createFiles() throws IOException {
        DevCertificates certificates = DevCertificates.createCa(directory, Instant.now());
        node = certificates.createServer("n1", "n1", "a.example", "*.b.example", "10.0.0.7");
        client = certificates.createClient("anna");
    }

    @ParameterizedTest
    @CsvSource({
        "a.example, true",
        "A.Example, true",
        "x.b.example, true",
        "10.0.0.7, true",
        "::1, true",
        "b.example, false",
        "x.y.b.example, false",
        "n1, false",
        "10.0.0.8, false"
    })
    void aCertificateHasToBeGoodForOneOfTheHosts(String host, boolean good) throws IOException {
        PeerRules rules = new PeerRules(List.of(), List.of("other", host), null);

        assertThat(refusal(node, rules) == null).isEqualTo(good);
        assertThat(refusal(client, rules)).contains("CN=anna", "other");
    }

    @Test
    void aCertificateHasToHaveOneOfTheCommonNames() throws IOException {
        PeerRules rules = new PeerRules(List.of("n1", "n2"), List.of(), null);

        assertThat(refusal(node, rules)).isNull();
        assertThat(refusal(client, rules)).contains("CN=anna", "[n1, n2]");
    }

    @ParameterizedTest
    @CsvSource({"true, ''", "false, ''", "false, \uFEFF"})
    void whatIsRevokedIsRefused(boolean binary, String mark) throws Exception {
        Path list = directory.resolve("revoked");
        byte[] revoked = RevocationLists.with(client);
        if (binary) {
            Files.write(list, revoked);
        } else {
            String pem = mark + RevocationLists.pem(revoked).replace("\n", "\r\n");
            Files.writeString(list, pem, StandardCharsets.UTF_8);
        }
        PeerRules rules = new PeerRules(List.of(), List.of(), list);

        assertThat(refusal(node, rules)).isNull();
        assertThat(refusal(client, rules)).contains("is revoked");
    }

    @Test
    void aPortLetsInWhomTheRulesAllow() throws Exception {
        PeerRules rules = new PeerRules(List.of("n1"), List.of(), null);
        PortTls port = PortTls.forNodes(TlsMaterial.load(node.towards(rules)));

        assertThat(isLetIn(port, node)).isTrue();
        assertThat(isLetIn(port, client)).isFalse();
    }

    private static boolean isLetIn(PortTls port, TlsFiles shown) throws Exception {
        SwappableTls managers = new SwappableTls(TlsMaterial.load(shown));
        SSLContext outgoing = SSLContext.getInstance("TLSv1.3");
        outgoing.init(
                new KeyManager[] {managers.keyManager()},
                new TrustManager[] {managers.trustManager()},
                null);
        SSLEngine engine = outgoing.createSSLEngine("localhost", 1);
        engine.setUseClientMode(true);
        return Handshake.between(engine, port.context().newEngine(ByteBufAllocator.DEFAULT));
    }

    @Test
    void aListThatCannotBeReadIsAProblem() throws IOException {
        Path list = Files.writeString(directory.resolve("revoked"), "nothing");

        assertThat(TlsMaterial.problems(node.towards(new PeerRules(List.of(), List.of(), list))))
                .singleElement()
                .satisfies(problem -> {
                    assertThat(problem.part()).isEqualTo(Part.REVOKED);
                    assertThat(problem.message()).contains(list.toString());
                });
    }

    /// Why a certificate is refused; null if it isn't.
    private @Nullable String refusal(TlsFiles shown, PeerRules rules) throws IOException {
        PeerCheck check = TlsMaterial.load(node.towards(rules)).peers();
        X509Certificate[] chain = TlsMaterial.load(shown).chain().toArray(X509Certificate[]::new);
        try {
            check.verifyPeerCertificate(chain, "EC", new Socket());
            return null;
        } catch (CertificateException e) {
            return e.getMessage();
        }
    }
}
