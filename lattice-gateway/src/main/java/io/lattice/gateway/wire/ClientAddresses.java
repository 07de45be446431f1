package io.lattice.gateway.wire;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/// Prints where a call comes from.
public final class ClientAddresses {
    private ClientAddresses() {}

    /// Returns `host:port`, `unix` for a Unix socket, or an empty string for a relayed call.
    public static String of(Attributes call) {
        return of(call.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
    }

    /// Prints the remote address of a connection in the same way.
    public static String of(@Nullable SocketAddress remote) {
        return switch (remote) {
            case null -> "";
            case InetSocketAddress address ->
                    NetUtil.toSocketAddressString(address.getHostString(), address.getPort());
            default -> "unix";
        };
    }
}
