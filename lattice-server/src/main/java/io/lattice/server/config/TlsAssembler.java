package io.lattice.server.config;

import io.lattice.gateway.security.PeerRules;
import io.lattice.gateway.security.TlsFiles;
import io.lattice.gateway.security.TlsMaterial;
import io.lattice.server.config.LatticeConfig.ClientCertificates;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Determines from the settings which TLS files the client port, the Raft port and outgoing
/// connections use, and reports the problems with those files.
final class TlsAssembler {
    private final Settings settings;

    TlsAssembler(Settings settings) {
        this.settings = settings;
    }

    /// Returns the client port's TLS files, or null for plain text. Exactly one of TLS and
    /// `insecure` must be configured.
    @Nullable TlsFiles listener() {
        boolean insecure = settings.getOrDefault(ConfigKeys.GRPC_INSECURE);
        boolean withoutCa =
                settings.getOrDefault(ConfigKeys.GRPC_CLIENT_CERTIFICATES)
                        == ClientCertificates.NONE;
        if (withoutCa) {
            refuseCa(ConfigKeys.GRPC_CLIENT_CA, "client_certificates is \"none\"");
        }
        boolean anyFile =
                Stream.of(
                                ConfigKeys.GRPC_TLS_CHAIN,
                                ConfigKeys.GRPC_TLS_KEY,
                                ConfigKeys.GRPC_CLIENT_CA)
                        .anyMatch(settings::has);
        if (insecure && anyFile) {
            settings.report(
                    ConfigKeys.GRPC_INSECURE,
                    "cannot be true while TLS files are set for the client port. Remove either insecure = true or the TLS files.");
        } else if (!insecure && !anyFile && !settings.isBroken(ConfigKeys.GRPC_INSECURE)) {
            settings.report(
                    ConfigKeys.GRPC_TLS_CHAIN,
                    "the client port has no TLS files. Set tls_chain_path, tls_key_path and client_ca_path in [listeners.grpc], or set insecure = true there to listen without TLS.");
        }
        return files(
                ConfigKeys.GRPC_TLS_CHAIN,
                ConfigKeys.GRPC_TLS_KEY,
                withoutCa ? null : ConfigKeys.GRPC_CLIENT_CA,
                rules(
                        !withoutCa && !insecure,
                        null,
                        ConfigKeys.GRPC_CLIENT_HOSTS,
                        ConfigKeys.GRPC_CLIENT_CRL),
                ConfigKeys.GRPC_CLIENT_CRL,
                TlsMaterial::portProblems);
    }

    /// Returns the TLS files for connections to the control plane. If none are configured, falls
    /// back to the client port's files, provided that they include a CA.
    @Nullable TlsFiles controlPlane(GrpcListener grpc) {
        TlsFiles own =
                files(
                        ConfigKeys.CONTROL_PLANE_TLS_CHAIN,
                        ConfigKeys.CONTROL_PLANE_TLS_KEY,
                        ConfigKeys.CONTROL_PLANE_TLS_CA,
                        PeerRules.NONE,
                        ConfigKeys.CONTROL_PLANE_TLS_CA,
                        TlsMaterial::problems);
        return own != null
                ? own
                : grpc.tls() != null && grpc.tls().ca() != null
                        ? grpc.tls().towards(PeerRules.NONE)
                        : null;
    }

    /// Returns the TLS files for the Raft port and for dialling other nodes, or null if there are
    /// none.
    ///
    /// @param alone whether there are no other nodes
    /// @param dialsByUrl whether a node with a plain-text port may have files to dial others with
    @Nullable TlsFiles raftPort(GrpcListener grpc, boolean alone, boolean dialsByUrl) {
        boolean anyone =
                settings.getOrDefault(ConfigKeys.CLUSTER_PEER_CERTIFICATES) == PeerCertificates.ANY;
        if (anyone) {
            refuseCa(ConfigKeys.CLUSTER_TLS_CA, "peer_certificates is \"any\"");
        }
        boolean dialsWithTls = dialsByUrl && settings.has(ConfigKeys.CLUSTER_TLS_CHAIN);
        boolean insecure = settings.getOrDefault(ConfigKeys.CLUSTER_INSECURE) && !dialsWithTls;
        TlsFiles clients = grpc.tls();
        boolean checked =
                !insecure
                        && !anyone
                        && (settings.has(ConfigKeys.CLUSTER_TLS_CA)
                                || (clients != null && clients.ca() != null));
        PeerRules rules =
                rules(
                        checked,
                        ConfigKeys.CLUSTER_PEER_NAMES,
                        ConfigKeys.CLUSTER_PEER_HOSTS,
                        ConfigKeys.CLUSTER_CRL);
        // Without a CA, a caller can put any name into its certificate.
        if (checked) {
            rules = rules.from(settings.getOrDefault(ConfigKeys.CLUSTER_CALLER_ADDRESSES));
        }
        TlsFiles own =
                files(
                        ConfigKeys.CLUSTER_TLS_CHAIN,
                        ConfigKeys.CLUSTER_TLS_KEY,
                        anyone ? null : ConfigKeys.CLUSTER_TLS_CA,
                        rules,
                        ConfigKeys.CLUSTER_CRL,
                        TlsMaterial::portProblems);
        if (insecure && own != null) {
            settings.report(
                    ConfigKeys.CLUSTER_INSECURE,
                    "cannot be true while TLS files are set in [cluster]. Remove either insecure = true or those TLS files.");
        }
        if (insecure || own != null) {
            return insecure ? null : own;
        }
        if (clients == null) {
            return null;
        }
        if (clients.ca() != null) {
            return inherited(clients, rules);
        }
        if (!alone) {
            settings.report(
                    ConfigKeys.CLUSTER_TLS_CHAIN,
                    "the nodes have no CA with which to verify each other, because neither [cluster] nor the client port has one. Set tls_chain_path, tls_key_path and tls_ca_path in [cluster], or set insecure = true there to run the Raft port without TLS.");
        }
        // No peer needs to connect, so the node trusts only its own certificate.
        return new TlsFiles(clients.chain(), clients.key(), clients.chain());
    }

