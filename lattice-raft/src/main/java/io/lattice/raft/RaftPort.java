package io.lattice.raft;

import com.google.common.net.HostAndPort;
import io.lattice.raft.ratis.RatisSettings;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/// Checks that the Raft port is free before Ratis binds it. If Ratis could not bind the port, it
/// would exit the process without a message.
final class RaftPort {
    private RaftPort() {}

    /// Checks that all addresses of the port can be bound. Ratis would exit the process without a
    /// message if it could not bind one.
    ///
    /// @throws IOException if an address can't be bound together with the others
    static void requireFree(RatisSettings settings) throws IOException {
        String host = settings.bindHost();
        List<InetSocketAddress> addresses = new ArrayList<>();
        addresses.add(
                new InetSocketAddress(
                        host.isEmpty() ? null : InetAddress.getByName(host), settings.bindPort()));
        addresses.addAll(settings.moreBinds());
        requireFree(addresses);
    }

    private static void requireFree(List<InetSocketAddress> addresses) throws IOException {
        if (addresses.isEmpty()) {
            return;
        }
        InetSocketAddress first = addresses.getFirst();
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(true);
            bind(socket, first);
            requireFree(addresses.subList(1, addresses.size()));
        }
    }

    private static void bind(ServerSocket socket, InetSocketAddress address) throws IOException {
        try {
            socket.bind(address);
        } catch (IOException e) {
            throw new IOException(
                    "the Raft port %s can't be bound: %s"
                            .formatted(
                                    HostAndPort.fromParts(
                                            address.getHostString(), address.getPort()),
                                    e.getMessage()),
                    e);
        }
    }
}
