package io.lattice.gateway.security;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/// Keeps a CA and the certificates of a development cluster in one directory, so that users can run
/// mTLS on one machine without creating certificates themselves.
public final class DevCertificates {
    private static final Duration LIFE = Duration.ofDays(CertificateAuthority.DEFAULT_DAYS);

    private final Path directory;
    private final CertificateAuthority authority;

    private DevCertificates(Path directory, CertificateAuthority authority) {
        this.directory = directory;
        this.authority = authority;
    }

    /// Creates a CA in a directory, as `ca.crt` and `ca.key`.
    ///
    /// @param directory the target directory, which is created if it does not exist
    /// @param now the current time; the certificates are valid from one hour earlier
    /// @throws IOException if a file can't be written, or one of that name exists
    public static DevCertificates createCa(Path directory, Instant now) throws IOException {
        CertificateAuthority authority = CertificateAuthority.create("Lattice development CA", now);
        authority.own().write(directory.resolve("ca.crt"), directory.resolve("ca.key"));
        return new DevCertificates(directory, authority);
    }

    /// Creates `<subdirectory>/server.crt` and `server.key` for a node.
    ///
    /// @param hosts names and addresses to include in addition to those of loopback
    public TlsFiles createServer(String subdirectory, String nodeId, String... hosts)
            throws IOException {
        return write(authority.issueNode(nodeId, List.of(hosts), LIFE), subdirectory + "/server");
    }

    /// Creates `client.crt` and `client.key`.
    ///
    /// @param commonName the user's name, if the server takes users from certificates
    public TlsFiles createClient(String commonName) throws IOException {
        return write(authority.issueClient(commonName, LIFE), "client");
    }

    private TlsFiles write(IssuedCertificate issued, String name) throws IOException {
        TlsFiles files =
                new TlsFiles(
                        directory.resolve(name + ".crt"),
                        directory.resolve(name + ".key"),
                        directory.resolve("ca.crt"));
        issued.write(files.chain(), files.key());
        return files;
    }
}
