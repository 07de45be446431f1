package io.lattice.gateway.wire;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;

/// Prints where a call comes from.
public final class ClientAddresses {
    private ClientAddresses() {}

    /// Returns `host:port`, `unix` for a Unix socket, or an empty string for a relayed call.
    public static String of(Attributes call) {
        return switch (call.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)) {
            case null -> "";
            case InetSocketAddress address ->
                    NetUtil.toSocketAddressString(address.getHostString(), address.getPort());
            default -> "unix";
        };
    }
}
