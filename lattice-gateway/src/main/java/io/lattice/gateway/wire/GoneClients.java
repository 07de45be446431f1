package io.lattice.gateway.wire;

import com.google.common.base.Strings;
import io.grpc.Attributes;
import io.grpc.Status;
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

    private GoneClients() {}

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
