package io.lattice.cli.recovery;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import io.lattice.cli.backup.restore.Archive;
import io.lattice.cli.backup.restore.Restore;
import io.lattice.cli.backup.restore.RestoreTarget;
import io.lattice.cli.backup.restore.Selection;
import io.lattice.cli.backup.restore.TenantArchive;
import io.lattice.cli.terminal.Progress;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.proto.manifest.GroupDocument;
import io.lattice.proto.manifest.Replica;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.proto.recovery.GroupCopy;
import io.lattice.proto.recovery.GroupLayout;
import io.lattice.proto.recovery.TenantData;
import io.lattice.proto.store.BackupMark;
import io.lattice.server.backup.format.Catalog;
import io.lattice.server.backup.format.Owners;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineRoster;
import io.lattice.server.backup.objects.Task;
import io.lattice.server.catalog.RestoredCatalog;
import io.lattice.server.recovery.SavedData;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.keyspace.Revision;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/// The newest point of a backup, as one command would restore it.
///
/// @param tenants the tenants that can be restored, and the catalog, by name
/// @param failures why the others cannot, by name
/// @param groups the groups after the first, according to the catalog
record SavedCluster(
        Selection selection,
        SortedMap<String, Tenant> tenants,
        SortedMap<String, String> failures,
        Map<String, GroupLayout> groups) {

    /// The newest point of one tenant.
    ///
    /// @param highestRevision the highest revision that it has ever reached
    /// @param coveredSecond all its changes before this second are saved
    record Tenant(SavedData data, String group, long highestRevision, long coveredSecond) {
        long revision() {
            return data.last().revision();
        }
    }

    /// Returns what a backup offers. That is nothing if it is empty, and several points if clusters have written to it
    /// side by side. What older disks have added comes last.
    static List<SavedCluster> allIn(Archive archive) throws IOException {
        List<String> names = Catalog.tenants(archive.store());
        if (names.isEmpty()) {
            return List.of();
        }
        List<TenantArchive> plain = Task.map(names, archive::tenant);
        if (plain.stream().allMatch(TenantArchive::hasOneHistory)) {
            return List.of(read(archive, names, plain));
        }
        Map<Map<String, Tenant>, SavedCluster> distinct = new LinkedHashMap<>();
        for (Selection selection : selections(archive, names)) {
            Archive selected = archive.with(selection);
            List<TenantArchive> tenants = Task.map(names, selected::tenant);
            if (tenants.stream().allMatch(TenantArchive::hasOneHistory)) {
                SavedCluster point = read(selected, names, tenants);
                distinct.putIfAbsent(point.tenants, point);
            }
        }
        return distinct.isEmpty()
                ? List.of(read(archive, names, plain))
                : List.copyOf(distinct.values());
    }

    private static Set<Selection> selections(Archive archive, List<String> names)
            throws IOException {
        Owners owners = archive.owners();
        List<Selection> lives = new ArrayList<>(List.of(Selection.NONE));
        if (owners.cameBy(Owners.Way.RETURNED) || !owners.contenders().isEmpty()) {
            for (String life :
                    Iterables.concat(
                            List.of(owners.lives().getLast(), owners.owner()),
                            owners.contenders())) {
                lives.add(new Selection(life, Set.of(), false));
            }
        }
        Set<Selection> selections = new LinkedHashSet<>();
        for (Selection life : lives) {
            Set<String> forks = new TreeSet<>();
            Set<String> forked = new TreeSet<>();
            for (TenantArchive tenant : Task.map(names, archive.with(life)::tenant)) {
                forks.addAll(tenant.forks());
                forked.addAll(tenant.forked());
            }
            selections.add(new Selection(life.life(), forks, false));
            selections.add(new Selection(life.life(), forked, false));
        }
        return selections;
    }

    private static SavedCluster read(
            Archive archive, List<String> names, List<TenantArchive> listed) throws IOException {
        SavedCluster point =
                new SavedCluster(
                        archive.selection(),
                        new ConcurrentSkipListMap<>(),
                        new ConcurrentSkipListMap<>(),
                        new TreeMap<>());
        TimelineRoster.lostTenants(archive.store(), names)
                .forEach(name -> point.failures.put(name, "its folder is gone"));
        RestoredCatalog catalog = point.readCatalog(archive);
        if (catalog != null) {
            catalog.groups().forEach((name, group) -> point.groups.put(name, layout(group)));
        }
        var _ = Task.map(listed, saved -> point.add(saved, catalog));
        if (point.tenants.isEmpty() && !point.failures.isEmpty()) {
            throw new IOException(point.failures.firstEntry().getValue());
        }
        return point;
    }

    private @Nullable RestoredCatalog readCatalog(Archive archive) {
        try {
            return archive.newestCatalog();
        } catch (IOException e) {
            failures.put(StandaloneManifest.CATALOG, String.valueOf(e.getMessage()));
            return null;
        }
    }

    /// Returns whether the tenant is part of this point.
    private boolean add(TenantArchive saved, @Nullable RestoredCatalog catalog) {
        if (catalog != null
                && catalog.lacks(saved.name())
                && !saved.name().equals(StandaloneManifest.CATALOG)) {
            return false;
        }
        RestoreTarget newest = new RestoreTarget.Latest();
        try {
            if (saved.isForeign() || saved.erasureBefore(newest) != null) {
                return false;
            }
            Restore restore = saved.plan(null, newest, Progress.NONE);
            Timeline timeline = saved.named(restore.timeline().id());
            TenantDocument document = catalog == null ? null : catalog.tenant(saved.name());

            tenants.put(
                    saved.name(),
                    new Tenant(
                            new SavedData(timeline.id(), timeline.objects().last()),
                            document == null ? restore.group() : document.getGroup(),
                            saved.highestRevision(),
                            saved.coveredSecond(timeline)));
            return true;
        } catch (IOException e) {
            failures.put(saved.name(), String.valueOf(e.getMessage()));
            return false;
        }
    }

    private static GroupLayout layout(GroupDocument group) {
        GroupLayout.Builder layout = GroupLayout.newBuilder();
        for (Replica node : group.getReplicasList()) {
            layout.putAddresses(node.getNodeId(), node.getRaftAddress());
            if (node.getRole() != Replica.Role.LISTENER) {
                layout.addVoters(node.getNodeId());
            }
        }
        return layout.build();
    }

    /// Returns the tenants of a group, by name.
    SortedMap<String, Tenant> in(String group) {
        return Maps.filterValues(tenants, tenant -> tenant.group.equals(group));
    }

    /// Returns the options that choose this point, each after a space.
    String options() {
        return (selection.life() == null ? "" : " --life " + selection.life())
                + (selection.skipped().isEmpty()
                        ? ""
                        : " --skip-timeline " + String.join(",", selection.skipped()));
    }

    /// Returns the saved tenants of a group of which a node's copy lacks changes.
    SortedMap<String, Tenant> missingIn(String group, GroupCopy copy) {
        Tenant catalog = in(group).get(StandaloneManifest.CATALOG);
        boolean hasCatalog =
                catalog != null
                        && isKnown(
                                catalog,
                                copy.getTenantsOrDefault(
                                        StandaloneManifest.CATALOG,
                                        TenantData.getDefaultInstance()));
        return Maps.filterEntries(
                in(group),
                saved -> {
                    TenantData own = copy.getTenantsMap().get(saved.getKey());
                    // A copy whose catalog is current has erased or moved the tenants that it
                    // lacks.
                    return own == null ? !hasCatalog : !isKnown(saved.getValue(), own);
                });
    }

    /// Returns the tenants that the others have saved again, at a revision that a node's copy has, since it last heard
    /// from them. Only their users and roles can differ.
    Set<String> savedAgainAfter(GroupCopy copy) {
        return Maps.filterEntries(
                        tenants,
                        saved -> {
                            TenantData own =
                                    copy.getTenantsOrDefault(
                                            saved.getKey(), TenantData.getDefaultInstance());
                            BackupMark mark = own.getBackup();
                            SavedData data = saved.getValue().data;
                            boolean unmarked =
                                    own.getRevision() != mark.getRevision()
                                            || mark.getAttempts().getCount() > 0;
                            return data.timeline().id().equals(mark.getTimeline())
                                    && data.last().revision() <= own.getRevision()
                                    && data.last().sequence()
                                            > mark.getSequence() + (unmarked ? 1 : 0);
                        })
                .keySet();
    }

    private boolean isKnown(Tenant saved, TenantData own) {
        Keyspace state =
                Keyspace.empty(0)
                        .atRevision(own.getRevision())
                        .withBackup(own.getBackup())
                        .withResidence(own.getResidence());
        BackupMark.Source source = own.getBackup().getSource();
        boolean forked =
                selection.skipped().contains(own.getBackup().getTimeline())
                        || selection.skipped().contains(source.getTimeline());
        return saved.revision() == Revision.EMPTY
                || (!forked && saved.data.isKnownTo(state) && !saved.data.hasGrownSince(source));
    }

    /// Returns the tenants of a node's copy that may have changes which this point lacks.
    SortedMap<String, TenantData> unsavedIn(GroupCopy copy) {
        return Maps.filterEntries(
                new TreeMap<>(copy.getTenantsMap()),
                own -> {
                    Tenant saved = tenants.get(own.getKey());
                    boolean continues =
                            saved != null
                                    && saved.data
                                            .timeline()
                                            .id()
                                            .equals(own.getValue().getBackup().getTimeline());
                    return own.getValue().getRevision()
                            > (saved != null && continues ? saved.revision() : Revision.EMPTY);
                });
    }
}
