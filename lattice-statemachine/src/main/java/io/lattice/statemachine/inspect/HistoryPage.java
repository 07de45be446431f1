package io.lattice.statemachine.inspect;

import io.lattice.proto.inspect.HistoryRequest;
import io.lattice.proto.inspect.HistoryResponse;
import io.lattice.proto.inspect.KeyVersion;
import io.lattice.proto.inspect.ScanPosition;
import io.lattice.proto.inspect.ScanRevisions;
import io.lattice.statemachine.mvcc.KeyReader;
import io.lattice.statemachine.mvcc.PassingScans;
import io.lattice.statemachine.mvcc.RecordCodec;
import io.lattice.statemachine.mvcc.TimeMarks;
import io.lattice.statemachine.storage.KeyCodec;
import org.jspecify.annotations.Nullable;

/// Reads one page of `History`. It steps from each version to the revision before it, so it shows what
/// Range requests at those revisions would show.
public final class HistoryPage {
    private HistoryPage() {}

    public static HistoryResponse read(InspectedView page, HistoryRequest request) {
        page.requireReadable(request.getKey());
        ScanPosition from = request.getFrom();
        ScanRevisions revisions = page.revisions(request.getRevision(), from);
        HistoryResponse.Builder response = HistoryResponse.newBuilder().setRevisions(revisions);
        byte[] key = KeyCodec.current(page.keyspace(), request.getKey());
        KeyReader keys = page.keys();
        long at =
                from.getRevision() > 0
                        ? Math.min(from.getRevision(), revisions.getRead())
                        : revisions.getRead();
        try (PassingScans scans = page.view().passing(page.keyspace());
                TimeMarks marks = new TimeMarks(page.view().stored(), page.keyspace())) {
            while (at >= revisions.getOldest()) {
                byte[] record = keys.get(key, at);
                long changed =
                        record == null
                                ? scans.lastDeletion(key, at)
                                : RecordCodec.modRevision(record);
                if (record == null && changed <= revisions.getOldest()) {
                    break;
                }
                if (!page.budget().admits()) {
                    response.getNextBuilder().setSnapshot(revisions.getRead()).setRevision(at);
                    break;
                }
                // A key may have been created and deleted within one revision.
                if (record != null || keys.get(key, changed - 1) != null) {
                    KeyVersion version = version(key, record, changed, page.second(marks, changed));
                    response.addVersions(version);
                    page.budget().addRow(version.getSerializedSize());
                }
                at = changed - 1;
            }
        }
        return response.build();
    }

    private static KeyVersion version(
            byte[] key, byte @Nullable [] record, long revision, long second) {
        KeyVersion.Builder version =
                KeyVersion.newBuilder().setRevision(revision).setSecond(second);
        if (record != null) {
            version.setKv(RecordCodec.toKeyValue(key, record).toBuilder().clearKey());
        }
        return version.build();
    }
}
