package io.lattice.raft.ratis;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.lattice.raft.peer.PeerTls;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.AlreadyClosedException;
import org.jspecify.annotations.Nullable;

/// Owns the connections that carry Ratis' protocol to the peers, and keeps each one pointed at the
/// peer's latest known address. Thread-safe.
///
/// Ratis' own clients are not used. They keep a peer's first address for the life of the process,
/// share one TLS context, and accept no interceptor.
final class PeerChannels implements AutoCloseable {
    private static final int FLOW_CONTROL_BYTES = 1 << 20;
    private static final long CLOSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(3);

    private static final Set<ConnectivityState> OPEN =
            Set.of(ConnectivityState.CONNECTING, ConnectivityState.READY);

    private final @Nullable PeerTls tls;
    private final Map<RaftPeerId, RaftPeer> newest = new ConcurrentHashMap<>();

    // Changed only under this object's monitor.
    private final Map<RaftPeerId, Pair> pairs = new ConcurrentHashMap<>();
    private boolean closed;

    /// The connections to one peer.
    ///
    /// @param data carries entries, snapshots and votes
    /// @param heartbeats carries heartbeats, so that they don't wait behind the data
    record Pair(ManagedChannel data, ManagedChannel heartbeats) {
        private Stream<ManagedChannel> both() {
            return Stream.of(data, heartbeats);
        }
    }

    /// Creates the owner, without any connection.
    ///
    /// @param tls the TLS settings, or null for plain text
    PeerChannels(@Nullable PeerTls tls) {
        this.tls = tls;
    }

    /// Records peers that Ratis has learned of, and reconnects to those whose address has changed.
    /// Does not block, because Ratis may hold its locks.
    void heard(Collection<RaftPeer> peers) {
        for (RaftPeer peer : peers) {
            RaftPeer before = newest.put(peer.getId(), peer);
            if (before != null && !before.getAddress().equals(peer.getAddress())) {
                connectAnew(peer.getId());
            }
        }
    }

    /// Replaces the connections to an address, "host:port". Doesn't block.
    void reconnect(String address) {
        peers().stream()
                .filter(peer -> peer.getAddress().equalsIgnoreCase(address))
                .forEach(peer -> connectAnew(peer.getId()));
    }

    /// Returns all peers that Ratis has learned of, including former members.
    Collection<RaftPeer> peers() {
        return newest.values();
    }

    /// Returns the connections to a peer. Each one opens with its first call.
    ///
    /// @throws IOException if the peer is unknown, or if this object is closed
    Pair to(RaftPeerId id) throws IOException {
        Pair pair = pairs.get(id);
        return pair != null ? pair : create(id);
    }

    private synchronized Pair create(RaftPeerId id) throws IOException {
        if (closed) {
            throw new AlreadyClosedException("the connections to the peers are closed");
        }
        RaftPeer peer = newest.get(id);
        if (peer == null) {
            throw new IOException(
                    "the peer %s is not among the known peers %s (this can happen briefly while a member is added or removed, and the call is retried; if it persists, check the members with `lattice status`, and report a bug)"
                            .formatted(id, newest.keySet()));
        }
        return pairs.computeIfAbsent(
                id, _ -> new Pair(channel(peer.getAddress()), channel(peer.getAddress())));
    }

    private ManagedChannel channel(String address) {
        NettyChannelBuilder builder =
                NettyChannelBuilder.forTarget(address)
                        .proxyDetector(_ -> null)
                        .disableRetry()
                        .flowControlWindow(FLOW_CONTROL_BYTES)
                        .intercept(new RatisTraffic());
        SslContext context = tls == null ? null : tls.towards(address);
        return (context == null ? builder.usePlaintext() : builder.sslContext(context)).build();
    }

    /// Returns the connection for data, or null if it is neither open nor opening.
    @Nullable ManagedChannel openForData(RaftPeerId id) {
        return open(id, Pair::data);
    }

    /// Returns the connection for heartbeats, or null if it is neither open nor opening.
    @Nullable ManagedChannel openForHeartbeats(RaftPeerId id) {
        return open(id, Pair::heartbeats);
    }

    private @Nullable ManagedChannel open(RaftPeerId id, Function<Pair, ManagedChannel> kind) {
        Pair pair = pairs.get(id);
        ManagedChannel channel = pair == null ? null : kind.apply(pair);
        return channel != null && OPEN.contains(channel.getState(false)) ? channel : null;
    }

    /// Resets the backoff that follows each failure to connect, which can last up to two minutes.
    void tryNow(RaftPeerId id) throws IOException {
        to(id).both().forEach(ManagedChannel::resetConnectBackoff);
    }

    /// Closes the connections to a peer, including all calls in flight, so that the next call
    /// reconnects. Returns immediately.
    void connectAnew(RaftPeerId id) {
        Thread.ofVirtual().name("raft-reconnect").start(() -> drop(id));
    }

    private void drop(RaftPeerId id) {
        Pair former;
        synchronized (this) {
            former = pairs.remove(id);
        }
        if (former != null) {
            former.both().forEach(ManagedChannel::shutdownNow);
        }
    }

    /// Closes all connections. Calls in flight get [#CLOSE_NANOS_MAX] to finish.
    @Override
    public void close() {
        List<ManagedChannel> all;
        synchronized (this) {
            closed = true;
            all = pairs.values().stream().flatMap(Pair::both).toList();
            pairs.clear();
        }
        all.forEach(ManagedChannel::shutdown);
        long deadline = System.nanoTime() + CLOSE_NANOS_MAX;
        try {
            for (ManagedChannel channel : all) {
                channel.awaitTermination(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            all.forEach(ManagedChannel::shutdownNow);
        }
    }
}
