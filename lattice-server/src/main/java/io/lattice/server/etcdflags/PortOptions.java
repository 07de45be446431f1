package io.lattice.server.etcdflags;

import io.lattice.gateway.http.BrowserAccess;
import io.lattice.gateway.security.CipherSuites;
import io.lattice.gateway.wire.HostPort;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Translates etcd's options for the client, peer and metrics ports, with their TLS, into Lattice
/// configuration keys.
final class PortOptions {
    private static final long DAY_MS = Duration.ofDays(1).toMillis();
    private static final int CERTIFICATE_YEARS_MAX = 1_000;
    private static final String CLIENTS = "listen-client-urls";
    private static final String PEERS = "listen-peer-urls";

    /// Matches the cipher suites that etcd accepts but HTTP/2 forbids.
    private static final Pattern WEAK_SUITE =
            Pattern.compile(
                    "TLS_(ECDHE_ECDSA|ECDHE_RSA|RSA)_WITH_(RC4_128|3DES_EDE_CBC|AES_(128|256)_(CBC|GCM))_SHA(256|384)?");

    private static final Pattern SUITE_OF_TLS_1_3 =
            Pattern.compile("TLS_(AES_128_GCM|AES_256_GCM|CHACHA20_POLY1305)_SHA(256|384)");

    private final GivenOptions options;
    private final OptionSettings settings;
    private final Path workingDirectory;
    private final Path folder;
    private final List<String> notices;
    private final List<OwnCertificate> ownCertificates = new ArrayList<>();

    /// Creates a translator that writes to the given settings.
    ///
    /// @param folder etcd's data directory (`--data-dir`)
    /// @param notices collects warnings for the log
    PortOptions(
            GivenOptions options,
            OptionSettings settings,
            Path workingDirectory,
            Path folder,
            List<String> notices) {
        this.options = options;
        this.settings = settings;
        this.workingDirectory = workingDirectory;
        this.folder = folder;
        this.notices = notices;
    }

    void translate(InitialMembers members) throws OptionException {
        boolean clientTls = clientPort();
        clientRules();
        boolean peerTls = raftPort(members);
        if (clientTls || peerTls) {
            tlsVersions();
        }
        settings.set("telemetry.own_port", false, "listen-metrics-urls");
        settings.setAll(
                "telemetry.metrics_urls",
                PortUrl.listens(options, "listen-metrics-urls").stream().map(PortUrl::uri),
                "listen-metrics-urls");
    }

    /// Deletes the certificates that [#translate] generated. Called if the member cannot start.
    void undo() throws OptionException {
        for (OwnCertificate own : ownCertificates.reversed()) {
            own.undo();
        }
    }

    /// Translates the client port's addresses and certificates, and returns whether it has TLS.
    private boolean clientPort() throws OptionException {
        List<PortUrl> http = PortUrl.listens(options, "listen-client-http-urls");
        List<PortUrl> listens =
                Stream.concat(PortUrl.listens(options, CLIENTS).stream(), http.stream()).toList();
        boolean secured = listens.stream().anyMatch(PortUrl::secured);
        List<PortUrl> main = listens.stream().filter(url -> url.secured() == secured).toList();
        settings.set("listeners.grpc.bind", main.getFirst().address(), CLIENTS);
        settings.setAll(
                "listeners.grpc.more_binds", main.stream().skip(1).map(PortUrl::address), CLIENTS);
        settings.setAll(
                "listeners.grpc.plain_binds",
                listens.stream().filter(url -> url.secured() != secured).map(PortUrl::address),
                CLIENTS);
        settings.setAll(
                "listeners.grpc.http_binds",
                http.stream().map(PortUrl::address),
                "listen-client-http-urls");
        settings.set("listeners.grpc.bind_at_once", true, CLIENTS);
        // Without advertised URLs, clients are sent to the listen address. As in etcd, the same
        // holds if the default URL is given and the port listens on all interfaces.
        boolean isDefault =
                !options.isUnusual("advertise-client-urls")
                        && main.getFirst().address().isWildcard();
        if (!isDefault && (options.has("advertise-client-urls") || !options.has(CLIENTS))) {
            settings.setAll(
                    "cluster.client_urls",
                    // Sorted, as etcd returns them.
                    PortUrl.list(options, "advertise-client-urls").stream()
                            .map(url -> url.uri().toString())
                            .sorted(),
                    "advertise-client-urls");
        }
        if (secured) {
            clientTls(listens);
        } else {
            settings.set("listeners.grpc.insecure", true, CLIENTS);
            unused(
                    "--listen-client-urls has no https URL",
                    "cert-file",
                    "client-cert-auth",
                    "client-cert-allowed-hostname",
                    "client-crl-file");
        }
        return secured;
    }

