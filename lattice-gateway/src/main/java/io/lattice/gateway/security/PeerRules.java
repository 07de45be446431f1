package io.lattice.gateway.security;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The requirements for a TLS peer's certificate, in addition to being signed by the CA.
///
/// @param commonNames the allowed common names of the subject; empty allows any
/// @param hosts host names or IP addresses, for one of which the certificate must be valid; empty
///     allows any
/// @param revoked a file of certificate revocation lists in PEM or DER, or null if there is none
/// @param addresses which callers must come from an address that their certificate names; only the
///     Raft port checks that
public record PeerRules(
        List<String> commonNames,
        List<String> hosts,
        @Nullable Path revoked,
        AddressCheck.Rule addresses) {
    /// Rules that accept any certificate signed by the CA.
    public static final PeerRules NONE = new PeerRules(List.of(), List.of(), null);

    public PeerRules {
        commonNames = List.copyOf(commonNames);
        hosts = List.copyOf(hosts);
    }

    /// Creates rules that accept a caller from any address.
    public PeerRules(List<String> commonNames, List<String> hosts, @Nullable Path revoked) {
        this(commonNames, hosts, revoked, AddressCheck.Rule.UNCHECKED);
    }

    /// Returns the same rules with another check of the callers' addresses.
    public PeerRules from(AddressCheck.Rule check) {
        return new PeerRules(commonNames, hosts, revoked, check);
    }
}
