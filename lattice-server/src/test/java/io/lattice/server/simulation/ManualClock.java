package io.lattice.server.simulation;

import io.grpc.Deadline;
import io.lattice.server.time.NodeClock;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicLong;

/// A clock that moves when a test says so. Thread-safe.
public final class ManualClock implements NodeClock {
    private static final Instant BEGIN = Instant.parse("2026-01-01T00:00:00Z");

    private final AtomicLong nanos = new AtomicLong();
    private final Deadline.Ticker ticker =
            new Deadline.Ticker() {
                /// No two readings of a real clock are equal, and code orders events by them.
                @Override
                public long nanoTime() {
                    return nanos.incrementAndGet();
                }
            };

    public void advance(Duration time) {
        nanos.addAndGet(time.toNanos());
    }

    @Override
    public Instant instant() {
        return BEGIN.plusNanos(nanos.get());
    }

    @Override
    public Deadline.Ticker ticker() {
        return ticker;
    }
}
