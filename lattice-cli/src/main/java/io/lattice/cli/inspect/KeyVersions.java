package io.lattice.cli.inspect;

import io.lattice.cli.inspect.value.ValueText;
import io.lattice.proto.console.VersionView;
import io.lattice.proto.console.VersionViewOrBuilder;
import io.lattice.proto.console.VersionsQuery;
import io.lattice.proto.console.VersionsView;
import io.lattice.proto.inspect.HistoryRequest;
import io.lattice.proto.inspect.HistoryResponse;
import io.lattice.proto.inspect.KeyVersion;
import io.lattice.statemachine.inspect.PageBudget;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Lists the versions of a key, each with its value as text and its difference from the version before.
public final class KeyVersions {
    /// A view ends early once its values have this size.
    private static final long VALUE_BYTES_MAX = 4 << 20;

    private KeyVersions() {}

    /// Returns up to `limit` versions, newest first.
    public static VersionsView of(KeyReads reads, VersionsQuery query, int limit)
            throws IOException, InterruptedException {
        VersionsView.Builder view = VersionsView.newBuilder().setKey(query.getKey());
        HistoryRequest.Builder request =
                HistoryRequest.newBuilder().setKey(query.getKey()).setRevision(query.getRevision());
        if (query.getKnownRevision() != 0) {
            HistoryResponse newest = reads.history(request.setLimit(1).build());
            if (newest.getVersionsCount() > 0
                    && newest.getVersions(0).getRevision() == query.getKnownRevision()) {
                return view.setRevisions(newest.getRevisions()).setUnchanged(true).build();
            }
        }
        List<KeyVersion> versions = new ArrayList<>();
        long bytes = 0;
        boolean more = true;
        // One further version is read for the last diff.
        while (more
                && versions.size() <= limit
                && (bytes < VALUE_BYTES_MAX || versions.size() < 2)) {
            request.setLimit(Math.min(PageBudget.ROWS_MAX, limit + 1 - versions.size()));
            HistoryResponse page = reads.history(request.build());
            versions.addAll(page.getVersionsList());
            bytes += page.getSerializedSize();
            more = page.hasNext();
            request.setFrom(page.getNext());
            // Merging keeps the mark of a page that was possibly stale.
            view.mergeRevisions(page.getRevisions());
        }
        List<VersionView.Builder> shown =
                versions.stream().map(version -> ValueText.of(query, version)).toList();
        int listed = more ? shown.size() - 1 : Math.min(limit, shown.size());
        for (int i = 0; i < listed; i++) {
            VersionView.Builder version = shown.get(i);
            if (i + 1 < shown.size() && isComparable(version) && isComparable(shown.get(i + 1))) {
                version.addAllDiff(
                        ValueText.diff(
                                versions.get(i + 1).getKv().getValue(),
                                versions.get(i).getKv().getValue(),
                                query.getManagedFields()));
            }
            view.addVersions(version);
        }
        return view.setOlder(
                        listed < versions.size()
                                ? Math.max(
                                        versions.get(listed).getRevision(),
                                        view.getRevisions().getOldest())
                                : 0)
                .build();
    }

    private static boolean isComparable(VersionViewOrBuilder version) {
        return version.getVersion().hasKv() && version.getFormat() != VersionView.Format.HIDDEN;
    }
}
