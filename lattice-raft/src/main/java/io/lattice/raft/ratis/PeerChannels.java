package io.lattice.raft.ratis;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.lattice.raft.internals.RatisField;
import io.lattice.raft.internals.RatisInternals;
import java.io.Closeable;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.util.PeerProxyMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Manages Ratis' connections to its peers, and keeps each one pointed at the peer's latest known
/// address. Thread-safe.
///
/// On its own, Ratis keeps a peer's first address for the life of the process
/// (`PeerProxyMap.computeIfAbsent`, Ratis 3.3.0). A member that has moved would be cut off, and so
/// would a joining member that reads outdated addresses from the log.
final class PeerChannels {
    private static final Logger LOG = LoggerFactory.getLogger(PeerChannels.class);

    /// Ratis has a connection for heartbeats, and one for all else.
    private static final List<RatisField<ManagedChannel>> CHANNELS =
            List.of(RatisInternals.CHANNEL, RatisInternals.HEARTBEAT_CHANNEL);

    private static final Set<ConnectivityState> OPEN =
            Set.of(ConnectivityState.CONNECTING, ConnectivityState.READY);

    private final Supplier<PeerProxyMap<? extends Closeable>> ratis;
    private final Map<RaftPeerId, RaftPeer> newest = new ConcurrentHashMap<>();

    /// Creates the manager.
    ///
    /// @param ratis supplies Ratis' connections; called only after the Ratis server is built
    PeerChannels(Supplier<PeerProxyMap<? extends Closeable>> ratis) {
        this.ratis = ratis;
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

    /// Returns the connection for entries, snapshots and votes, or null if it is neither open nor
    /// opening.
    @Nullable ManagedChannel openForData(RaftPeerId id) {
        return open(id, RatisInternals.CHANNEL);
    }

    /// Returns the connection for heartbeats, or null if it is neither open nor opening.
    @Nullable ManagedChannel openForHeartbeats(RaftPeerId id) {
        return open(id, RatisInternals.HEARTBEAT_CHANNEL);
    }

    private @Nullable ManagedChannel open(RaftPeerId id, RatisField<ManagedChannel> field) {
        try {
            ManagedChannel channel = field.get(ratis.get().getProxy(id));
            return OPEN.contains(channel.getState(false)) ? channel : null;
        } catch (IOException e) {
            LOG.debug("connections are being closed", e);
            return null;
        }
    }

    /// Resets the backoff that follows each failure to connect, which can last up to two minutes.
    void tryNow(RaftPeerId id) throws IOException {
        channels(ratis.get().getProxy(id)).forEach(ManagedChannel::resetConnectBackoff);
    }

    private static List<ManagedChannel> channels(Closeable client) {
        return CHANNELS.stream().map(field -> field.get(client)).toList();
    }

    /// Closes the connections to a peer, including all calls in flight, so that Ratis reconnects.
    /// Returns immediately.
    void connectAnew(RaftPeerId id) {
        Thread.ofVirtual().name("raft-reconnect").start(() -> replace(id));
    }

    private synchronized void replace(RaftPeerId id) {
        PeerProxyMap<? extends Closeable> proxies = ratis.get();
        try (Closeable former = proxies.getProxy(id)) {
            // A thread that looks up the peer meanwhile waits for this lock.
            synchronized (RatisInternals.PEERS_LOCK.get(proxies)) {
                var _ = RatisInternals.PEERS.get(proxies).remove(id);
                proxies.addRaftPeers(List.of(Objects.requireNonNull(newest.get(id))));
            }
            // Ratis would wait 3 s for each connection to end by itself, which a dead one never
            // does.
            channels(former).forEach(ManagedChannel::shutdownNow);
        } catch (IOException e) {
            LOG.debug("connections are being closed", e);
        }
    }
}
