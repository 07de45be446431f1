package io.lattice.cli.inspect;

import io.lattice.proto.console.ChangesQuery;
import io.lattice.proto.console.ChangesView;
import io.lattice.proto.inspect.ChangesRequest;
import io.lattice.proto.inspect.ChangesResponse;
import io.lattice.proto.inspect.RevisionChanges;
import io.lattice.proto.inspect.ScanRevisions;
import io.lattice.statemachine.inspect.ChangesPage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Lists the newest revisions that have changed keys with a prefix. `Changes` reads forwards, so
/// this reads growing windows of revisions, from the newest window to the oldest.
public final class RecentChanges {
    private static final long WINDOW_REVISIONS_MIN = 64;
    private static final long WINDOW_REVISIONS_MAX = 16_384;

    /// After this time the view is returned with what was found so far.
    private static final long SEARCH_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);

    private RecentChanges() {}

    /// Returns up to `limit` revisions, newest first.
    public static ChangesView of(KeyReads reads, ChangesQuery query, int limit)
            throws IOException, InterruptedException {
        long began = System.nanoTime();
        ChangesRequest.Builder request =
                ChangesRequest.newBuilder()
                        .setPrefix(query.getPrefix())
                        .setFilter(query.getFilter());
        ChangesRequest nothing =
                request.setFirstRevision(Long.MAX_VALUE)
                        .setLastRevision(query.getLastRevision())
                        .build();
        ScanRevisions revisions = reads.changes(nothing).getRevisions();
        ChangesView.Builder view = ChangesView.newBuilder().setRevisions(revisions);
        long floor = Math.max(query.getFirstRevision(), revisions.getOldest() + 1);
        long last = revisions.getRead();
        for (long window = WINDOW_REVISIONS_MIN;
                last >= floor
                        && view.getChangesCount() < limit
                        && (window == WINDOW_REVISIONS_MIN
                                || System.nanoTime() - began < SEARCH_NANOS_MAX);
                window = Math.min(4 * window, WINDOW_REVISIONS_MAX)) {
            long first = Math.max(floor, last - window + 1);
            List<RevisionChanges> found =
                    window(reads, request.setFirstRevision(first).setLastRevision(last).build())
                            .reversed();
            int taken = Math.min(found.size(), limit - view.getChangesCount());
            view.addAllChanges(found.subList(0, taken));
            last = taken < found.size() ? found.get(taken).getRevision() : first - 1;
        }
        return view.setOlder(last >= floor ? last : 0).build();
    }

    private static List<RevisionChanges> window(KeyReads reads, ChangesRequest first)
            throws IOException, InterruptedException {
        List<RevisionChanges> rows = new ArrayList<>();
        ChangesRequest request = first;
        while (true) {
            ChangesResponse page = reads.changes(request);
            for (RevisionChanges row : page.getChangesList()) {
                boolean continued =
                        !rows.isEmpty() && rows.getLast().getRevision() == row.getRevision();
                rows.add(continued ? joined(rows.removeLast(), row) : row);
            }
            if (!page.hasNext()) {
                return rows;
            }
            request = request.toBuilder().setFrom(page.getNext()).build();
        }
    }

    private static RevisionChanges joined(RevisionChanges start, RevisionChanges rest) {
        return start.toBuilder()
                .setCreated(start.getCreated() + rest.getCreated())
                .setUpdated(start.getUpdated() + rest.getUpdated())
                .setDeleted(start.getDeleted() + rest.getDeleted())
                .addAllKeys(
                        rest.getKeysList().stream()
                                .limit((long) ChangesPage.KEYS_LISTED_MAX - start.getKeysCount())
                                .toList())
                .build();
    }
}
