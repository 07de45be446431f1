package io.lattice.cli.client;

import io.grpc.Status;
import io.lattice.cp.client.CallFailures;
import io.lattice.statemachine.txn.Refusal;
import java.io.IOException;
import java.net.ConnectException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Thrown when a cluster rejects a request, or when none of its endpoints
/// responds before the retry timeout.
public final class EtcdException extends IOException {
    private static final long serialVersionUID = 1L;

    private final transient Status status;

    EtcdException(String message, Status status, @Nullable Throwable cause) {
        super(message, cause);
        this.status = status;
    }

    /// Returns whether the requested revision has been compacted.
    public boolean isCompacted() {
        return status.getCode() == Status.Code.OUT_OF_RANGE
                && String.valueOf(status.getDescription()).contains("has been compacted");
    }

    /// Returns whether a request or its response exceeded a size limit.
    public boolean isTooLarge() {
        String text = String.valueOf(status.getDescription());
        return text.contains("request is too large")
                || text.contains("larger than max")
                || text.contains("exceeds maximum size");
    }

    /// Returns the cluster's own words, without the endpoints and the code.
    public String reason() {
        return String.valueOf(status.getDescription()).replaceFirst("^lattice: ", "");
    }

    public boolean hasCode(Status.Code code) {
        return status.getCode() == code;
    }

    /// Returns whether the cluster refused the request for a given reason.
    public boolean is(Refusal refusal) {
        return refusal.text().equals(status.getDescription());
    }

    /// Returns whether this is an error that etcd has too.
    public boolean isErrorOfEtcd() {
        return String.valueOf(status.getDescription()).startsWith("etcdserver: ");
    }

    /// Returns whether the same request may succeed later.
    public boolean isTransient() {
        return EtcdClient.mayPass(status);
    }

    /// Returns whether the cause is a mistake in the connection's options, which no retry mends.
    public boolean isLastingMistake() {
        return Mistakes.lasting(status) != null;
    }

    /// Returns this failure in the words for a user of one of Lattice's own commands.
    public IOException explained() {
        if (hasCode(Status.Code.UNIMPLEMENTED)) {
            return new IOException(
                    "the endpoints do not support this command, because they run etcd or an older version of Lattice. Check --endpoints, or upgrade the nodes.",
                    this);
        }
        return isTransient() || Mistakes.of(status) != null
                ? this
                : new IOException(reason(), this);
    }

    /// Returns the cause in a few words, for a list of endpoints.
    public String brief() {
        Throwable below = status.getCause();
        return switch (status.getCode()) {
            case UNIMPLEMENTED -> "it is an etcd or an older Lattice";
            case DEADLINE_EXCEEDED -> "no response in time";
            default ->
                    below instanceof ConnectException
                            ? "the connection has failed"
                            : Objects.requireNonNullElse(
                                            Mistakes.of(status), CallFailures.reason(status))
                                    .replaceFirst("^lattice: ", "");
        };
    }
}
