package io.lattice.gateway.wire;

import com.google.common.base.Strings;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.internal.GrpcUtil;
import io.netty.handler.ssl.SslClosedEngineException;
import java.util.function.BooleanSupplier;

/// Tells the calls that ended because their client left from those that the server failed.
/// grpc-java reports the former as UNAVAILABLE, UNKNOWN or INTERNAL, depending on whether a read, a
/// write or a ping noticed the loss. etcd counts them all as cancelled. Thread-safe.
public final class GoneClients {
    /// Tests whether a connection is still open.
    public static final Attributes.Key<BooleanSupplier> CONNECTED =
            Attributes.Key.create("lattice.connected");

    /// How grpc-java ends the calls of a silent client, just before it closes the connection.
    private static final String NO_PING_RESPONSE = "Keepalive failed";

    /// A call counts as timed out in the last tenth of its time.
    private static final int ELAPSED_PER_REMAINING = 9;

    private GoneClients() {}

    /// Returns the code under which a call counts that its client has cancelled. That is
    /// DEADLINE_EXCEEDED if the timeout in the call's headers has nearly ended. The client's timer
    /// starts before the request arrives, so it usually ends just before the server's.
    public static Status.Code codeOfCancelled(long elapsedNanos, Metadata headers) {
        Long timeoutNanos;
        try {
            timeoutNanos = headers.get(GrpcUtil.TIMEOUT_KEY);
        } catch (IllegalArgumentException malformed) {
            // gRPC has refused such a call, so it never had a timeout.
            return Status.Code.CANCELLED;
        }
        return timeoutNanos != null
                        && timeoutNanos - elapsedNanos <= elapsedNanos / ELAPSED_PER_REMAINING
                ? Status.Code.DEADLINE_EXCEEDED
                : Status.Code.CANCELLED;
    }

    /// Returns the code under which a call counts. Call it when the call's stream closes.
    public static Status.Code code(Status ended, Attributes connection) {
        if (ended.isOk()) {
            return Status.Code.OK;
        }
        BooleanSupplier connected = connection.get(CONNECTED);
        boolean gone =
                (connected != null && !connected.getAsBoolean())
                        || ended.getCause() instanceof SslClosedEngineException
                        || Strings.nullToEmpty(ended.getDescription()).startsWith(NO_PING_RESPONSE);
        return gone ? Status.Code.CANCELLED : ended.getCode();
    }
}
