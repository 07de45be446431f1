package io.lattice.server.adoption;

import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.backup.SnapshotComparison;
import io.lattice.statemachine.backup.SnapshotExport;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.mvcc.ReadView;
import java.io.IOException;

/// Brings a copy to the state of a snapshot. If etcd has compacted changes that the copy lacks, the snapshot no longer
/// has their deletions. The keys that it has lost are then deleted within the gap, which the compaction hides.
record SnapshotLoad(AdoptedTenant tenant, CopyWriter writer, SnapshotExport snapshot) {

    /// Checks that the snapshot has the copy's history, and may therefore continue it.
    void requireSameHistory() throws IOException {
        long compacted = snapshot.compactRevision();
        if (compacted < tenant.state().compactRevision()) {
            throw SourceException.restored(
                    "it lacks the compaction that the copy has seen at revision "
                            + tenant.state().compactRevision());
        }
        compare(_ -> {
            if (compacted <= writer.completeRevision()) {
                throw otherHistory();
            }
        });
    }

    void run() throws IOException, InterruptedException {
        if (writer.hasMissed(snapshot.compactRevision())) {
            requireBridges(tenant);
            writer.beginGap();
            long first = writer.completeRevision() + 1;
            var _ =
                    snapshot.changes(record -> {
                        if (record.getChange().getRevision() == first) {
                            write(() -> writer.add(record));
                        }
                    });
            writer.send();
            compare(key -> write(() -> writer.delete(key)));
        }
        snapshot.all(record -> write(() -> writer.add(record)));
    }

    static void requireBridges(AdoptedTenant tenant) throws SourceException {
        if (!tenant.group().has(FeatureLevel.BRIDGED_GAPS)) {
            throw new SourceException(
                    "etcd has compacted changes that were not copied. The tenant's group is at feature level %d, but needs level %d to continue from a snapshot. Finish upgrading its members, and remove upgrade.held_level if it is set."
                            .formatted(tenant.group().featureLevel(), FeatureLevel.BRIDGED_GAPS));
        }
    }

    private void compare(SnapshotComparison.KeySink ended) throws IOException {
        StateStore store = tenant.group().store();
        try (ReadView view = store.view()) {
            if (!SnapshotComparison.matches(
                    snapshot, view, tenant.keyspace(), tenant.stopsReading(store), ended)) {
                throw otherHistory();
            }
        }
    }

    private SourceException otherHistory() {
        return SourceException.restored(
                "up to revision " + writer.revision() + ", its history differs from the copy");
    }

    private static void write(SessionPolls.Step write) throws IOException {
        try {
            write.run();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("the copy was interrupted", e);
        }
    }
}