    private void clientTls(List<PortUrl> listens) throws OptionException {
        if (options.isOn("auto-tls") && !options.has("cert-file")) {
            ownCertificate("listeners.grpc", "client", "auto-tls", listens);
            settings.set("listeners.grpc.client_certificates", "none", "auto-tls");
            unused(
                    "--auto-tls does not ask clients for a certificate",
                    "client-cert-auth",
                    "trusted-ca-file",
                    "client-cert-allowed-hostname",
                    "client-crl-file");
            return;
        }
        file("listeners.grpc.tls_chain_path", "cert-file", CLIENTS);
        file("listeners.grpc.tls_key_path", "key-file", CLIENTS);
        if (options.has("trusted-ca-file") || options.isOn("client-cert-auth")) {
            file("listeners.grpc.client_ca_path", "trusted-ca-file", "client-cert-auth");
            settings.setListIfGiven("listeners.grpc.client_hosts", "client-cert-allowed-hostname");
            settings.setIfGiven("listeners.grpc.client_crl_path", "client-crl-file");
        } else {
            settings.set("listeners.grpc.client_certificates", "none", "client-cert-auth");
            unused(
                    "clients are not asked for a certificate without --trusted-ca-file",
                    "client-cert-allowed-hostname",
                    "client-crl-file");
        }
    }

    private void clientRules() {
        settings.set("listeners.grpc.idle_timeout_ms", DAY_MS, "grpc-keepalive-interval");
        settings.set("tenants.watch_idle_timeout_ms", DAY_MS, "grpc-keepalive-interval");
        // In etcd, an empty list allows all origins.
        List<String> origins = options.list("cors");
        settings.setAll(
                "listeners.grpc.cors_origins",
                (origins.isEmpty() ? BrowserAccess.ANY : origins).stream(),
                "cors");
        settings.set("listeners.grpc.serve_other_origins", true, "cors");
        settings.setListIfGiven("listeners.grpc.allowed_hosts", "host-whitelist");
        settings.set(
                "listeners.grpc.json_gateway",
                options.isOn("enable-grpc-gateway"),
                "enable-grpc-gateway");
        settings.setIfPositive("listeners.grpc.connection_calls_max", "max-concurrent-streams");
        settings.setIfPositive("listeners.grpc.ping_pause_min_ms", "grpc-keepalive-min-time");
        settings.setIfPositive("listeners.grpc.ping_after_ms", "grpc-keepalive-interval");
        settings.setIfPositive("listeners.grpc.ping_timeout_ms", "grpc-keepalive-timeout");
    }

