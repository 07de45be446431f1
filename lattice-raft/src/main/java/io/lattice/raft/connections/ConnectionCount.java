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

/// Counts the open connections of a port, up to a bound, and says in the log when it refuses some, but not each. Thread-safe.
public final class ConnectionCount {
    private static final Logger LOG = LoggerFactory.getLogger(ConnectionCount.class);
    private static final long REPORT_NANOS = Duration.ofSeconds(10).toNanos();

    /// An owner may hold this many connections for each one that stays free.
    private static final int HELD_PER_FREE = 3;

    /// A handshake that has taken this long is closed if its place is needed.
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

    /// @param port its name in the log
    /// @param max how many may be open
    /// @param bound what decides that, for the log
    public ConnectionCount(String port, int max, String bound) {
        this.port = port;
        this.max = max;
        this.bound = bound;
    }

    /// Counts a connection until it is closed.
    ///
    /// @return false if there are too many; it isn't counted
    public boolean enter(Channel channel) {
        for (Channel stalled : takeStalledHandshakes()) {
            var _ = stalled.close();
        }
        if (open.incrementAndGet() > max) {
            open.decrementAndGet();
            refused(
                    channel,
                    () -> "%d connections are open, as many as %s allows".formatted(max, bound));
            return false;
        }
        channel.closeFuture().addListener(closed -> open.decrementAndGet());
        return true;
    }

    /// Notes that a connection has begun its TLS handshake. Such connections have no owner yet, and
    /// together they get the share of one owner.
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

    /// Counts a connection that has entered against its owner, until it is closed. An owner may hold three
    /// quarters of what the others leave, so some connections always remain for the next one.
    ///
    /// @return false if the owner has too many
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
                            "%d connections are open for %s, the allowed share of the %d that %s allows"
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
                    "{}: {}: {} more were closed at once, the last from {}",
                    port,
                    reason.get(),
                    refused.getAndSet(0),
                    channel.remoteAddress());
        }
    }

    /// How many are open.
    public int open() {
        return open.get();
    }
}
