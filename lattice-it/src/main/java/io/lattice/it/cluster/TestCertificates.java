package io.lattice.it.cluster;

import io.grpc.netty.GrpcSslContexts;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.net.ssl.SSLException;

/// A test certificate authority with one server and one client certificate, in a dedicated
/// directory: ca.crt, server.crt, server.key, client.crt, client.key.
public record TestCertificates(Path folder) {
    /// The number of tenants in one manifest that the client certificate has identities for.
    public static final int TENANTS = 8;

    private static final Duration LIMIT = Duration.ofSeconds(30);

    /// Generates the authority and both certificates with openssl. Nodes also use the server
    /// certificate as a client certificate for peer connections.
    ///
    /// @param addresses the IP addresses that the server certificate is for, besides localhost and
    ///     names below lattice.test
    public static TestCertificates create(Path folder, List<String> addresses) {
        try {
            Files.createDirectories(folder);
            TestCertificates made = new TestCertificates(folder);
            made.openssl(
                    "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 30"
                            + " -subj /CN=Lattice-test-CA -keyout ca.key -out ca.crt");
            String names =
                    addresses.stream()
                            .map(address -> ",IP:" + address)
                            .collect(
                                    Collectors.joining(
                                            "",
                                            "DNS:localhost,DNS:*.lattice.test,IP:127.0.0.1",
                                            ""));
            made.issue("server", "subjectAltName=" + names);
            String identities =
                    IntStream.rangeClosed(1, TENANTS)
                            .mapToObj(number -> ",DNS:" + clientIdentity(number))
                            .collect(Collectors.joining());
            made.issue("client", "subjectAltName=DNS:client" + identities);
            return made;
        } catch (IOException e) {
            throw new IllegalStateException("cannot write certificates to " + folder, e);
        }
    }

    private void issue(String name, String extension) throws IOException {
        issue(name, "/CN=" + name, extension);
    }

    private void issue(String name, String subject, String extension) throws IOException {
        Files.writeString(
                folder.resolve(name + ".ext"),
                extension + "\nextendedKeyUsage=serverAuth,clientAuth\n");
        openssl(
                "req -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj %s"
                                .formatted(subject)
                        + " -keyout %s.key -out %s.csr".formatted(name, name));
        openssl(
                "x509 -req -in %s.csr -days 30 -CA ca.crt -CAkey ca.key -CAcreateserial"
                                .formatted(name)
                        + " -extfile %s.ext -out %s.crt".formatted(name, name));
    }

    private void openssl(String arguments) {
        Command.run(
                        LIMIT,
                        List.of(
                                "sh",
                                "-c",
                                "cd \"$0\" && exec openssl " + arguments,
                                folder.toString()))
                .orThrow();
    }

    public Path ca() {
        return folder.resolve("ca.crt");
    }

    public Path serverCertificate() {
        return folder.resolve("server.crt");
    }

    public Path serverKey() {
        return folder.resolve("server.key");
    }

    public Path clientCertificate() {
        return folder.resolve("client.crt");
    }

    public Path clientKey() {
        return folder.resolve("client.key");
    }

    /// Issues another client certificate from the same authority.
    ///
    /// @param name its common name, and that of its files
    /// @param alternative a subject alternative name as openssl writes it
    public void issueClient(String name, String alternative) {
        try {
            issue(name, "subjectAltName=" + alternative);
        } catch (IOException e) {
            throw new IllegalStateException("cannot write certificates to " + folder, e);
        }
    }

    /// Issues a client certificate that has an identity, but no common name that could count as a user.
    ///
    /// @param name that of its files
    public void issueWithoutUser(String name, String identity) {
        try {
            issue(name, "/O=Lattice-test", "subjectAltName=DNS:" + identity);
        } catch (IOException e) {
            throw new IllegalStateException("cannot write certificates to " + folder, e);
        }
    }

    /// Returns one of the client certificate's names other than `client`. Each can stand for one
    /// tenant.
    ///
    /// @param number 1 to [#TENANTS]
    public static String clientIdentity(int number) {
        return "client-" + number;
    }

    /// Returns the options with which a command trusts the CA and presents the default client certificate.
    public List<String> clientOptions() {
        return List.of("--cacert=" + ca(), "--cert=" + clientCertificate(), "--key=" + clientKey());
    }

    /// Returns a TLS context with the default client certificate.
    public SslContext clientContext() {
        return clientContext("client");
    }

    /// Returns a TLS context with a certificate created by [#issueClient].
    public SslContext clientContext(String name) {
        try {
            return GrpcSslContexts.forClient()
                    .trustManager(ca().toFile())
                    .keyManager(
                            folder.resolve(name + ".crt").toFile(),
                            folder.resolve(name + ".key").toFile())
                    .build();
        } catch (SSLException e) {
            throw new IllegalStateException("cannot use the certificates in " + folder, e);
        }
    }
}
