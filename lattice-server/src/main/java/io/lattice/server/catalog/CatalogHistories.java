package io.lattice.server.catalog;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.lattice.proto.peer.CatalogCopy;
import io.lattice.proto.peer.CatalogHistory;
import io.lattice.raft.ClusterLife;
import io.lattice.statemachine.keyspace.Revision;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/// Compares catalogs by their histories, which count the changes of each life. Revisions do not
/// suffice, because a restored or forced first group uses them again.
///
/// For example, a node's copy has `{a: 7}`. A first group with `{a: 7, b: 1}` was restored with all
/// of those changes. One with `{a: 6, b: 2}` has lost one, although its revision is higher.
final class CatalogHistories {
    /// Counts the edits of restores, whose clusters have no life yet.
    static final String RESTORE = "restore";

    /// Precedes a point of the backup in the count of the edit that has stored its access.
    static final String SAVED_ACCESS = "access-";

    private CatalogHistories() {}

    /// Returns the history of a catalog that only version 0.3.0 has changed.
    static CatalogHistory unnamed(long changes) {
        return changes == 0
                ? CatalogHistory.getDefaultInstance()
                : CatalogHistory.newBuilder().putChanges("", changes).build();
    }

    static CatalogHistory of(CatalogCopy copy) {
        return copy.hasHistory() ? copy.getHistory() : unnamed(copy.getRevision() - Revision.EMPTY);
    }

    /// Returns the number of all changes in a copy.
    static long count(CatalogCopy copy) {
        return of(copy).getChangesMap().values().stream().mapToLong(Long::longValue).sum();
    }

    /// Returns a history with one more change by a life.
    static CatalogHistory changedBy(String life, CatalogHistory history) {
        return history.toBuilder()
                .putChanges(life, history.getChangesOrDefault(life, 0) + 1)
                .build();
    }

    /// Returns the history that contains two others.
    static CatalogHistory union(CatalogHistory one, CatalogHistory other) {
        Map<String, Long> changes = new TreeMap<>(one.getChangesMap());
        other.getChangesMap().forEach((life, count) -> changes.merge(life, count, Math::max));
        return CatalogHistory.newBuilder().putAllChanges(changes).build();
    }

    /// Returns whether one catalog is a later state of another, apart from a restore's or a backup's edits. That is
    /// false if both have changes that the other lacks, or if a restore has merged the other's groups.
    static boolean supersedes(CatalogCopy later, CatalogCopy earlier) {
        Map<String, Long> all = of(earlier).getChangesMap();
        Map<String, Long> made =
                Maps.filterEntries(
                        all, entry -> entry.getValue() > 0 && isOfAdministrators(entry.getKey()));
        if (made.isEmpty()) {
            return earlier.getDocumentsCount() == 0
                    || (!all.isEmpty() && !all.containsKey(RESTORE));
        }
        return union(of(later), CatalogHistory.newBuilder().putAllChanges(made).build())
                .equals(of(later));
    }

    /// Returns whether a catalog may replace a copy without losing any of its changes.
    static boolean continues(CatalogCopy next, CatalogCopy held) {
        if (held.getDocumentsCount() == 0
                || next.getDocumentsList().equals(held.getDocumentsList())) {
            return true;
        }
        // A change by version 0.3.0 drops the history, so the revision decides within one life.
        if (ClusterLife.isSame(next.getLife(), held.getLife())
                && next.getRevision() > held.getRevision()) {
            return true;
        }
        return count(next) > count(held) && contains(next, held);
    }

    /// Returns whether one catalog has all changes of another.
    static boolean contains(CatalogCopy one, CatalogCopy other) {
        return of(other).getChangesMap().entrySet().stream()
                .allMatch(entry ->
                        entry.getValue() <= of(one).getChangesOrDefault(entry.getKey(), 0));
    }

    /// Returns whether two catalogs name a common life.
    static boolean areRelated(CatalogCopy one, CatalogCopy other) {
        return !Collections.disjoint(lives(one), lives(other));
    }

    /// Returns a history that also names the lives of a catalog, without any of their changes.
    static CatalogHistory relatedTo(CatalogCopy other, CatalogHistory history) {
        return union(
                history,
                CatalogHistory.newBuilder()
                        .putAllChanges(Maps.asMap(lives(other), _ -> 0L))
                        .build());
    }

    private static Set<String> lives(CatalogCopy copy) {
        return Sets.filter(
                of(copy).getChangesMap().keySet(),
                key -> !key.isEmpty() && isOfAdministrators(key));
    }

    private static boolean isOfAdministrators(String key) {
        return !key.equals(RESTORE) && !key.startsWith(SAVED_ACCESS);
    }
}
