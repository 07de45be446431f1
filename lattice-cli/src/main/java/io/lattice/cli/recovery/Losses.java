package io.lattice.cli.recovery;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import com.google.common.collect.Range;
import com.google.common.collect.Sets;
import io.lattice.cli.backup.restore.SavedCluster;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.server.recovery.DataCopy;
import io.lattice.server.recovery.Difference;
import io.lattice.server.time.Moments;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Names what is lost if one copy of a group is kept.
record Losses(SurveyedGroup group, DataCopy kept) {
    private static final int TENANTS_MAX = 10;

    /// Names what the backup and some nodes have, or may have, that the kept copy lacks.
    List<String> with(Set<String> emptied) {
        List<DataCopy> lost = new ArrayList<>(group.copies());
        lost.removeIf(
                copy -> copy.equals(kept) || !(copy.isBackup() || emptied.contains(copy.name())));
        lost.sort(Comparator.comparing(DataCopy::isBackup).thenComparing(DataCopy::name));
        List<String> losses = new ArrayList<>();
        for (DataCopy copy : DataCopy.essential(lost)) {
            List<String> holders =
                    lost.stream().filter(other -> other.contains(copy)).map(Losses::label).toList();
            losses.addAll(describe(Difference.of(copy, kept), have(holders)));
        }
        for (DataCopy leader : group.leaders()) {
            if (emptied.contains(leader.name())
                    && !(kept.serves() && kept.isOfSameCluster(leader))) {
                losses.add("any writes that " + leader.name() + " takes until it is stopped");
            }
        }
        Set<String> unread = Sets.filter(emptied, group::isUnread);
        if (!unread.isEmpty()) {
            losses.add(
                    "any writes that only %s, whose data could not be read%s"
                            .formatted(
                                    have(unread),
                                    kept.serves()
                                            ? " (none that the running members have acknowledged, because they have those)"
                                            : ""));
        }
        return losses;
    }

    /// Names all that is lost if the group begins again with the kept copy.
    List<String> all() {
        List<String> losses = with(group.members(null).keySet());
        if (kept.data().getCorrupt()) {
            losses.add(
                    "the correct data of some keys, because a CORRUPT alarm says that the data of %s differed from the majority's"
                            .formatted(kept.name()));
        }
        SavedCluster point = group.point(kept);
        Set<String> logs = group.nodesWith(kept::isOfSameCluster);
        if (point != null) {
            String time = Moments.format(point.coveredSecond(group.name()));
            losses.add(
                    "any writes to group %s that were not saved; all before %s were"
                            .formatted(group.name(), time));
            point.failures()
                    .keySet()
                    .forEach(
                            name -> losses.add(tenant(name) + ", whose backup cannot be restored"));
        } else if (!kept.isUsedNode()) {
            losses.add(
                    "all earlier data, because "
                            + kept.name()
                            + " is empty. A node that is not in the table may have it");
        } else if (!group.isMajority(logs) || logs.size() <= group.members(kept).size() / 2) {
            // Among the logs of a majority, one has every committed entry.
            losses.add(
                    "any last writes to group %s that had not reached %s"
                            .formatted(group.name(), kept.name()));
        }
        return losses;
    }

    private static List<String> describe(Difference lost, String holders) {
        List<String> losses = new ArrayList<>();
        if (!lost.lacking().isEmpty()) {
            String committed = lost.uncommitted() ? ", but not as committed" : "";
            losses.add(ranges(lost.lacking()) + ", which " + holders + committed);
        }
        if (!lost.uncompared().isEmpty()) {
            losses.add(
                    "whatever only %s in %s, which could not be compared"
                            .formatted(holders, ranges(lost.uncompared())));
        }
        if (!lost.users().isEmpty()) {
            String users = ofTenants(Maps.asMap(lost.users(), _ -> "the users and roles"));
            losses.add("any changes that only " + holders + " in " + users);
        }
        if (lost.entries() > 0) {
            losses.add("any writes that only " + holders + " in log entries that are not applied");
        }
        return losses;
    }

    private static String ranges(Map<String, Range<Long>> ranges) {
        return ofTenants(Maps.transformValues(ranges, Losses::range));
    }

    private static String range(Range<Long> range) {
        long first = range.lowerEndpoint();
        long last = range.upperEndpoint();
        return first == last ? "revision " + last : "revisions " + first + " to " + last;
    }

    private static String ofTenants(Map<String, String> parts) {
        List<String> named = new ArrayList<>();
        Iterables.limit(parts.keySet(), TENANTS_MAX)
                .forEach(name -> named.add(parts.get(name) + " of " + tenant(name)));
        if (parts.size() > TENANTS_MAX) {
            named.add("changes of " + (parts.size() - TENANTS_MAX) + " more tenants");
        }
        return AdviceText.list(named);
    }

    private static String tenant(String name) {
        return name.equals(StandaloneManifest.CATALOG) ? "the catalog" : "tenant " + name;
    }

    private static String have(Collection<String> holders) {
        return AdviceText.list(holders) + (holders.size() == 1 ? " has" : " have");
    }

    /// Returns a copy's name for a sentence.
    static String label(DataCopy copy) {
        return copy.isBackup() && copy.name().equals(SavedCluster.NAME)
                ? "the backup"
                : copy.name();
    }
}
