package io.lattice.cli.client;

import com.google.common.base.Throwables;
import io.grpc.Status;
import io.lattice.cp.client.CallFailures;
import io.lattice.statemachine.txn.Refusal;
import io.netty.handler.ssl.NotSslRecordException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateExpiredException;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Recognizes the ordinary mistakes in a command's connection options, and names the cause and the next step.
final class Mistakes {
    /// The cause of a failure at a gRPC server that lacks the services of a client port.
    static final class NoClientPortException extends Exception {
        private static final long serialVersionUID = 1L;
    }

    /// What to do about etcd's errors that say neither whom they concern nor what helps, by their texts.
    private static final Map<String, String> ADVICE =
            Map.of(
                    Refusal.AUTH_FAILED.text(),
                    "check the name and the password of --user, and that the user belongs to this tenant",
                    Refusal.NO_SPACE.text(),
                    "the tenant has reached its storage quota. `lattice status` says how to free space",
                    Refusal.CORRUPT.text(),
                    "the tenant has the alarm CORRUPT. `lattice status` says what to do",
                    Refusal.TOO_MANY_REQUESTS.text(),
                    "a rate quota or a limit refuses the call, or the node is overloaded. `lattice top` shows the busiest clients");

    private Mistakes() {}

    /// Describes a mistake that no retry mends, or returns null.
    static @Nullable String lasting(Status status) {
        String text = String.valueOf(status.getDescription());
        if (has(status, NoClientPortException.class)
                || mentions(status, "First received frame was not SETTINGS")
                || text.startsWith("HTTP status code 404")) {
            return "this is not a client port, but perhaps the Raft or metrics port; give --endpoints the client port, which is 2379 by default";
        }
        if (has(status, CertPathBuilderException.class)) {
            return CallFailures.reason(status) + "; give its CA with --cacert";
        }
        if (mentions(status, "No subject alternative") || mentions(status, "No name matching")) {
            return "the endpoint's certificate is not valid for this host; give one of its names with --tls-server-name";
        }
        if (has(status, CertificateExpiredException.class)) {
            return "the endpoint's certificate has expired; renew it";
        }
        if (mentions(status, "certificate_expired")) {
            return "the endpoint refuses the client's certificate, which has expired; renew it";
        }
        if (Stream.of(
                        "certificate_required",
                        "certificate_unknown",
                        "bad_certificate",
                        "unknown_ca")
                .anyMatch(alert -> mentions(status, alert))) {
            return "the endpoint needs a client certificate from its CA; give one with --cert and --key";
        }
        if (text.equals(Refusal.USER_EMPTY.text())) {
            return text + "; the cluster has users, so give --user";
        }
        return has(status, NotSslRecordException.class) ? CallFailures.reason(status) : null;
    }

    /// Describes any mistake, or returns null if the failure is none.
    static @Nullable String of(Status status) {
        if (has(status, UnknownHostException.class)) {
            return "the host name is not known; check --endpoints";
        }
        if (has(status, ConnectException.class)) {
            return "the connection has failed; check --endpoints, and that the node runs";
        }
        if (status.getCode() == Status.Code.DEADLINE_EXCEEDED
                && !String.valueOf(status.getDescription()).startsWith("etcdserver: ")) {
            return "no response in time; run `lattice status`, or raise --command-timeout";
        }
        if (Refusal.PERMISSION_DENIED.text().equals(status.getDescription())) {
            return status.getDescription()
                    + "; use a user that has the role root, or a permission for these keys";
        }
        if (Refusal.USER_NOT_FOUND.text().equals(status.getDescription())) {
            return status.getDescription()
                    + "; the cluster has users, but none is named like the common name of this certificate. Give --user root, or add that user with `etcdctl --user root user add NAME --no-password` and `etcdctl --user root user grant-role NAME root`";
        }
        String advice = ADVICE.get(String.valueOf(status.getDescription()));
        return advice != null ? status.getDescription() + "; " + advice : lasting(status);
    }

    private static boolean has(Status status, Class<? extends Throwable> kind) {
        return causes(status).anyMatch(kind::isInstance);
    }

    private static boolean mentions(Status status, String words) {
        return causes(status).anyMatch(cause -> String.valueOf(cause.getMessage()).contains(words));
    }

    private static Stream<Throwable> causes(Status status) {
        Throwable cause = status.getCause();
        return cause == null ? Stream.empty() : Throwables.getCausalChain(cause).stream();
    }
}
