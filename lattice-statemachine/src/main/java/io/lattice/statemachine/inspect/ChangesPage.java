package io.lattice.statemachine.inspect;

import io.lattice.proto.inspect.ChangeFilter;
import io.lattice.proto.inspect.ChangedKey;
import io.lattice.proto.inspect.ChangesRequest;
import io.lattice.proto.inspect.ChangesResponse;
import io.lattice.proto.inspect.RevisionChanges;
import io.lattice.proto.inspect.ScanPosition;
import io.lattice.proto.inspect.ScanRevisions;
import io.lattice.statemachine.mvcc.Change;
import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.PassingScans;
import io.lattice.statemachine.mvcc.RecordCodec;
import io.lattice.statemachine.mvcc.TimeMarks;

/// Reads one page of `Changes`.
public final class ChangesPage implements ChangeSteps.Sink {
    public static final int KEYS_LISTED_MAX = 5;

    private final InspectedView page;
    private final TimeMarks marks;
    private final ChangeFilter filter;
    private final ChangesResponse.Builder response = ChangesResponse.newBuilder();
    private final RevisionChanges.Builder row = RevisionChanges.newBuilder();

    private ChangesPage(InspectedView page, TimeMarks marks, ChangeFilter filter) {
        this.page = page;
        this.marks = marks;
        this.filter = filter;
    }

    public static ChangesResponse read(InspectedView page, ChangesRequest request) {
        KeyRange range = page.readable(request.getPrefix());
        ScanPosition from =
                request.hasFrom()
                        ? request.getFrom()
                        : ScanPosition.newBuilder().setRevision(request.getFirstRevision()).build();
        ScanRevisions revisions =
                page.unchecked(
                        from.getSnapshot() > 0 ? from.getSnapshot() : request.getLastRevision());
        try (PassingScans scans = page.view().passing(page.keyspace());
                TimeMarks marks = new TimeMarks(page.view().stored(), page.keyspace())) {
            ChangesPage changes = new ChangesPage(page, marks, request.getFilter());
            if (request.hasFilter()) {
                changes.response.setFilter(request.getFilter());
            }
            ScanPosition next = ChangeSteps.scan(page, scans, range, revisions, from, changes);
            if (next != null) {
                changes.response.setNext(next);
            }
            return changes.response.setRevisions(revisions).build();
        }
    }

    @Override
    public void accept(Change change) {
        ChangedKey.Kind kind = kindOf(change);
        if ((filter.hasKind() && filter.getKind() != kind)
                || filter.getExcludedPrefixesList().stream()
                        .anyMatch(change.userKey()::startsWith)) {
            return;
        }
        row.setRevision(change.revision());
        switch (kind) {
            case CREATED -> row.setCreated(row.getCreated() + 1);
            case DELETED -> row.setDeleted(row.getDeleted() + 1);
            default -> row.setUpdated(row.getUpdated() + 1);
        }
        if (row.getKeysCount() < KEYS_LISTED_MAX) {
            row.addKeys(
                    ChangedKey.newBuilder()
                            .setKey(change.userKey())
                            .setKind(kind)
                            .setValueBytes(
                                    change.isDeletion()
                                            ? 0
                                            : RecordCodec.valueBytes(change.record())));
        }
    }

    private static ChangedKey.Kind kindOf(Change change) {
        if (change.isDeletion()) {
            return ChangedKey.Kind.DELETED;
        }
        return change.isCreation() ? ChangedKey.Kind.CREATED : ChangedKey.Kind.UPDATED;
    }

    @Override
    public void revisionEnded() {
        if (row.getRevision() != 0) {
            RevisionChanges whole = row.setSecond(page.second(marks, row.getRevision())).build();
            response.addChanges(whole);
            page.budget().addRow(whole.getSerializedSize());
            row.clear();
        }
    }
}
