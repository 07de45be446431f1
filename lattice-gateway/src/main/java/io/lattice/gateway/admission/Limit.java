package io.lattice.gateway.admission;

import java.util.function.LongUnaryOperator;

/// A resource that a node holds on behalf of clients, such as watchers or leases, and that is
/// limited both per node and per tenant. `docs/limits.md` describes each one.
///
/// A limit has the same key in the configuration sections `limits` (the node), `tenants` (each
/// tenant) and `tenants.tenant.NAME` (one tenant).
public enum Limit {
    /// Unary calls in flight.
    CALLS("calls_max", "calls in flight", heap -> working(heap) / 4_096),
    /// Open streams of any method.
    STREAMS("streams_max", "streams", heap -> working(heap) / 16_384),
    /// Watchers. One takes about 400 bytes.
    WATCHERS("watchers_max", "watchers", heap -> working(heap) / 896),
    /// Leases. One takes about 120 bytes.
    LEASES("leases_max", "leases", heap -> spare(heap) / 896),
    /// Keepalives that have no response yet.
    KEEPALIVES("keepalives_max", "keepalives in flight", heap -> working(heap) / 1_024),
    /// Calls that wait for a lock or an election, or observe one.
    WAITERS("waiters_max", "waiting calls", heap -> working(heap) / 16_384),
    /// Snapshots that clients are saving. Each has a thread.
    SNAPSHOTS("snapshots_max", "snapshots in progress", _ -> 4),
    /// The memory of users, roles and permissions.
    AUTH_BYTES("auth_bytes_max", "bytes of users and roles", heap -> spare(heap) / 16),
    /// Simple tokens.
    TOKENS("tokens_max", "tokens", heap -> spare(heap) / 4_096),
    /// Passwords that wait to be hashed or checked.
    PASSWORD_HASHES("password_hashes_max", "passwords to hash", _ -> 1_000),
    /// The memory of responses that clients have not read yet.
    RESPONSE_BYTES(
            "response_bytes_max", "bytes of unread responses", heap -> Math.max(8 << 20, heap / 8));

    /// The heap that a busy node needs for itself: caches, the Raft log, requests and responses.
    private static final long NODE_BYTES = 96L << 20;

    /// Below this heap, the limits are so low that all of them can be reached together.
    private static final long SMALL_HEAP_BYTES = 160L << 20;

    /// The heap of an idle connection is 7 KiB with HTTP/2, 10 KiB with TLS, and 15 KiB with HTTP/1.1.
    private static final long CONNECTION_BYTES = 12 << 10;

    private static final int CONNECTIONS_MAX = 10_000;

    private final String key;
    private final String unit;

    @SuppressWarnings("ImmutableEnumChecker") // the functions have no state
    private final LongUnaryOperator byHeap;

    Limit(String key, String unit, LongUnaryOperator byHeap) {
        this.key = key;
        this.unit = unit;
        this.byHeap = byHeap;
    }

    private static long spare(long heapBytes) {
        return Math.max(heapBytes - NODE_BYTES, heapBytes / 4);
    }

    /// Returns the heap from which each limit on connected clients is derived. Together, these limits
    /// and their reserves take about five times as much.
    private static long working(long heapBytes) {
        return heapBytes < SMALL_HEAP_BYTES ? heapBytes / 16 : spare(heapBytes);
    }

    /// Returns the default limit on the connections of a node with the given maximum heap.
    public static int connectionsFor(long heapBytes) {
        return Math.clamp(working(heapBytes) / CONNECTION_BYTES, 1, CONNECTIONS_MAX);
    }

    /// Returns the last part of the limit's configuration keys.
    public String key() {
        return key;
    }

    /// Returns what is counted, in the plural, for messages.
    public String unit() {
        return unit;
    }

    /// Returns the default for a node with the given maximum heap.
    public long defaultFor(long heapBytes) {
        return byHeap.applyAsLong(heapBytes);
    }
}
