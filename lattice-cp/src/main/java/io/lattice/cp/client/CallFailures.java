package io.lattice.cp.client;

import com.google.common.base.Throwables;
import io.grpc.Status;
import io.netty.handler.ssl.NotSslRecordException;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertPathBuilderException;
import java.util.List;

/// Describes the failure of a call to an etcd endpoint for an operator.
public final class CallFailures {
    private CallFailures() {}

    /// Returns the status code and the reason.
    public static String describe(Status status) {
        return status.getCode() + ": " + reason(status);
    }

    /// Returns the description with its cause. For the usual mistakes with TLS, it names the mistake instead.
    public static String reason(Status status) {
        return reason(status, false);
    }

    /// Returns the same as [#reason(Status)], but does not advise TLS if the connection is known to use it.
    public static String reason(Status status, boolean secure) {
        // gRPC appends the names of Netty's handlers to the failure of a connection.
        String text =
                String.valueOf(status.getDescription()).replaceFirst("\nChannel Pipeline: .*", "");
        Throwable cause = status.getCause();
        if (cause == null) {
            return text.equals("Network closed for unknown reason") ? closed(secure) : text;
        }
        if (cause instanceof NotSslRecordException
                || (cause instanceof ClosedChannelException && text.contains("TLS negotiation"))) {
            return "the endpoint has ended the TLS handshake; if it is running without TLS, use an http:// URL";
        }
        List<Throwable> causes = Throwables.getCausalChain(cause);
        if (causes.stream().anyMatch(CertPathBuilderException.class::isInstance)) {
            return "the endpoint's certificate is not signed by the trusted CA";
        }
        if (causes.stream()
                .anyMatch(
                        below -> String.valueOf(below.getMessage()).contains("Connection reset"))) {
            return closed(secure);
        }
        return cause.getMessage() == null ? text : text + " (" + cause.getMessage() + ")";
    }

    /// A port with TLS closes or resets a plain connection, depending on how much it has read.
    private static String closed(boolean secure) {
        return "the endpoint has closed the connection"
                + (secure
                        ? ""
                        : "; if it is running and uses TLS, use an https:// URL and pass certificates");
    }
}
