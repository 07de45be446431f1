package io.lattice.gateway.security;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.lattice.raft.connections.FailedHandshakes;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/// A gRPC interceptor that refuses calls from clients that presented no TLS certificate. It only
/// checks for presence, because the handshake has already verified any certificate. Plaintext calls
/// are either all allowed or all refused, as configured.
public final class CertificateRequired implements ServerInterceptor {
    /// Tells a client without a certificate why it is refused.
    public static final String MESSAGE =
            "lattice: a client certificate is required, and none was presented in the TLS"
                    + " handshake. Give the client a certificate from a CA that this node"
                    + " trusts, because clients do not present any other.";

    private static final Status MISSING = Status.UNAUTHENTICATED.withDescription(MESSAGE);

    private final boolean plainToo;
    private final FailedHandshakes refusals;

    /// Creates the interceptor.
    ///
    /// @param plainToo whether plaintext calls, which cannot present a certificate, are allowed
    /// @param refusals logs the callers that presented no certificate
    public CertificateRequired(boolean plainToo, FailedHandshakes refusals) {
        this.plainToo = plainToo;
        this.refusals = refusals;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (isLetIn(call.getAttributes())) {
            return next.startCall(call, headers);
        }
        call.close(MISSING, new Metadata());
        return new ServerCall.Listener<>() {};
    }

    /// Returns whether the connection with these attributes is admitted, and logs a refusal.
    public boolean isLetIn(Attributes attributes) {
        SSLSession session = attributes.get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
        if (session == null) {
            return plainToo;
        }
        try {
            return session.getPeerCertificates().length > 0;
        } catch (SSLPeerUnverifiedException _) {
            refusals.reportNoCertificate(attributes.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
            return false;
        }
    }
}
