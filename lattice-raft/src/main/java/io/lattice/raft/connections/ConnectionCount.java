package io.lattice.raft.connections;

import io.netty.channel.Channel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Counts and limits the open connections of one port, in total and for each owner (the client that
/// a connection is attributed to). Rejected connections are logged at a limited rate. Thread-safe.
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
    private final AtomicInteger open = new AtomicInteger();
    private final AtomicLong refused = new AtomicLong();
    private final AtomicLong reportedNanos = new AtomicLong(System.nanoTime() - REPORT_NANOS);

    /// Guarded by this.
    private final Map<String, Integer> byOwner = new HashMap<>();

    /// When each unfinished TLS handshake began, oldest first. Guarded by this.
    private final SequencedMap<Channel, Long> handshakes = new LinkedHashMap<>();

    /// Creates the counter of one port.
    ///
    /// @param port the port's name in log messages
    /// @param max the maximum number of open connections
    /// @param bound what determines that maximum, for log messages
    public ConnectionCount(String port, int max, String bound) {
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
        if (open.incrementAndGet() > max) {
            open.decrementAndGet();
            refused(
                    channel,
                    () ->
                            "%d connections are open, which is the most that %s allows"
                                    .formatted(max, bound));
            return false;
        }
        channel.closeFuture().addListener(closed -> open.decrementAndGet());
        return true;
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
                && handshakes.size() > (long) HELD_PER_FREE * (max - open.get() + stalled.size())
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
            allowed = held == 0 || held < (long) HELD_PER_FREE * (max - open.get());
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
    public int open() {
        return open.get();
    }
}
