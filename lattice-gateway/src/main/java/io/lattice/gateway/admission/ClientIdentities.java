package io.lattice.gateway.admission;

import io.lattice.gateway.security.SubjectNames;
import java.security.cert.X509Certificate;
import java.util.HashSet;
import java.util.Set;

/// Extracts the identities of a client certificate, which decide which tenants the client may use
/// and whether it is an administrator. The identities are the common names of its subject, and
/// those subject alternative names that are DNS names, IP addresses, URIs or email addresses.
public final class ClientIdentities {
    private static final Set<Integer> KINDS =
            Set.of(
                    SubjectNames.RFC822_NAME,
                    SubjectNames.DNS_NAME,
                    SubjectNames.URI,
                    SubjectNames.IP_ADDRESS);

    private ClientIdentities() {}

    /// Returns all identities of a certificate. A part that cannot be parsed contributes none.
    public static Set<String> of(X509Certificate certificate) {
        Set<String> identities = new HashSet<>(SubjectNames.common(certificate));
        KINDS.forEach(kind -> identities.addAll(SubjectNames.alternative(certificate, kind)));
        return identities;
    }
}
