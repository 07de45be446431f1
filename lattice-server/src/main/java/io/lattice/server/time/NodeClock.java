package io.lattice.server.time;

import io.grpc.Deadline;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;

/// The two clocks of a node, for code whose decisions a test drives through time. Thread-safe.
public interface NodeClock extends InstantSource {
    /// The machine's clocks.
    NodeClock SYSTEM =
            new NodeClock() {
                @Override
                public Instant instant() {
                    return Instant.now();
                }

                @Override
                public Deadline.Ticker ticker() {
                    return Deadline.getSystemTicker();
                }
            };

    /// Returns the clock that measures durations. gRPC compares only deadlines of the same one.
    Deadline.Ticker ticker();

    default long nanoTime() {
        return ticker().nanoTime();
    }

    default long epochSecond() {
        return instant().getEpochSecond();
    }

    /// Returns the deadline of something that begins now.
    default Deadline deadline(Duration timeout) {
        return Deadline.after(timeout.toNanos(), TimeUnit.NANOSECONDS, ticker());
    }
}
