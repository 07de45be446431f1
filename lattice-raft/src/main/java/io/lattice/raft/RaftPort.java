package io.lattice.raft;

import com.google.common.net.HostAndPort;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.lattice.proto.peer.ProbeReply;
import io.lattice.raft.member.NodeSettings;
import io.lattice.raft.peer.PeerPort;
import io.lattice.raft.peer.StoredVotes;
import io.lattice.raft.peer.StrayCalls;
import io.lattice.raft.ratis.RatisSettings;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.function.UnaryOperator;
import org.apache.ratis.grpc.server.GrpcServices;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Uses the Raft port before Ratis binds it.
final class RaftPort {
    private static final Logger LOG = LoggerFactory.getLogger(RaftPort.class);

    private RaftPort() {}

    /// Serves the port for a node that has not started. It responds only to probes, and for some further services.
    ///
    /// @param details adds to each response, which names the node and its cluster
    static Server serveProbes(
            RaftSettings settings,
            UnaryOperator<ProbeReply.Builder> details,
            FurtherServices further)
            throws IOException {
        NodeSettings node = settings.node();
        ProbeReply reply =
                ProbeReply.newBuilder()
                        .setRaftId(node.nodeId())
                        .setCluster(node.cluster())
                        .setClusterId(node.clusterId().toString())
                        .build();
        ClosedGroup handler = () -> details.apply(reply.toBuilder()).build();
        String host = settings.ratis().bindHost();
        int number = settings.ratis().bindPort();
        return new PeerPort(
                        node.nodeId(),
                        settings.ratis().moreBinds(),
                        settings.tls(),
                        _ -> false,
                        // No group is open, so no vote is ever stored.
                        new StoredVotes(_ -> node.walDirectory(), LOG::error),
                        new StrayCalls(_ -> {}),
                        _ -> handler,
                        further)
                .customize(
                        NettyServerBuilder.forAddress(
                                host.isEmpty()
                                        ? new InetSocketAddress(number)
                                        : new InetSocketAddress(host, number)),
                        EnumSet.of(GrpcServices.Type.SERVER))
                .build()
                .start();
    }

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
                    "cannot listen on the Raft port %s: %s. Check that the address belongs to this machine, and that no other process uses the port"
                            .formatted(
                                    HostAndPort.fromParts(
                                            address.getHostString(), address.getPort()),
                                    e.getMessage()),
                    e);
        }
    }
}
