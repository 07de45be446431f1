package io.lattice.server.node;

import io.lattice.server.config.LatticeConfig;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The size limits of a client's request on this node. The configured limit holds as far as the
/// heap allows, because a node that runs out of memory exits.
final class RequestSize {
    private static final Logger LOG = LoggerFactory.getLogger(RequestSize.class);

    /// The number of bytes by which a gRPC message may exceed the request size limit, as in etcd.
    private static final int MESSAGE_OVERHEAD_BYTES = 512 << 10;

    /// The heap needed for each byte of the limit. A value is copied when it is parsed, logged,
    /// stored and sent to watchers, and several requests are at these stages at the same time.
    private static final int HEAP_FACTOR = 24;

    /// A limit up to this size holds with any heap.
    private static final int ALWAYS_BYTES = 3 << 20;

    private RequestSize() {}

    /// Returns the maximum encoded size of a replicated request.
    static int bytesMax(LatticeConfig config) {
        long affordable = Math.max(ALWAYS_BYTES, Runtime.getRuntime().maxMemory() / HEAP_FACTOR);
        return (int) Math.min(config.limits().requestBytes(), affordable);
    }

    /// Returns the maximum size of a gRPC message.
    static int messageBytesMax(LatticeConfig config) {
        return bytesMax(config) + MESSAGE_OVERHEAD_BYTES;
    }

    /// Logs a warning if the heap is too small for the configured limit.
    static void warnIfReduced(LatticeConfig config) {
        int wanted = config.limits().requestBytes();
        if (bytesMax(config) < wanted) {
            LOG.warn(
                    "requests above {} bytes are refused: limits.request_bytes (--max-request-bytes)"
                            + " is {}, which needs a heap of {} MiB, but the heap is {} MiB."
                            + " Give the node more memory (limits.memory_bytes), or lower limits.request_bytes.",
                    bytesMax(config),
                    wanted,
                    Math.ceilDiv((long) wanted * HEAP_FACTOR, 1 << 20),
                    Runtime.getRuntime().maxMemory() >> 20);
        }
    }
}