    /// Translates the Raft port's addresses and certificates, and returns whether it has TLS.
    private boolean raftPort(InitialMembers members) throws OptionException {
        List<PortUrl> given = PortUrl.listens(options, PEERS);
        List<PortUrl> listens =
                given.stream().filter(url -> url.address() instanceof HostPort).toList();
        if (listens.stream().noneMatch(PortUrl::isFixedPort)) {
            requireAlone(members);
        }
        if (listens.isEmpty()) {
            closedRaftPort();
            return false;
        }
        if (listens.size() < given.size()) {
            notices.add(
                    "--listen-peer-urls: the Unix sockets are ignored, because Lattice members communicate only over TCP");
        }
        if (listens.stream().map(PortUrl::secured).distinct().count() > 1) {
            throw OptionException.of(
                    "--listen-peer-urls %s mixes http and https. Use the same scheme for all peer URLs."
                            .formatted(options.text(PEERS)));
        }
        settings.set("cluster.raft_bind", listens.getFirst().address(), PEERS);
        settings.setAll(
                "cluster.more_raft_binds", listens.stream().skip(1).map(PortUrl::address), PEERS);
        if (!listens.getFirst().secured()) {
            settings.set("cluster.insecure", true, PEERS);
            if (!canDialWithTls(members)) {
                unused(
                        "--listen-peer-urls has no https URL",
                        "peer-cert-file",
                        "peer-cert-allowed-cn",
                        "peer-cert-allowed-hostname",
                        "peer-crl-file");
                return false;
            }
        }
        peerTls(listens);
        return true;
    }

    /// Checks that a member whose Raft port has no known number has no peers that need to call it.
    private void requireAlone(InitialMembers members) throws OptionException {
        if (members.members().size() > 1) {
            throw OptionException.of(
                    "invalid value \"%s\" for --listen-peer-urls: a cluster of several members needs an http or https URL with a port other than 0"
                            .formatted(options.text(PEERS)));
        }
        if (members.members().values().stream().allMatch(url -> url.address().isWildcard())) {
            settings.set(
                    "cluster.raft_address", MemberUrl.PLACEHOLDER, "initial-advertise-peer-urls");
        }
    }

    /// Sets up the Raft port of a member that was given only Unix sockets for its peers. Ratis always
    /// listens on TCP, so the port is put on loopback and admits only the member's own certificate.
    private void closedRaftPort() throws OptionException {
        notices.add(
                "--listen-peer-urls has only Unix sockets, which Lattice does not use for peers, so no other member can join this one");
        settings.set("cluster.raft_bind", new HostPort("127.0.0.1", HostPort.ANY_PORT), PEERS);
        ownCertificate("cluster", "alone", PEERS, List.of());
        settings.set("cluster.tls_ca_path", ownCertificates.getLast().files().chain(), PEERS);
    }

    private void peerTls(List<PortUrl> listens) throws OptionException {
        if (options.isOn("peer-auto-tls") && !options.has("peer-cert-file")) {
            ownCertificate("cluster", "peer", "peer-auto-tls", listens);
            settings.set("cluster.peer_certificates", "any", "peer-auto-tls");
            unused(
                    "--peer-auto-tls accepts any certificate",
                    "peer-trusted-ca-file",
                    "peer-cert-allowed-cn",
                    "peer-cert-allowed-hostname",
                    "peer-crl-file");
            return;
        }
        file("cluster.tls_chain_path", "peer-cert-file", PEERS);
        file("cluster.tls_key_path", "peer-key-file", PEERS);
        file("cluster.tls_ca_path", "peer-trusted-ca-file", PEERS);
        settings.set(
                "cluster.caller_addresses",
                options.isOn("peer-skip-client-san-verification") ? "unchecked" : "strict",
                "peer-skip-client-san-verification");
        settings.setListIfGiven("cluster.peer_common_names", "peer-cert-allowed-cn");
        settings.setListIfGiven("cluster.peer_hosts", "peer-cert-allowed-hostname");
        settings.setIfGiven("cluster.crl_path", "peer-crl-file");
        settings.setIfGiven("cluster.caller_chain_path", "peer-client-cert-file");
        settings.setIfGiven("cluster.caller_key_path", "peer-client-key-file");
    }

    /// Returns whether a member that listens in plain text has all that it needs to dial members with https.
    private boolean canDialWithTls(InitialMembers members) {
        boolean hasFiles =
                Stream.of("peer-cert-file", "peer-key-file", "peer-trusted-ca-file")
                        .allMatch(option ->
                                options.has(option)
                                        && Files.isReadable(
                                                workingDirectory.resolve(options.text(option))));
        boolean makesFiles = options.isOn("peer-auto-tls") && !options.has("peer-cert-file");
        return (hasFiles || makesFiles)
                && members.members().values().stream().noneMatch(url -> url.address().isWildcard());
    }

