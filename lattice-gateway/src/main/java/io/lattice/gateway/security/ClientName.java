package io.lattice.gateway.security;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerTransportFilter;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/// A transport filter that stores the common name of the client's certificate in the connection's
/// attributes, once per connection. As in etcd, authentication can use that name as the user name
/// of a call that has no token.
public final class ClientName extends ServerTransportFilter {
    /// The attribute that holds the common name. If there are several, it holds the last one, as in
    /// Go. It is empty if the certificate has no common name, and absent if there is no
    /// certificate.
    public static final Attributes.Key<String> COMMON =
            Attributes.Key.create("lattice-common-name");

    @Override
    public Attributes transportReady(Attributes transport) {
        SSLSession session = transport.get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
        try {
            if (session != null
                    && session.getPeerCertificates()[0] instanceof X509Certificate certificate) {
                List<String> names = SubjectNames.common(certificate);
                String name = names.isEmpty() ? "" : names.getLast();
                return transport.toBuilder().set(COMMON, name).build();
            }
        } catch (SSLPeerUnverifiedException e) {
            // The client presented no certificate.
            return transport;
        }
        return transport;
    }
}