    /// Returns the TLS files that the node presents when it dials peers, or null to use those of
    /// the Raft port.
    ///
    /// @param port the Raft port's TLS files; null for plain text
    @Nullable TlsFiles caller(@Nullable TlsFiles port) {
        boolean any =
                settings.has(ConfigKeys.CLUSTER_CALLER_CHAIN)
                        || settings.has(ConfigKeys.CLUSTER_CALLER_KEY);
        if (any && (port == null || port.ca() == null)) {
            settings.report(
                    ConfigKeys.CLUSTER_CALLER_CHAIN,
                    "can be set only if the Raft port uses TLS and checks certificates against a CA");
            return null;
        }
        TlsFiles own =
                files(
                        ConfigKeys.CLUSTER_CALLER_CHAIN,
                        ConfigKeys.CLUSTER_CALLER_KEY,
                        null,
                        PeerRules.NONE,
                        ConfigKeys.CLUSTER_CRL,
                        TlsMaterial::problems);
        return own == null || port == null
                ? null
                : new TlsFiles(own.chain(), own.key(), port.ca(), port.peers());
    }

    /// Adapts the client port's TLS files for the Raft port. The clients' certificate revocation
    /// list also applies there, unless the Raft port has its own.
    private TlsFiles inherited(TlsFiles clients, PeerRules rules) {
        Path revoked = rules.revoked() == null ? clients.peers().revoked() : rules.revoked();
        TlsFiles files =
                clients.towards(
                        new PeerRules(
                                rules.commonNames(), rules.hosts(), revoked, rules.addresses()));
        if (rules.revoked() != null) {
            TlsMaterial.problems(files).stream()
                    .filter(problem -> problem.part() == TlsMaterial.Part.REVOKED)
                    .forEach(problem ->
                            settings.reportSurroundings(ConfigKeys.CLUSTER_CRL, problem.message()));
        }
        return files;
    }

    private void refuseCa(ConfigKey<Path> ca, String reason) {
        if (settings.has(ca)) {
            settings.report(ca, "a CA cannot be set if " + reason);
        }
    }

    /// Returns the additional rules for peer certificates: allowed names, hosts and revocations.
    ///
    /// @param checked whether certificates are verified at all
    /// @param namesKey the key of the allowed common names; null if there is no such rule
    private PeerRules rules(
            boolean checked,
            @Nullable ConfigKey<List<String>> namesKey,
            ConfigKey<List<String>> hostsKey,
            ConfigKey<Path> crlKey) {
        if (!checked) {
            Stream.of(namesKey, hostsKey, crlKey)
                    .filter(key -> key != null && settings.has(key))
                    .forEach(key ->
                            settings.report(
                                    key,
                                    "can be set only if this port uses TLS and checks certificates against a CA"));
            return PeerRules.NONE;
        }
        return new PeerRules(
                namesKey == null ? List.of() : list(namesKey),
                list(hostsKey),
                settings.getPath(crlKey));
    }

    private List<String> list(ConfigKey<List<String>> key) {
        List<String> names = settings.get(key);
        return names == null ? List.of() : names;
    }

    /// Reads and validates one set of TLS files. Returns null if the set is absent or incomplete.
    ///
    /// @param caKey the key of the CA file; null if there is no CA
    /// @param crlKey the key of the revocation list in the peer rules
    private @Nullable TlsFiles files(
            ConfigKey<Path> chainKey,
            ConfigKey<Path> keyKey,
            @Nullable ConfigKey<Path> caKey,
            PeerRules peers,
            ConfigKey<Path> crlKey,
            Function<TlsFiles, List<TlsMaterial.Problem>> check) {
        List<ConfigKey<Path>> keys =
                Stream.of(chainKey, keyKey, caKey).filter(Objects::nonNull).toList();
        List<ConfigKey<Path>> missing = keys.stream().filter(key -> !settings.has(key)).toList();
        if (missing.size() == keys.size()) {
            return null;
        }
        for (ConfigKey<Path> key : missing) {
            settings.report(
                    key,
                    "this path is missing. It is required because the other TLS files are set.");
        }
        Path chain = settings.getPath(chainKey);
        Path key = settings.getPath(keyKey);
        Path ca = caKey == null ? null : settings.getPath(caKey);
        if (chain == null || key == null || (ca == null && caKey != null)) {
            return null;
        }
        TlsFiles files = new TlsFiles(chain, key, ca, peers);
        check.apply(files)
                .forEach(problem -> {
                    ConfigKey<Path> culprit =
                            switch (problem.part()) {
                                case CHAIN -> chainKey;
                                case KEY -> keyKey;
                                case CA -> caKey == null ? chainKey : caKey;
                                case REVOKED -> crlKey;
                            };
                    settings.reportSurroundings(culprit, problem.message());
                });
        return files;
    }
}
