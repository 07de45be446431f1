package io.lattice.cli.setup;

import com.google.common.io.Resources;
import io.lattice.cli.terminal.ShellText;
import io.lattice.gateway.security.CertificateAuthority;
import io.lattice.gateway.security.IssuedCertificate;
import io.lattice.gateway.wire.HostPort;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/// The directory in which an operator keeps a cluster's CA and all that it has issued.
///
/// ```
/// ca.crt, ca.key
/// deploy
/// nodes/HOST/       lattice.toml, install, tls/ca.crt, tls/server.crt, tls/server.key
/// clients/NAME/     etcdctl.env, ca.crt, client.crt, client.key
/// ```
final class ClusterFolder {
    static final int CLIENT_PORT = 2379;
    static final int RAFT_PORT = 2380;

    /// Every node's certificate has these names.
    private static final Set<String> LOOPBACK = Set.of("localhost", "127.0.0.1", "::1");

    private static final String CA = "ca.crt";
    private static final String CA_KEY = "ca.key";

    private final Path root;
    private final CertificateAuthority authority;

    private ClusterFolder(Path root, CertificateAuthority authority) {
        this.root = root;
        this.authority = authority;
    }

    /// Creates the directory with a new CA.
    static ClusterFolder create(Path root) throws IOException {
        FileTrees.createPrivateDirectory(root);
        // A name of its own keeps programs that trust two of these CAs from confusing them.
        Instant now = Instant.now();
        CertificateAuthority authority =
                CertificateAuthority.create("Lattice CA " + now.toEpochMilli(), now);
        authority.own().write(root.resolve(CA), root.resolve(CA_KEY));
        return new ClusterFolder(root, authority);
    }

    /// Opens a directory that has a CA.
    static ClusterFolder open(Path directory) throws IOException {
        Path root = directory.toAbsolutePath().normalize();
        for (String file : List.of(CA, CA_KEY)) {
            if (!FileTrees.exists(root.resolve(file))) {
                throw new IOException(
                        "there is no %s in %s. Pass the directory that `lattice init` has created (with --dev, its folder tls), or one with your own %s and %s."
                                .formatted(file, root, CA, CA_KEY));
            }
        }
        return new ClusterFolder(
                root,
                CertificateAuthority.load(root.resolve(CA), root.resolve(CA_KEY), Instant.now()));
    }

    Path node(String host) {
        return root.resolve("nodes", host);
    }

    Path configuration(String host) {
        return node(host).resolve("lattice.toml");
    }

    Path client(String name) {
        return root.resolve("clients", name);
    }

    /// Returns the command that runs the script `deploy`.
    String deploy() {
        return ShellText.quote(root.resolve("deploy"));
    }

    /// Creates a host's folder, without a configuration.
    ///
    /// @param aliases further names and addresses by which clients reach the host
    IssuedCertificate issueNode(String host, List<String> aliases, Duration life)
            throws IOException {
        List<String> names = Stream.concat(Stream.of(host), aliases.stream()).toList();
        requireNew(node(host).resolve("tls"));
        for (String name : names) {
            if (FileTrees.exists(client(name))) {
                throw sharedName(name);
            }
        }
        IssuedCertificate issued = authority.issueNode(host, names, life);
        FileTrees.createPrivateDirectory(node(host));
        store(issued, node(host).resolve("tls"), "server");
        writeScript(node(host).resolve("install"));
        if (!FileTrees.exists(root.resolve("deploy"))) {
            writeScript(root.resolve("deploy"));
        }
        return issued;
    }

    /// Creates a client's folder.
    IssuedCertificate issueClient(String name, Duration life) throws IOException {
        requireNew(client(name));
        if (isNodeName(name, hosts())) {
            throw sharedName(name);
        }
        FileTrees.createPrivateDirectory(client(name));
        return storeClient(name, authority.issueClient(name, life));
    }

    IssuedCertificate renewNode(String host, Duration life) throws IOException {
        Path tls = node(host).resolve("tls");
        IssuedCertificate issued = renew(tls.resolve("server.crt"), life);
        store(issued, tls, "server");
        return issued;
    }

    IssuedCertificate renewClient(String name, Duration life) throws IOException {
        return storeClient(name, renew(client(name).resolve("client.crt"), life));
    }

    /// Returns whether the certificates of these hosts have a name. A client of that name would
    /// share its access with them.
    static boolean isNodeName(String name, List<String> hosts) {
        return Stream.concat(LOOPBACK.stream(), hosts.stream()).anyMatch(name::equalsIgnoreCase);
    }

    private IssuedCertificate renew(Path certificate, Duration life) throws IOException {
        if (!FileTrees.exists(certificate)) {
            throw new IOException(
                    "there is no certificate %s to renew. Check the name, or create one with `lattice cert issue`."
                            .formatted(certificate));
        }
        return authority.renew(certificate, life);
    }

    private IssuedCertificate storeClient(String name, IssuedCertificate issued)
            throws IOException {
        store(issued, client(name), "client");
        List<URI> endpoints =
                hosts().stream().map(host -> new HostPort(host, CLIENT_PORT).url(true)).toList();
        ClientEnvironment.write(client(name), endpoints, client(name));
        return issued;
    }

    private void store(IssuedCertificate issued, Path folder, String name) throws IOException {
        issued.replace(folder.resolve(name + ".crt"), folder.resolve(name + ".key"));
        FileTrees.replace(folder.resolve(CA), Files.readAllBytes(root.resolve(CA)));
    }

    private List<String> hosts() throws IOException {
        return FileTrees.list(root.resolve("nodes")).stream()
                .filter(Files::isDirectory)
                .map(folder -> folder.getFileName().toString())
                .sorted()
                .toList();
    }

    private static void requireNew(Path folder) throws IOException {
        if (FileTrees.exists(folder)) {
            throw new IOException(
                    folder
                            + " already exists. Choose another name, or replace its certificate with `lattice cert renew`.");
        }
    }

    private static IOException sharedName(String name) {
        return new IOException(
                "a node and a client cannot both be called %s, because they would have the same access. Choose another name."
                        .formatted(name));
    }

    private static void writeScript(Path file) throws IOException {
        FileTrees.replace(
                file,
                Resources.toByteArray(
                        Resources.getResource(ClusterFolder.class, file.getFileName() + ".sh")));
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }
}
