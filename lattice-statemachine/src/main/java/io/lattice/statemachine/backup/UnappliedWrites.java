package io.lattice.statemachine.backup;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Detects writes that are in etcd's write-ahead log but missing from its database
/// `member/snap/db`, and that a restore from this database would therefore lose. If there are any,
/// the restore is refused. The check is possible only while the database lies in etcd's data
/// directory, next to the log. A copy elsewhere is not checked.
///
/// etcd acknowledges a write once it is in the log, but commits its database only about every 100
/// ms. Entries beyond the log's commit index count as writes too, because etcd does not fsync that
/// index.
public final class UnappliedWrites {
    private static final String WAY_OUT =
            """
            Nothing was changed. Start etcd on its directory again, take a snapshot with etcdctl snapshot save, and restore that.
            If etcd cannot run any more and you accept losing these writes, restore a copy of the database that lies in another directory.\
            """;

    private UnappliedWrites() {}

    /// Checks that a database has all writes of the log in the same data directory.
    ///
    /// @return false if there is no such log, so that nothing could be checked
    /// @throws IOException if the database lacks writes, the log is damaged, or etcd is running
    public static boolean requireNone(SnapshotFile database) throws IOException {
        Path path = database.path();
        // Either the database or a directory above it may be a symbolic link.
        for (Path place : List.of(path.toAbsolutePath().normalize(), path.toRealPath())) {
            Path directory = place.resolveSibling("../wal").normalize();
            Optional<EtcdWal> log =
                    place.endsWith("snap/db") ? EtcdWal.in(directory) : Optional.empty();
            if (log.isPresent()) {
                requireNone(database, log.get(), directory);
                return true;
            }
        }
        return false;
    }

    private static void requireNone(SnapshotFile database, EtcdWal log, Path directory)
            throws IOException {
        if (log.isInUse()) {
            throw new IOException(
                    "%s belongs to an etcd that is running. Restore a snapshot from etcdctl snapshot save, or stop that etcd with SIGTERM first."
                            .formatted(database.path()));
        }
        Tail tail = new Tail(database.meta().consistentIndex());
        try {
            log.read(tail.applied + 1, tail);
        } catch (IOException e) {
            throw new IOException(
                    "%s may lack writes that etcd acknowledged, and its log cannot be read: %s.\n%s"
                            .formatted(database.path(), e.getMessage(), WAY_OUT),
                    e);
        }
        if (tail.hasWrites()) {
            throw new IOException(
                    """
                    %s lacks writes that etcd may have acknowledged: the write-ahead log has entries up to index %d (in %s), \
                    but the database ends at index %d. This happens when etcd is killed, crashes, or stops while its cluster takes writes.
                    %s\
                    """
                            .formatted(
                                    database.path(),
                                    Math.max(tail.last, tail.snapshot),
                                    directory,
                                    tail.applied,
                                    WAY_OUT));
        }
    }

    /// The part of a log beyond what the database has applied.
    private static final class Tail implements EtcdWal.Visitor {
        private static final long NONE = Long.MAX_VALUE;

        private final long applied;
        private long firstWrite = NONE;
        private long last;
        private long snapshot;

        Tail(long applied) {
            this.applied = applied;
        }

        @Override
        public void entry(EtcdWal.Entry entry) throws IOException {
            last = entry.index();
            if (last <= firstWrite) {
                firstWrite = last > applied && EtcdRequests.isWrite(entry) ? last : NONE;
            }
        }

        @Override
        public void snapshot(long index) {
            snapshot = Math.max(snapshot, index);
        }

        boolean hasWrites() {
            return firstWrite != NONE || snapshot > applied;
        }
    }
}