    private void ownCertificate(
            String section, String subfolder, String option, List<PortUrl> listens)
            throws OptionException {
        long years =
                Math.clamp(options.number("self-signed-cert-validity"), 1, CERTIFICATE_YEARS_MAX);
        OwnCertificate own =
                OwnCertificate.in(
                        folder.resolve("fixtures").resolve(subfolder),
                        Duration.ofDays(365 * years),
                        listens);
        ownCertificates.add(own);
        settings.set(section + ".tls_chain_path", own.files().chain(), option);
        settings.set(section + ".tls_key_path", own.files().key(), option);
    }

    private void tlsVersions() throws OptionException {
        String lowest = tlsVersion("tls-min-version");
        String highest = options.has("tls-max-version") ? tlsVersion("tls-max-version") : "1.3";
        List<String> suites = cipherSuites();
        if (!options.list("cipher-suites").isEmpty() && suites.isEmpty()) {
            if (highest.equals("1.2")) {
                throw OptionException.of(
                        "--cipher-suites %s has no suite that Lattice accepts for TLS 1.2, and --tls-max-version=TLS1.2 rules out TLS 1.3. Add one of these suites: %s."
                                .formatted(
                                        options.text("cipher-suites"),
                                        String.join(", ", CipherSuites.SOUND)));
            }
            notices.add(
                    "--cipher-suites has no suite that Lattice accepts for TLS 1.2, so clients and peers must use TLS 1.3");
            lowest = "1.3";
        }
        settings.set("listeners.grpc.min_tls_version", lowest, "tls-min-version");
        settings.set("listeners.grpc.max_tls_version", highest, "tls-max-version");
        settings.setAll("listeners.grpc.cipher_suites", suites.stream(), "cipher-suites");
        settings.set("listeners.grpc.tls_rules_for_peers", true, "tls-min-version");
    }

    /// Returns the version that an option names, such as `1.2`.
    private String tlsVersion(String option) throws OptionException {
        return switch (options.text(option)) {
            case "TLS1.2" -> "1.2";
            case "TLS1.3" -> "1.3";
            default ->
                    throw OptionException.of(
                            "invalid value \"%s\" for --%s: expected TLS1.2 or TLS1.3"
                                    .formatted(options.text(option), option));
        };
    }

    /// Returns the given suites of TLS 1.2 without the weak ones.
    private List<String> cipherSuites() {
        List<String> suites = new ArrayList<>();
        for (String given : options.list("cipher-suites")) {
            // Like etcd, accepts the suite's former name, which lacks the suffix.
            String suite = given.endsWith("_CHACHA20_POLY1305") ? given + "_SHA256" : given;
            if (CipherSuites.SOUND.contains(suite)) {
                suites.add(suite);
            } else if (WEAK_SUITE.matcher(suite).matches()) {
                notices.add(
                        "--cipher-suites: %s is ignored, because it has known weaknesses"
                                .formatted(suite));
            } else if (!SUITE_OF_TLS_1_3.matcher(suite).matches()) {
                suites.add(suite);
            }
        }
        return suites;
    }

    /// Warns of the TLS options that are given but that etcd would not use either.
    private void unused(String reason, String... names) {
        Stream.of(names)
                .filter(options::isUnusual)
                .forEach(name ->
                        notices.add(
                                "--%s is ignored, as in etcd, because %s".formatted(name, reason)));
    }

    private void file(String key, String option, String reason) throws OptionException {
        if (!options.has(option)) {
            throw OptionException.of(
                    "--%s is required with --%s=%s"
                            .formatted(option, reason, options.text(reason)));
        }
        settings.set(key, options.text(option), option);
    }
}
