package io.lattice.statemachine.storage;

/// The size of stored data as it counts against a storage quota, and as etcd's status and metrics
/// report it.
///
/// etcd stores each revision once and keeps its indexes in memory. So that data which fits etcd's
/// quota also fits here, only the families with the same content count: the history, the leases and
/// the metadata. The other families repeat keys and values of the history. With them, the tables
/// normally take two to three times as much space. If they take more, for example because only the
/// history compresses well, a third of their size counts instead. A quota thus bounds the tables at
/// three times its value.
///
/// @param bytes the size including garbage that RocksDB has not removed yet
/// @param inUseBytes an estimate of the size without that garbage
public record QuotaSize(long bytes, long inUseBytes) {
    /// The most bytes that tables take for each byte that counts.
    private static final int DISK_FACTOR = 3;

    /// The size of an empty etcd, and the minimum that is reported. Clients divide by the size.
    private static final long EMPTY_BYTES = 20 << 10;

    /// Returns the size to report for all keyspaces together.
    public static QuotaSize of(RocksStore store) {
        // Ids are unsigned, and the highest one is never assigned.
        byte[] end = KeyCodec.keyspaceStart(-1);
        return reported(
                store, counted(store, KeyCodec.keyspaceStart(0), end, store.unflushed().of(null)));
    }

    /// Returns the size to report for one keyspace.
    public static QuotaSize of(RocksStore store, int keyspace) {
        return reported(store, counted(store, keyspace, true));
    }

    /// Assumes the same proportion of garbage as in the whole store.
    private static QuotaSize reported(RocksStore store, long counted) {
        long bytes = Math.max(EMPTY_BYTES, counted);
        long all = store.sizeBytes();
        double live = all == 0 ? 1 : Math.min(1, (double) store.liveBytes() / all);
        return new QuotaSize(bytes, Math.max(1, Math.round(bytes * live)));
    }

    /// Returns the bytes that count against a keyspace's quota.
    ///
    /// @param memory whether to include data that is still in memtables, where it is not compressed
    ///     and its size is only roughly known
    public static long counted(RocksStore store, int keyspace, boolean memory) {
        long[] unflushed =
                memory ? store.unflushed().of(keyspace) : new long[Family.values().length];
        return counted(
                store, KeyCodec.keyspaceStart(keyspace), KeyCodec.keyspaceEnd(keyspace), unflushed);
    }

    private static long counted(RocksStore store, byte[] lower, byte[] upper, long[] unflushed) {
        long original = 0;
        long all = 0;
        for (Family family : Family.values()) {
            long bytes = store.tableBytes(family, lower, upper) + unflushed[family.slot()];
            all += bytes;
            original +=
                    switch (family) {
                        case EVENTS, LEASES, META -> bytes;
                        case CURRENT, VERSIONS, LEASE_KEYS -> 0;
                    };
        }
        return Math.max(original, all / DISK_FACTOR);
    }
}
