package io.lattice.gateway.wire;

import io.github.bucket4j.Bucket;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Warns of clients that have too many open streams, which usually means that they leak watches. It logs
/// at most one line in 10 s. Thread-safe.
public final class StreamWarnings {
    private static final Logger LOG = LoggerFactory.getLogger(StreamWarnings.class);

    private final Bucket lines =
            Bucket.builder()
                    .addLimit(limit -> limit.capacity(1).refillGreedy(1, Duration.ofSeconds(10)))
                    .build();

    /// Reports a connection on which the client's library now holds back all calls.
    public void connectionIsFull(String client, int calls) {
        if (lines.tryConsume(1)) {
            LOG.warn(
                    "the connection of client {} has {} open calls and streams, so its further calls wait without an error. Check the client for leaked watches, or raise listeners.grpc.connection_calls_max (--max-concurrent-streams)",
                    client,
                    calls);
        }
    }

    /// Reports a stream that the node has refused.
    public void streamIsRefused(String client, long streams) {
        if (lines.tryConsume(1)) {
            LOG.warn(
                    "refused a stream of client {}, because its tenant has {} open streams. Check the tenant's clients for leaked watches, or raise streams_max",
                    client,
                    streams);
        }
    }
}
