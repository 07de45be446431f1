package io.lattice.gateway.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.gateway.security.TlsMaterial.Part;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TlsMaterialTest {
    @TempDir Path directory;
    private TlsFiles files;

    @BeforeEach
    void createFiles() throws IOException {
        DevCertificates certificates = DevCertificates.createCa(directory, Instant.now());
        files = certificates.createServer("n1", "n1", "here");
    }

    @Test
    void loadsWhatBelongsTogether() throws IOException {
        TlsMaterial material = TlsMaterial.load(files);

        assertThat(material.chain()).hasSize(1);
        assertThat(material.ca()).hasSize(1);
        assertThat(TlsMaterial.problems(files)).isEmpty();
    }

    @Test
    void readsTheUsages() throws IOException {
        TlsMaterial client =
                TlsMaterial.load(
                        DevCertificates.createCa(
                                        Files.createDirectory(directory.resolve("other")),
                                        Instant.now())
                                .createClient("c"));

        assertThat(client.isForClients()).isTrue();
        assertThat(client.isForServers()).isFalse();
    }

    /// As HAProxy has it, and as editors on Windows save it.
    @ParameterizedTest
    @CsvSource({"true, ''", "false, ''", "true, \uFEFF"})
    void takesCertificateAndKeyFromOneFile(boolean keyFirst, String mark) throws IOException {
        String chain = Files.readString(files.chain());
        String key = Files.readString(files.key());
        Path both =
                Files.writeString(
                        directory.resolve("both.pem"),
                        mark + (keyFirst ? key + chain : chain + key).replace("\n", "\r\n"));

        TlsMaterial material = TlsMaterial.load(new TlsFiles(both, both, files.ca()));

        assertThat(material.chain()).isEqualTo(TlsMaterial.load(files).chain());
    }

    /// One that is its own CA.
    private TlsFiles selfSigned(String keys, String signature) throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(keys);
        switch (keys) {
            case "DSA" -> generator.initialize(1024);
            case "RSA" -> generator.initialize(2048);
            case "EC" -> generator.initialize(521);
            default -> {}
        }
        KeyPair pair = generator.generateKeyPair();
        X500Name name = new X500Name("CN=n1");
        byte[] certificate =
                new JcaX509v3CertificateBuilder(
                                name,
                                BigInteger.ONE,
                                Date.from(Instant.now().minusSeconds(60)),
                                Date.from(Instant.now().plusSeconds(3600)),
                                name,
                                pair.getPublic())
                        .build(new JcaContentSignerBuilder(signature).build(pair.getPrivate()))
                        .getEncoded();
        Path all =
                Files.writeString(
                        directory.resolve(keys + ".pem"),
                        pem("CERTIFICATE", certificate)
                                + pem("PRIVATE KEY", pair.getPrivate().getEncoded()));
        return new TlsFiles(all, all, all);
    }

    @Test
    void refusesKeysThatNoPortCanServeWith() throws Exception {
        TlsFiles dsa = selfSigned("DSA", "SHA256withDSA");

        assertThat(TlsMaterial.problems(dsa)).as("for a client").isEmpty();
        assertThat(TlsMaterial.portProblems(dsa))
                .singleElement()
                .satisfies(problem -> assertThat(problem.message()).contains("DSA"));
        NodeTls port = new NodeTls(TlsMaterial.load(files));
        SslContext before = port.port().context();
        assertThatThrownBy(() -> port.swap(TlsMaterial.load(dsa)))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("DSA");
        assertThat(port.port().context()).isSameAs(before);
    }

    @ParameterizedTest
    @CsvSource({
        "Ed25519, Ed25519, TLSv1.3, false",
        "Ed25519, Ed25519, TLSv1.2, false",
        "RSA, SHA256withRSA, TLSv1.3, true"
    })
    void nodesShakeHandsWithKeysOfAnyKind(
            String keys, String signature, String version, boolean fast) throws Exception {
        TlsFiles self = selfSigned(keys, signature);
        assertThat(TlsMaterial.portProblems(self)).isEmpty();

        NodeTls node = new NodeTls(TlsMaterial.load(self));

        assertThat(node.port().context() instanceof OpenSslContext)
                .as("served by BoringSSL")
                .isEqualTo(fast && OpenSsl.isAvailable());
        SSLContext outgoing = SSLContext.getInstance(version);
        outgoing.init(
                new KeyManager[] {node.connections().keyManager()},
                new TrustManager[] {node.connections().trustManager()},
                null);
        SSLEngine client = outgoing.createSSLEngine("n1", 1);
        client.setUseClientMode(true);
        client.setEnabledProtocols(new String[] {version});
        SSLEngine server = node.port().context().newEngine(ByteBufAllocator.DEFAULT);

        assertThat(Handshake.between(client, server)).isTrue();
        assertThat(client.getSession().getProtocol()).isEqualTo(version);
        assertThat(server.getSession().getPeerCertificates())
                .as("the node's own certificate, which it shows as a client")
                .hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    @Tag("faults")
    void anyKindOfKeyMeetsAnyOther(String version) throws Exception {
        List<TlsMaterial> each =
                List.of(
                        TlsMaterial.load(selfSigned("RSA", "SHA256withRSA")),
                        TlsMaterial.load(selfSigned("EC", "SHA512withECDSA")),
                        TlsMaterial.load(selfSigned("Ed25519", "Ed25519")));
        List<X509Certificate> ca = each.stream().map(one -> one.chain().getFirst()).toList();
        for (TlsMaterial serving : each) {
            PortTls port =
                    PortTls.forNodes(
                            new TlsMaterial(serving.chain(), serving.key(), ca, PeerCheck.NONE));
            for (TlsMaterial calling : each) {
                SwappableTls outgoing =
                        new SwappableTls(
                                new TlsMaterial(
                                        calling.chain(), calling.key(), ca, PeerCheck.NONE));
                SslContext context =
                        SslContextBuilder.forClient()
                                .sslProvider(outgoing.provider())
                                .keyManager(outgoing.keyManager())
                                .trustManager(outgoing.trustManager())
                                .protocols(version)
                                .build();
                SSLEngine client =
                        SignatureSchemes.acceptAll(context)
                                .newEngine(ByteBufAllocator.DEFAULT, "n1", 1);
                SSLEngine server = port.context().newEngine(ByteBufAllocator.DEFAULT);

                assertThat(Handshake.between(client, server))
                        .as(
                                "%s calls %s",
                                calling.key().getAlgorithm(), serving.key().getAlgorithm())
                        .isTrue();
            }
        }
    }

    private static String pem(String type, byte[] content) {
        return "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n"
                .formatted(type, Base64.getMimeEncoder().encodeToString(content));
    }

    @Test
    void findsTheKeyOfAnotherCertificate() throws IOException {
        Path other =
                DevCertificates.createCa(directory.resolve("other"), Instant.now())
                        .createClient("x")
                        .key();

        assertThat(TlsMaterial.problems(new TlsFiles(files.chain(), other, files.ca())))
                .singleElement()
                .satisfies(problem -> {
                    assertThat(problem.part()).isEqualTo(Part.KEY);
                    assertThat(problem.message()).contains("not the certificate's key");
                });
    }

    @Test
    void findsTheKeyOfAnotherCurve() throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp384r1"));
        Path other =
                Files.writeString(
                        directory.resolve("p384.key"),
                        pem("PRIVATE KEY", generator.generateKeyPair().getPrivate().getEncoded()));

        assertThat(TlsMaterial.problems(new TlsFiles(files.chain(), other, files.ca())))
                .singleElement()
                .satisfies(problem ->
                        assertThat(problem.message()).contains("not the certificate's key"));
    }

    @Test
    void findsCertificatesOutOfTheirTime() throws IOException {
        Duration years = Duration.ofDays(700);
        TlsFiles expired =
                DevCertificates.createCa(directory.resolve("old"), Instant.now().minus(years))
                        .createClient("x");
        TlsFiles early =
                DevCertificates.createCa(directory.resolve("new"), Instant.now().plus(years))
                        .createClient("x");

        assertThat(TlsMaterial.problems(expired))
                .singleElement()
                .satisfies(problem -> assertThat(problem.message()).contains("expired on"));
        assertThat(TlsMaterial.problems(early))
                .singleElement()
                .satisfies(problem -> assertThat(problem.message()).contains("not valid before"));
    }

    @Test
    void aCommandLeavesTheDatesToTheServerButNamesAWrongKey() throws IOException {
        TlsFiles expired =
                DevCertificates.createCa(
                                directory.resolve("old"), Instant.now().minus(Duration.ofDays(700)))
                        .createClient("x");

        assertThat(
                        CommandTls.context(expired.ca(), expired.chain(), expired.key(), true)
                                .isClient())
                .isTrue();
        assertThatThrownBy(() -> CommandTls.context(null, expired.chain(), files.key(), true))
                .hasMessageContaining("not the certificate's key");
        assertThatThrownBy(() -> CommandTls.context(directory.resolve("none"), null, null, true))
                .hasMessageContaining("does not exist");
    }

    @Test
    void findsEverythingAtOnce() {
        Path none = directory.resolve("none");

        assertThat(TlsMaterial.problems(new TlsFiles(none, none, none)))
                .extracting(TlsMaterial.Problem::part)
                .containsExactlyInAnyOrder(Part.CHAIN, Part.KEY, Part.CA);
        assertThatThrownBy(() -> TlsMaterial.load(new TlsFiles(none, none, none)))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("does not exist");
    }

    @ParameterizedTest
    @CsvSource({
        "'', contains no private key",
        "'-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----', not a private key of",
        "'-----BEGIN PRIVATE KEY-----\nA\n-----END PRIVATE KEY-----', not valid base64",
        "'-----BEGIN EC PRIVATE KEY-----\nAAAA\n-----END EC PRIVATE KEY-----', not a private key of",
        "'-----BEGIN DSA PRIVATE KEY-----\nAAAA\n-----END DSA PRIVATE KEY-----', convert it with",
        "'-----BEGIN ENCRYPTED PRIVATE KEY-----\nA\n-----END ENCRYPTED PRIVATE KEY-----', encrypted",
        "'-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\n\nA\n-----END RSA PRIVATE KEY-----', encrypted"
    })
    void findsFilesWithoutAUsableKey(String content, String found) throws IOException {
        Path bad = Files.writeString(directory.resolve("bad.key"), content);

        assertThat(TlsMaterial.problems(new TlsFiles(files.chain(), bad, files.ca())))
                .singleElement()
                .satisfies(problem -> assertThat(problem.message()).contains(found));
    }

    @Test
    void findsFilesWithoutACertificate() throws IOException {
        Path empty = Files.writeString(directory.resolve("empty.crt"), "");
        Path bad = Files.writeString(directory.resolve("bad.crt"), "certificate");

        assertThat(TlsMaterial.problems(new TlsFiles(empty, files.key(), bad)))
                .extracting(TlsMaterial.Problem::part)
                .containsExactlyInAnyOrder(Part.CHAIN, Part.CA);
    }
}
