package io.lattice.gateway.admission;

import java.util.Collection;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// What the handshake of a connection has shown about its client.
///
/// @param identities the identities of its certificate
/// @param serverName the TLS server name (SNI) that it has sent, in lower case, or empty
public record Client(Kind kind, Set<String> identities, String serverName) {
    static final Client INSECURE = new Client(Kind.INSECURE, Set.of(), "");
    static final Client REFUSED = new Client(Kind.REFUSED, Set.of(), "");

    /// How the client's rights are determined.
    public enum Kind {
        /// The node has no TLS, and the client may use every tenant.
        INSECURE,
        /// Its identities decide. It has none where certificates are optional.
        CHECKED,
        /// It lacks a required certificate, and may use no tenant.
        REFUSED
    }

    static Client checked(Set<String> identities, @Nullable String serverName) {
        return new Client(
                Kind.CHECKED,
                identities,
                serverName == null ? "" : serverName.toLowerCase(Locale.ROOT));
    }

    /// Returns whether any of its identities is among these.
    public boolean isIn(Collection<String> listed) {
        return identities.stream().anyMatch(listed::contains);
    }
}
