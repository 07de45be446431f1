package io.lattice.statemachine.backup;

import io.lattice.proto.history.HistoryRecord;
import io.lattice.proto.history.KeyChange;
import io.lattice.proto.history.LeaseTtl;
import io.lattice.proto.history.Users;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.mvcc.PortableChanges;
import io.lattice.statemachine.transfer.HistoryExport;
import io.lattice.statemachine.transfer.HistorySink;
import io.lattice.statemachine.transfer.UserRecords;
import java.io.IOException;

/// Reads a snapshot in etcd's format as the records of an import, without building a store. The import validates them.
public record SnapshotExport(SnapshotFile file) {

    /// Passes the leases, the changes, the users and the boundary, in this order.
    public void all(HistorySink sink) throws IOException {
        file.database()
                .read(
                        EtcdSchema.LEASE,
                        (_, value) -> {
                            EtcdSchema.Lease lease = EtcdSchema.lease(value);
                            sink.accept(
                                    HistoryRecord.newBuilder()
                                            .setLease(
                                                    LeaseTtl.newBuilder()
                                                            .setId(lease.id())
                                                            .setTtl(lease.ttlSeconds()))
                                            .build());
                        });
        long revision = changes(sink);
        sink.accept(HistoryRecord.newBuilder().setUsers(users()).build());
        sink.accept(HistoryExport.boundary(revision, compactRevision()));
    }

    /// Passes only the changes, and returns the snapshot's revision.
    public long changes(HistorySink sink) throws IOException {
        long[] revision = {Math.max(Revision.EMPTY, compactRevision())};
        file.database()
                .read(
                        EtcdSchema.KEY,
                        (key, value) -> {
                            Revision at = EtcdSchema.revision(key);
                            revision[0] = Math.max(revision[0], at.main());
                            // An empty record only marks that the revision existed.
                            if (value.length > 0) {
                                KeyChange change =
                                        PortableChanges.of(
                                                at,
                                                EtcdSchema.record(key, value),
                                                EtcdSchema.isDeletion(key));
                                sink.accept(HistoryRecord.newBuilder().setChange(change).build());
                            }
                        });
        return revision[0];
    }

    /// Returns whether a restore with `--bump-revision` has left its empty record after a revision.
    boolean wasBumpedAfter(long revision) throws IOException {
        boolean[] found = {false};
        file.database()
                .read(
                        EtcdSchema.KEY,
                        (key, value) ->
                                found[0] |=
                                        value.length == 0
                                                && EtcdSchema.revision(key).main() > revision);
        return found[0];
    }

    /// Returns whether etcd had removed all compacted records.
    public boolean isSettled() throws IOException {
        return file.meta().finished() == compactRevision();
    }

    /// Returns the revision up to which changes may be missing.
    public long compactRevision() throws IOException {
        return file.meta().compactRevision();
    }

    /// Returns the users with their password hashes, and the roles.
    public Users users() throws IOException {
        return UserRecords.record(KeyspaceRestore.users(file.database()));
    }
}
