package io.lattice.cli.recovery;

import com.google.common.collect.Lists;
import com.google.common.collect.Multimap;
import com.google.common.collect.TreeMultimap;
import io.lattice.cli.backup.restore.SavedCluster;
import io.lattice.cli.terminal.BumpOptions;
import io.lattice.server.recovery.DataCopy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The plan of the one procedure: a node gets the kept copy, and the others are emptied and join it.
///
/// @param groups the groups that begin again; the first is the one that needs it
/// @param kept its copy, or null to begin without data
/// @param firstGroup the members of `g1` afterwards, with their addresses
record Rebuild(
        List<SurveyedGroup> groups, @Nullable DataCopy kept, Map<String, String> firstGroup) {
    /// A forced recovery also takes the node's other groups that have no leader. A restore also takes those that have no
    /// better copy, or that would lose it.
    static Rebuild of(List<SurveyedGroup> all, SurveyedGroup group, @Nullable DataCopy kept) {
        List<SurveyedGroup> taken = Lists.newArrayList(group);
        for (SurveyedGroup other : all) {
            DataCopy same = kept == null || other.equals(group) ? null : other.copy(kept.name());
            boolean needsBackup =
                    !other.isServed()
                            && (Objects.equals(same, other.complete())
                                    || !other.outlasts(group.members(null).keySet()));
            if (same != null && (same.isBackup() ? needsBackup : other.leaders().isEmpty())) {
                taken.add(other);
            }
        }
        SurveyedGroup first = all.getFirst();
        DataCopy ofFirst = taken.contains(first) ? keptOf(first, kept) : first.complete();
        return new Rebuild(taken, kept, first.members(ofFirst));
    }

    private static @Nullable DataCopy keptOf(SurveyedGroup group, @Nullable DataCopy kept) {
        return kept == null ? null : group.copy(kept.name());
    }

    /// Returns the backup that is restored, or null.
    @Nullable SavedCluster point() {
        return kept == null ? null : groups.getFirst().point(kept);
    }

    /// Returns the nodes that have the groups afterwards.
    Set<String> members() {
        Set<String> members = new TreeSet<>();
        groups.forEach(group -> members.addAll(group.members(keptOf(group, kept)).keySet()));
        return members;
    }

    /// Returns all nodes that may run with data of the groups.
    Set<String> stopped() {
        Set<String> stopped = members();
        groups.forEach(group -> stopped.addAll(group.members(null).keySet()));
        return stopped;
    }

    /// Returns the nodes whose copies could not be compared with the kept ones.
    Set<String> uncompared() {
        Set<String> nodes = new TreeSet<>();
        groups.forEach(group -> nodes.addAll(group.uncompared(keptOf(group, kept))));
        return nodes;
    }

    /// Returns the groups that each node begins alone.
    Multimap<String, String> seeds() {
        Multimap<String, String> seeds = TreeMultimap.create();
        if (kept != null) {
            groups.forEach(group ->
                    seeds.put(kept.isBackup() ? group.restorer() : kept.name(), group.name()));
        }
        return seeds;
    }

    List<String> losses() {
        List<String> losses = new ArrayList<>();
        for (SurveyedGroup group : groups) {
            DataCopy copy = keptOf(group, kept);
            losses.addAll(
                    copy == null
                            ? List.of("all data of group " + group.name())
                            : new Losses(group, copy).all());
        }
        return losses.stream().distinct().toList();
    }

    /// Returns whether a CORRUPT alarm names one of the kept copies, or its log is damaged.
    boolean keepsCorrupt() {
        return groups.stream()
                .map(group -> keptOf(group, kept))
                .anyMatch(copy ->
                        copy != null && (copy.data().getCorrupt() || copy.data().getTruncated()));
    }

    boolean needsTakeOver() {
        return kept != null
                && groups.stream()
                        .anyMatch(it -> it.needsTakeOver(Objects.requireNonNull(keptOf(it, kept))));
    }

    /// Returns an amount that raises the kept revisions well above all others that are known, or 0 if nothing is lost.
    long bump() {
        long gap = 0;
        for (SurveyedGroup group : groups) {
            DataCopy copy = keptOf(group, kept);
            gap = Math.max(gap, copy == null ? 0 : group.lag(copy));
        }
        return losses().isEmpty() ? 0 : BumpOptions.above(gap);
    }
}
