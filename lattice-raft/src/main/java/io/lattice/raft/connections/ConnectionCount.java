package io.lattice.raft.connections;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.netty.channel.Channel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Counts and limits the open connections of one port, in total and for each owner (the tenants that
/// a connection is attributed to). A port that tells its clients apart still admits those that have few
/// connections when a limit is reached ([FairReserve]). Rejected connections are logged at a limited
/// rate. Thread-safe.
public final class ConnectionCount {
    private static final Logger LOG = LoggerFactory.getLogger(ConnectionCount.class);
    private static final long REPORT_NANOS = Duration.ofSeconds(10).toNanos();

    /// An owner may hold this many connections for each one that stays free.
    private static final int HELD_PER_FREE = 3;

    /// A TLS handshake that has taken this long is closed if its connection slot is needed.
    private static final long HANDSHAKE_NANOS = Duration.ofSeconds(2).toNanos();

    private final String port;
    private final int max;
    private final String bound;
    private final Function<Channel, ?> clients;
    private final AtomicLong refused = new AtomicLong();
    private final AtomicLong reportedNanos = new AtomicLong(System.nanoTime() - REPORT_NANOS);

    /// Guarded by this.
    private final Map<String, Integer> byOwner = new HashMap<>();

    /// The client of each open connection, and the number of each client's connections. Guarded by this.
    private final Map<Channel, Object> clientOf = new HashMap<>();

    private final Multiset<Object> byClient = HashMultiset.create();

    /// When each unfinished TLS handshake began, oldest first. Guarded by this.
    private final SequencedMap<Channel, Long> handshakes = new LinkedHashMap<>();

    /// Creates the counter of a port that counts all connections as those of one client.
    public ConnectionCount(String port, int max, String bound) {
        this(port, max, bound, _ -> port);
    }

    /// Creates the counter of one port.
    ///
    /// @param port the port's name in log messages
    /// @param max the maximum number of open connections
    /// @param bound what determines that maximum, for log messages
    /// @param clients returns the client of a connection that has just been accepted
    public ConnectionCount(String port, int max, String bound, Function<Channel, ?> clients) {
        this.clients = clients;
        this.port = port;
        this.max = max;
        this.bound = bound;
    }

    /// Admits a connection and counts it until it is closed.
    ///
    /// @return false if the limit is reached; the connection is then not counted
    public boolean enter(Channel channel) {
        for (Channel stalled : takeStalledHandshakes()) {
            var _ = stalled.close();
        }
        Object client = clients.apply(channel);
        boolean allowed;
        synchronized (this) {
            attribute(channel, client);
            allowed = fits(channel, max, clientOf.size());
            if (!allowed) {
                leave(channel);
            }
        }
        if (allowed) {
            channel.closeFuture().addListener(closed -> leave(channel));
        } else {
            refusedAsFull(channel);
        }
        return allowed;
    }

    /// Counts an admitted connection for the client that its TLS handshake has shown.
    ///
    /// @return false if the limit is reached, and that client has too many connections
    public boolean identify(Channel channel, Object client) {
        boolean allowed;
        synchronized (this) {
            if (!clientOf.containsKey(channel)) {
                return false;
            }
            attribute(channel, client);
            allowed = fits(channel, max, clientOf.size());
        }
        if (!allowed) {
            refusedAsFull(channel);
        }
        return allowed;
    }

    private synchronized void attribute(Channel channel, Object client) {
        leave(channel);
        clientOf.put(channel, client);
        byClient.add(client);
    }

    private synchronized void leave(Channel channel) {
        byClient.remove(clientOf.remove(channel));
    }

    /// Returns whether a connection may stay if it takes the count for a limit to `total`.
    private synchronized boolean fits(Channel channel, long limit, long total) {
        return total <= limit
                || FairReserve.admits(limit, total - limit, byClient.count(clientOf.get(channel)));
    }

    private void refusedAsFull(Channel channel) {
        refused(
                channel,
                () ->
                        "%d connections are open, which is the most that %s allows"
                                .formatted(max, bound));
    }

    /// Records that a connection has begun its TLS handshake. Such connections have no owner yet,
    /// and together they get the same share of the limit as one owner.
    public void handshakeBegan(Channel channel) {
        synchronized (this) {
            handshakes.put(channel, System.nanoTime());
        }
        channel.closeFuture().addListener(closed -> handshakeEnded(channel));
    }

    /// Notes that a connection has completed its TLS handshake.
    public synchronized void handshakeEnded(Channel channel) {
        handshakes.remove(channel);
    }

    /// Removes and returns the slow handshakes that are beyond their share.
    private synchronized List<Channel> takeStalledHandshakes() {
        List<Channel> stalled = new ArrayList<>();
        long now = System.nanoTime();
        while (!handshakes.isEmpty()
                && handshakes.size() > (long) HELD_PER_FREE * (max - open() + stalled.size())
                && now - handshakes.firstEntry().getValue() > HANDSHAKE_NANOS) {
            stalled.add(handshakes.pollFirstEntry().getKey());
        }
        return stalled;
    }

    /// Counts an admitted connection against its owner until it is closed. An owner may hold three
    /// quarters of the slots that the other owners leave free, so some always remain for the next
    /// owner.
    ///
    /// @return false if the owner has too many connections
    public boolean assign(Channel channel, String owner) {
        int held;
        boolean allowed;
        synchronized (this) {
            held = byOwner.getOrDefault(owner, 0);
            long left = Math.max(0, max - (open() - 1 - held));
            allowed =
                    held == 0
                            || fits(channel, left * HELD_PER_FREE / (HELD_PER_FREE + 1), held + 1);
            if (allowed) {
                byOwner.put(owner, held + 1);
            }
        }
        if (allowed) {
            channel.closeFuture().addListener(closed -> release(owner));
        } else {
            refused(
                    channel,
                    () ->
                            "%d connections are open for %s, which is its full share of the %d that %s allows"
                                    .formatted(held, owner, max, bound));
        }
        return allowed;
    }

    private synchronized void release(String owner) {
        byOwner.computeIfPresent(owner, (_, held) -> held == 1 ? null : held - 1);
    }

    private void refused(Channel channel, Supplier<String> reason) {
        refused.incrementAndGet();
        long now = System.nanoTime();
        long before = reportedNanos.get();
        if (now - before >= REPORT_NANOS && reportedNanos.compareAndSet(before, now)) {
            LOG.warn(
                    "{}: {}. Refused {} new connections, the last from {}. Close unused connections, or raise that limit if it is a setting.",
                    port,
                    reason.get(),
                    refused.getAndSet(0),
                    channel.remoteAddress());
        }
    }

    /// Returns the number of open connections.
    public synchronized int open() {
        return clientOf.size();
    }
}
