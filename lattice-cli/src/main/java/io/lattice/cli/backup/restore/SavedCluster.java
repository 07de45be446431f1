package io.lattice.cli.backup.restore;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import io.lattice.cli.terminal.Progress;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.audit.Sentences;
import io.lattice.proto.manifest.GroupDocument;
import io.lattice.proto.manifest.Replica;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.proto.recovery.GroupCopy;
import io.lattice.proto.recovery.GroupLayout;
import io.lattice.proto.recovery.TenantData;
import io.lattice.server.backup.format.Catalog;
import io.lattice.server.backup.format.Owners;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.format.TimelineRoster;
import io.lattice.server.backup.objects.Task;
import io.lattice.server.catalog.RestoredCatalog;
import io.lattice.server.recovery.DataCopy;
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
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The newest point of a backup, as one command would restore it.
///
/// @param name the name by which `lattice recover --keep` chooses it
/// @param archive the backup, with the operator's decisions that lead to this point
/// @param tenants the tenants that can be restored, and the catalog, by name
/// @param failures why the others cannot, by name
/// @param groups the groups after the first, according to the catalog
/// @param placed the group of each tenant that the catalog defines
public record SavedCluster(
        String name,
        Archive archive,
        SortedMap<String, Tenant> tenants,
        SortedMap<String, String> failures,
        Map<String, GroupLayout> groups,
        Map<String, String> placed) {
    private static final Logger LOG = LoggerFactory.getLogger(SavedCluster.class);

    /// The name of a backup that has one history.
    public static final String NAME = "backup";

    /// The newest point of one tenant.
    ///
    /// @param life the id of the cluster that has written it, or empty
    /// @param highestRevision the highest revision that it has ever reached
    /// @param coveredSecond all its changes before this second are saved
    /// @param followedSource the name of the etcd that it was following, or empty
    public record Tenant(
            Timeline timeline,
            String group,
            String life,
            long highestRevision,
            long coveredSecond,
            String followedSource) {
        public long revision() {
            return timeline.objects().last().revision();
        }
    }

    /// Returns what a backup offers. That is nothing if it is empty, and several points if clusters have written to it
    /// side by side. What older disks have added comes last.
    public static List<SavedCluster> allIn(Archive archive) throws IOException {
        List<String> names = Catalog.tenants(archive.store());
        if (names.isEmpty()) {
            return List.of();
        }
        List<TenantArchive> plain = Task.map(names, archive::tenant);
        if (plain.stream().allMatch(TenantArchive::hasOneHistory)) {
            return List.of(read(NAME, archive, names, plain));
        }
        Map<Map<String, TimelineId>, SavedCluster> distinct = new LinkedHashMap<>();
        for (Selection selection : selections(archive, names)) {
            Archive selected = archive.with(selection);
            List<TenantArchive> tenants = Task.map(names, selected::tenant);
            if (tenants.stream().allMatch(TenantArchive::hasOneHistory)) {
                SavedCluster point =
                        read(NAME + "-" + (distinct.size() + 1), selected, names, tenants);
                distinct.putIfAbsent(
                        Maps.transformValues(point.tenants, tenant -> tenant.timeline.id()), point);
            }
        }
        return distinct.isEmpty()
                ? List.of(read(NAME, archive, names, plain))
                : List.copyOf(distinct.values());
    }

    private static Set<Selection> selections(Archive archive, List<String> names)
            throws IOException {
        Owners owners = archive.owners();
        List<Selection> lives = new ArrayList<>(List.of(Selection.NONE));
        if (owners.cameBy(Owners.Way.RETURNED) || !owners.contenders().isEmpty()) {
            for (String life :
                    Iterables.concat(
                            List.of(owners.replacement(), owners.owner()), owners.contenders())) {
                lives.add(new Selection(life, Set.of(), false));
            }
        }
        Set<Selection> selections = new LinkedHashSet<>();
        for (Selection life : lives) {
            List<TenantArchive> tenants = Task.map(names, archive.with(life)::tenant);
            selections.addAll(bothSides(life, tenants, _ -> false));
            selections.addAll(bothSides(life, tenants, TenantArchive::isForkedRevived));
        }
        return selections;
    }

    /// Returns a selection without the timelines of older disks, and one without those beside which they were written.
    ///
    /// @param swapped for which tenants the older disks are taken to have written the earlier timeline
    private static List<Selection> bothSides(
            Selection life, List<TenantArchive> tenants, Predicate<TenantArchive> swapped) {
        Set<String> ofOlderDisks = new TreeSet<>();
        Set<String> others = new TreeSet<>();
        for (TenantArchive tenant : tenants) {
            boolean swap = swapped.test(tenant);
            ofOlderDisks.addAll(swap ? tenant.forked() : tenant.forks());
            others.addAll(swap ? tenant.forks() : tenant.forked());
        }
        return List.of(
                new Selection(life.life(), ofOlderDisks, false),
                new Selection(life.life(), others, false));
    }

    private static SavedCluster read(
            String pointName, Archive archive, List<String> names, List<TenantArchive> listed)
            throws IOException {
        SavedCluster point =
                new SavedCluster(
                        pointName,
                        archive,
                        new ConcurrentSkipListMap<>(),
                        new ConcurrentSkipListMap<>(),
                        new TreeMap<>(),
                        new TreeMap<>());
        TimelineRoster.lostTenants(archive.store(), names)
                .forEach(name ->
                        point.failures.put(name, "its folder is missing from the backup location"));
        RestoredCatalog catalog = point.readCatalog();
        if (catalog != null) {
            catalog.groups().forEach((name, group) -> point.groups.put(name, layout(group)));
            catalog.savedTenants()
                    .forEach((name, tenant) -> point.placed.put(name, tenant.getGroup()));
        }
        var _ = Task.map(listed, saved -> point.add(saved, catalog));
        if (point.tenants.isEmpty() && !point.failures.isEmpty()) {
            throw new IOException(point.failures.firstEntry().getValue());
        }
        return point;
    }

    private @Nullable RestoredCatalog readCatalog() {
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
                            timeline,
                            document == null ? restore.group() : document.getGroup(),
                            restore.life(),
                            saved.highestRevision(),
                            saved.coveredSecond(timeline),
                            restore.followedSource()));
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

    /// Returns what an operator should know before a restore of this point, as sentences.
    public List<String> remarks() {
        List<String> remarks = new ArrayList<>();
        if (!name.equals(NAME)) {
            remarks.add(
                    "The backup has several conflicting histories, because more than one cluster has written to it.");
        }
        failures.forEach((tenant, why) ->
                remarks.add(
                        "The backup of %s cannot be restored: %s."
                                .formatted(tenant, Sentences.clause(why))));
        Maps.filterValues(tenants, saved -> !saved.followedSource.isEmpty())
                .forEach((tenant, saved) ->
                        remarks.add(
                                "Tenant %s was replicating from the etcd %s, so it is restored as a stopped copy that accepts no writes."
                                        .formatted(tenant, saved.followedSource)));
        return remarks;
    }

    /// Returns the tenants of a group, by name.
    public SortedMap<String, Tenant> in(String group) {
        return Maps.filterValues(tenants, tenant -> tenant.group.equals(group));
    }

    /// Returns the highest revision that a tenant has ever reached, or 0.
    public long highestRevision(String tenant) {
        Tenant saved = tenants.get(tenant);
        return saved == null ? 0 : saved.highestRevision;
    }

    /// Returns the second before which all changes of a group's tenants are saved.
    public long coveredSecond(String group) {
        return in(group).values().stream().mapToLong(Tenant::coveredSecond).min().orElse(0);
    }

    /// Returns the options that choose this point, each after a space.
    public String options() {
        Selection selection = archive.selection();
        return (selection.life() == null ? "" : " --life " + selection.life())
                + (selection.skipped().isEmpty()
                        ? ""
                        : " --skip-timeline " + String.join(",", selection.skipped()));
    }

    /// Returns the options that restore all of this point that can be restored. Tenants' names need no quoting.
    public String clusterOptions() {
        return options()
                + (failures.isEmpty()
                        ? ""
                        : " --skip-tenant "
                                + String.join(
                                        ",",
                                        failures.keySet().stream()
                                                .filter(SavedCluster::isPlain)
                                                .toList()));
    }

    private static boolean isPlain(String folder) {
        return folder.matches("[\\w.-]+");
    }

    /// Describes a group's tenants as far as a comparison with the nodes' copies needs.
    public DataCopy copyOf(String group, List<GroupCopy> nodes) {
        GroupCopy.Builder copy = GroupCopy.newBuilder();
        // Some tenants have no backup, such as a standby. They must not seem to be erased.
        Set<String> listed = new TreeSet<>();
        nodes.forEach(node -> listed.addAll(node.getTenantsMap().keySet()));
        for (String tenant :
                placed.isEmpty() ? listed : Maps.filterValues(placed, group::equals).keySet()) {
            copy.putTenants(
                    tenant,
                    TenantData.newBuilder().setRevision(Revision.EMPTY).setUsersHash(0).build());
        }
        in(group)
                .forEach((tenant, saved) -> {
                    // Without a catalog, the backup keeps a tenant that was taken out of the
                    // configuration or the manifest.
                    if (placed.isEmpty() && !listed.isEmpty() && !listed.contains(tenant)) {
                        return;
                    }
                    copy.putTenants(
                            tenant,
                            describe(
                                    saved,
                                    nodes.stream()
                                            .flatMap(node ->
                                                    Stream.ofNullable(
                                                            node.getTenantsMap().get(tenant)))
                                            .toList()));
                    // A cluster has the id of its first group's log.
                    if (group.equals(StandaloneManifest.GROUP)
                            && saved.life.matches("\\p{XDigit}{16}")) {
                        copy.setLogId(Long.parseUnsignedLong(saved.life, 16));
                    }
                });
        return new DataCopy(name, true, copy.build(), copy.build(), false);
    }

    private TenantData describe(Tenant saved, List<TenantData> nodes) {
        SavedHistory history = new SavedHistory(archive.store(), saved.timeline);
        try {
            history.readFor(nodes);
        } catch (IOException e) {
            LOG.warn(
                    "some revisions of backup timeline {} cannot be read, so they are not compared with the nodes' data. Run `lattice backup verify` before you discard any data. Cause: {}",
                    saved.timeline.id(),
                    e.getMessage());
            return new SavedHistory(archive.store(), saved.timeline).describe();
        }
        return history.describe();
    }
}
