package io.lattice.raft;

import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.netty.NegotiationType;
import io.grpc.netty.NettyChannelBuilder;
import io.lattice.raft.peer.PeerTls;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// This node's connections to the services that other nodes offer through [RaftHost#serve]. They
/// are apart from the connections for consensus, so that long responses do not delay votes. A
/// connection is opened on first use, and closed after half an hour without calls. Thread-safe.
public final class NodeChannels implements AutoCloseable {
    /// How much of one call's responses may wait on this node for its client.
    public static final int WINDOW_BYTES = 256 << 10;

    /// A node that is silent for this long is pinged. gRPC allows no shorter time.
    private static final int PING_AFTER_SECONDS = 10;

    private static final int PING_TIMEOUT_SECONDS = 5;
    private static final long RECONNECT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final ClusterHeaders headers;
    private final @Nullable PeerTls tls;
    private final Map<Target, Link> links = new ConcurrentHashMap<>();

    private record Target(String address, boolean secured) {}

    private record Link(ManagedChannel channel, AtomicLong triedNanos) {}

    /// Creates the connections, without opening any.
    ///
    /// @param tls the TLS settings, or null for plain text
    public NodeChannels(UUID clusterId, ClusterLife life, @Nullable PeerTls tls) {
        this.headers = new ClusterHeaders(clusterId, life);
        this.tls = tls;
    }

    /// Returns the channel to a Raft address, "host:port". It may not be connected.
    public ManagedChannel to(String address) {
        Link link =
                links.computeIfAbsent(
                        new Target(address, tls != null && tls.towards(address) != null),
                        target -> new Link(connect(target), new AtomicLong(System.nanoTime())));
        if (link.channel.getState(true) == ConnectivityState.TRANSIENT_FAILURE) {
            // gRPC's own pause after failures grows to two minutes.
            long tried = link.triedNanos.get();
            long now = System.nanoTime();
            if (now - tried >= RECONNECT_NANOS && link.triedNanos.compareAndSet(tried, now)) {
                link.channel.resetConnectBackoff();
            }
        }
        return link.channel;
    }

    /// Returns the channel to a Raft address if it is connected. Otherwise it begins to connect, and
    /// returns null.
    public @Nullable Channel connected(String address) {
        ManagedChannel channel = to(address);
        return channel.getState(false) == ConnectivityState.READY ? channel : null;
    }

    private ManagedChannel connect(Target target) {
        NettyChannelBuilder builder =
                NettyChannelBuilder.forTarget(target.address)
                        .proxyDetector(_ -> null)
                        .intercept(headers)
                        .directExecutor()
                        .keepAliveTime(PING_AFTER_SECONDS, TimeUnit.SECONDS)
                        .keepAliveTimeout(PING_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .keepAliveWithoutCalls(true)
                        .disableRetry()
                        .flowControlWindow(WINDOW_BYTES)
                        .maxInboundMessageSize(Integer.MAX_VALUE);
        if (tls != null && target.secured) {
            builder.useTransportSecurity().sslContext(tls.outgoing());
        } else {
            builder.negotiationType(NegotiationType.PLAINTEXT);
        }
        return builder.build();
    }

    @Override
    public void close() {
        links.values().forEach(link -> link.channel.shutdownNow());
    }
}
