package io.lattice.gateway.connections;

import io.netty.channel.Channel;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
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

    private final String port;
    private final int max;
    private final String bound;
    private final AtomicInteger open = new AtomicInteger();
    private final AtomicLong refused = new AtomicLong();
    private final AtomicLong reportedNanos = new AtomicLong(System.nanoTime() - REPORT_NANOS);

    /// Guarded by this.
    private final Map<String, Integer> byOwner = new HashMap<>();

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
