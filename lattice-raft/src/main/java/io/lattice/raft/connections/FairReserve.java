package io.lattice.raft.connections;

/// Decides which clients are still served when a limit has been reached. It is the one rule by which a node
/// shares its connections, calls and memory between clients.
///
/// Below a limit, every client is served. Above it lies a reserve of an eighth of the limit. A client gets a part of
/// the reserve only if it then holds at most half of the limit, and at most four times what is left of the
/// reserve. A client that fills the limit alone therefore stops at the limit. Several such clients stop
/// at equal amounts, and still leave room for a client that holds less than they do.
public final class FairReserve {
    private static final int PARTS_OF_LIMIT = 8;

    /// Gives a small limit a reserve too.
    private static final int SIZE_MIN = 4;

    private static final int HELD_PER_FREE = 4;

    private FairReserve() {}

    /// Returns the size of the reserve above a limit.
    public static long above(long limit) {
        return Math.max(limit / PARTS_OF_LIMIT, Math.min(limit, SIZE_MIN));
    }

    /// Returns the highest limit that fits into a total together with its reserve, but at least 1.
    public static long limitWithin(long total) {
        long limit = total * PARTS_OF_LIMIT / (PARTS_OF_LIMIT + 1);
        return Math.max(1, Math.min(limit, total - SIZE_MIN));
    }

    /// Returns whether a request that exceeds a limit is served from the reserve.
    ///
    /// @param excess the amount by which all clients together would exceed the limit
    /// @param held the amount that the request's client would hold
    public static boolean admits(long limit, long excess, long held) {
        return held <= (limit + 1) / 2 && held <= HELD_PER_FREE * (above(limit) - excess);
    }
}
