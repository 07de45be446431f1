package io.lattice.cli.backup.commands;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import io.lattice.cli.backup.restore.Archive;
import io.lattice.cli.backup.restore.DataDirectory;
import io.lattice.cli.backup.restore.Importer;
import io.lattice.cli.backup.restore.Restore;
import io.lattice.cli.backup.restore.RestoreTarget;
import io.lattice.cli.backup.restore.TenantArchive;
import io.lattice.cli.terminal.BumpOptions;
import io.lattice.cli.terminal.Progress;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.audit.Sentences;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.proto.peer.NameRecord;
import io.lattice.server.backup.format.ErasureMark;
import io.lattice.server.backup.format.SavedDocument;
import io.lattice.server.backup.format.TimelineRoster;
import io.lattice.server.backup.objects.Task;
import io.lattice.server.catalog.RestoredCatalog;
import io.lattice.statemachine.keyspace.Revision;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Does the work of `lattice backup restore --data-dir`: it chooses the tenants and their groups, and
/// adapts the catalog. An instance is used once.
final class DirectoryRestore {
    private static final String CATALOG = StandaloneManifest.CATALOG;
    private static final String FIRST = StandaloneManifest.GROUP;
    private static final String UNKNOWN_ACCESS =
            "It is therefore unknown which client certificates were revoked. To keep them out, start the nodes with admin.identities set and with tenants.default_tenant_open = false.";

    private final Archive archive;
    private final Choice choice;
    private final RestoreTarget target;
    private final Progress progress;
    private final Map<String, List<Restore>> byGroup = new TreeMap<>();
    private final List<String> report = new ArrayList<>();

    /// What the options ask for.
    ///
    /// @param tenant the only tenant, which is restored even if it was erased; null for all
    /// @param timelineId the timeline of that tenant, or null for the one that has the target
    /// @param groups the groups to restore, or none for all
    record Choice(
            @Nullable String tenant,
            @Nullable String timelineId,
            List<String> skipped,
            List<String> groups,
            boolean singleGroup,
            boolean onlyVoter) {}

    DirectoryRestore(Archive archive, Choice choice, RestoreTarget target, Progress progress) {
        this.archive = archive;
        this.choice = choice;
        this.target = target;
        this.progress = progress;
    }

    /// Restores into a directory, and returns the lines that say what was done.
    List<String> into(Path directory, BumpOptions raising) throws IOException {
        List<String> saved = archive.tenants(null);
        List<String> lost = TimelineRoster.lostTenants(archive.store(), saved);
        requireSkipped(lost);
        Map<String, Planned> plans = planAll(wanted(saved, lost));
        plans.computeIfPresent(CATALOG, (name, first) -> ifAbsent(name, first, null));
        if (plans.get(CATALOG) instanceof Failed) {
            throw failure(plans);
        }
        Found planned = plans.remove(CATALOG) instanceof Found found ? found : null;
        boolean hasCatalog =
                planned != null
                        || lost.contains(CATALOG)
                        || (saved.contains(CATALOG) && !archive.tenant(CATALOG).isForeign());
        RestoredCatalog catalog =
                hasCatalog ? catalog(planned == null ? null : planned.restore) : null;
        Map<String, Found> restores = settle(plans, planned == null ? null : catalog);
        List<NameRecord> formerOwners = formerOwners(restores);
        for (Found found : restores.values()) {
            placeWithOwner(found, catalog, planned != null);
            if (found.saved.highestRevision() <= Revision.EMPTY) {
                // It has never had a key. With a raised revision, nothing could be imported into
                // it.
                found.restore.keepRevision();
            }
        }
        if (byGroup.isEmpty()) {
            throw new IOException(
                    "there is nothing to restore: "
                            + String.join("; ", report.stream().map(Sentences::clause).toList())
                            + ". To restore an erased tenant, name it with --tenant, or pass --at with a time before the erasure. Otherwise check --from and the point to restore to.");
        }
        if (!choice.groups.isEmpty()) {
            if (Collections.disjoint(choice.groups, byGroup.keySet())) {
                throw new IOException(
                        "the backup has none of the groups %s given in --group. It has the groups %s."
                                .formatted(choice.groups, byGroup.keySet()));
            }
            byGroup.keySet().retainAll(choice.groups);
        }
        long bump = chooseBump(restores.values(), raising);
        reportAbsent(saved, restores.values(), catalog, hasCatalog);
        boolean copy =
                choice.singleGroup
                        || !choice.skipped.isEmpty()
                        || (choice.tenant != null && saved.size() > 1);
        if (copy) {
            for (Restore restore : Iterables.concat(byGroup.values())) {
                restore.markAsCopy();
            }
        }
        DataDirectory.restore(
                directory, byGroup, catalog, formerOwners, bump, choice.onlyVoter, progress);
        for (Map.Entry<String, List<Restore>> group : byGroup.entrySet()) {
            for (Restore restore : group.getValue()) {
                String followed = restore.followedSource();
                report.add(
                        "%s to group %s in %s%s"
                                .formatted(
                                        BackupRestoreCommand.describe(
                                                restore,
                                                followed.isEmpty() ? restore.ownBump(bump) : 0),
                                        group.getKey(),
                                        directory,
                                        followed.isEmpty()
                                                ? ""
                                                : "; " + Importer.describeStopped(followed)));
            }
        }
        if (copy) {
            report.add(
                    "because its groups are merged or it has only some tenants, the restored cluster counts as a copy and will not write to this backup. If it is not a test but replaces the original cluster, start it and then run `lattice recover`.");
        } else if (archive.owners().owner().isEmpty()) {
            report.add(
                    "the backup does not record which cluster owns it, so the restored cluster will not write to this location yet. If it replaces the original cluster, start it and then run `lattice backup now --take-over`.");
        }
        return report;
    }

    /// Returns the records of the restored tenants that had left the cluster, and whose data no id protects.
    private List<NameRecord> formerOwners(Map<String, Found> restores) throws IOException {
        List<NameRecord> owners = new ArrayList<>();
        if (archive.selection().formerOwner()) {
            return owners;
        }
        try {
            for (NameRecord gone : archive.names().getNamesList()) {
                Found found = restores.get(gone.getName());
                if (found != null && found.restore.tenantId().isEmpty()) {
                    owners.add(gone);
                }
            }
            return owners;
        } catch (IOException e) {
            throw new IOException(
                    Sentences.join(
                            e.getMessage(),
                            "To restore without checking whether a tenant's name was reused, add --former-owner. Each tenant's data then goes to whichever tenant has its name now."),
                    e);
        }
    }

    private void requireSkipped(List<String> lost) throws IOException {
        List<String> needed =
                lost.stream()
                        .filter(name -> choice.tenant == null || name.equals(CATALOG))
                        .filter(name -> !choice.skipped.contains(name))
                        .toList();
        if (!needed.isEmpty()) {
            throw new IOException(
                    "%s. To restore the rest, add --skip-tenant %s."
                            .formatted(TimelineRoster.describe(needed), String.join(",", needed)));
        }
    }

    /// Reports the folders that may be lost although the roster does not name them, as in an older backup.
    private void reportAbsent(
            List<String> saved,
            Collection<Found> restores,
            @Nullable RestoredCatalog catalog,
            boolean hasCatalog)
            throws IOException {
        if (catalog != null && choice.tenant == null) {
            Set<String> absent = new TreeSet<>(catalog.savedTenants().keySet());
            saved.forEach(absent::remove);
            choice.skipped.forEach(absent::remove);
            if (!absent.isEmpty()) {
                report.add(
                        "these tenants are defined in the catalog, but the backup has no data for them, which is normal if they had never stored anything: "
                                + String.join(", ", absent));
            }
        }
        if (!hasCatalog
                && SavedDocument.list(archive.store(), SavedDocument.Kind.MANIFEST).isEmpty()) {
            for (Found found : restores) {
                if (!found.restore.tenantId().isEmpty()) {
                    progress.warn(
                            "the backup lacks the catalog or manifest that defined tenant %s. %s"
                                    .formatted(found.restore.timeline().tenant(), UNKNOWN_ACCESS));
                    return;
                }
            }
        }
    }

    /// Returns the amount that suits the tenant which needs the largest.
    private long chooseBump(Collection<Found> restores, BumpOptions raising) throws IOException {
        Set<Restore> placed = new HashSet<>();
        byGroup.values().forEach(placed::addAll);
        Found furthest =
                restores.stream()
                        .filter(found -> placed.contains(found.restore))
                        .max(
                                Comparator.comparingLong(found ->
                                        found.saved.highestRevision() - found.restore.revision()))
                        .orElse(null);
        if (furthest == null) {
            return raising.amount();
        }
        long restored = furthest.restore.revision();
        long highest = furthest.saved.highestRevision();
        long bump = raising.amount(highest - restored);
        BumpOptions.requireAbove(
                bump,
                furthest.restore.timeline().tenant(),
                restored,
                highest,
                ", on every node. If the restored group is running already, start this node with empty directories instead");
        return bump;
    }

    private List<String> wanted(List<String> saved, List<String> lost) throws IOException {
        List<String> wanted =
                new ArrayList<>(choice.tenant == null ? saved : archive.tenants(choice.tenant));
        wanted.removeAll(choice.skipped);
        if (!choice.skipped.stream().allMatch(name -> saved.contains(name) || lost.contains(name))
                || wanted.isEmpty()) {
            throw new IOException(
                    "invalid value %s for --skip-tenant: expected tenants that the backup has (%s), with at least one left to restore"
                            .formatted(choice.skipped, saved));
        }
        return wanted;
    }

    /// Plans each tenant by itself. At least one must have the point, or else the target may be a mistake.
    private Map<String, Planned> planAll(List<String> names) throws IOException {
        Map<String, Planned> plans = new LinkedHashMap<>();
        Task.map(names, name -> Map.entry(name, plan(name)))
                .forEach(plan -> plans.put(plan.getKey(), plan.getValue()));
        if (plans.values().stream().noneMatch(Found.class::isInstance)) {
            throw Iterables.getFirst(Iterables.filter(plans.values(), Failed.class), null)
                            instanceof Failed(var cause)
                    ? cause
                    : new IOException(
                            "there is nothing to restore, because all tenants in the backup were erased. Pass --at with a time before the erasure, or name an erased tenant with --tenant.");
        }
        return plans;
    }

    /// Returns the tenants that existed at the target. An error names all that lack the point.
    ///
    /// @param catalog the catalog at the target, or null if that is not known
    private Map<String, Found> settle(Map<String, Planned> plans, @Nullable RestoredCatalog catalog)
            throws IOException {
        Task.map(
                        List.copyOf(plans.entrySet()),
                        plan ->
                                Map.entry(
                                        plan.getKey(),
                                        ifAbsent(plan.getKey(), plan.getValue(), catalog)))
                .forEach(plan -> plans.put(plan.getKey(), plan.getValue()));
        Map<String, Found> restores = new LinkedHashMap<>();
        for (Map.Entry<String, Planned> plan : plans.entrySet()) {
            switch (plan.getValue()) {
                case LeftOut(var reason) -> report.add(reason + ", so it is not restored");
                case Found found -> restores.put(plan.getKey(), found);
                case Failed _ -> throw failure(plans);
            }
        }
        return restores;
    }

    private static IOException failure(Map<String, Planned> plans) {
        IOException first = Iterables.filter(plans.values(), Failed.class).iterator().next().cause;
        return new IOException(
                Sentences.join(
                        first.getMessage(),
                        "To restore only the other tenants, add --skip-tenant %s."
                                .formatted(
                                        String.join(
                                                ",",
                                                Maps.filterValues(plans, Failed.class::isInstance)
                                                        .keySet()))),
                first);
    }

    /// Plans a tenant again whose backup lacks the point, in case it did not exist or was empty then.
    private Planned ifAbsent(String name, Planned first, @Nullable RestoredCatalog catalog) {
        TenantDocument document = catalog == null ? null : catalog.tenant(name);
        if (first instanceof Found || (first instanceof LeftOut && document == null)) {
            return first;
        }
        if (catalog != null && catalog.lacks(name)) {
            return new LeftOut("tenant " + name + " did not exist at that point");
        }
        try {
            TenantArchive saved = archive.tenant(name);
            Restore empty = saved.planEmpty(target, document == null ? "" : document.getId());
            return empty == null ? first : new Found(empty, saved);
        } catch (IOException e) {
            return new Failed(e);
        }
    }

    private sealed interface Planned {}

    private record LeftOut(String reason) implements Planned {}

    private record Found(Restore restore, TenantArchive saved) implements Planned {}

    private record Failed(IOException cause) implements Planned {}

    /// Plans one tenant. It runs for many at a time.
    private Planned plan(String name) throws IOException {
        TenantArchive saved = archive.tenant(name);
        try {
            if (choice.tenant == null && saved.isForeign()) {
                return new LeftOut("tenant " + name + " was backed up only by another cluster");
            }
            ErasureMark erasure = choice.tenant == null ? saved.erasureBefore(target) : null;
            if (erasure != null) {
                return new LeftOut(erasure.describe());
            }
            Restore restore = saved.plan(choice.timelineId, target, progress);
            restore.readHeaders();
            return new Found(restore, saved);
        } catch (IOException e) {
            return new Failed(e);
        }
    }

    /// Adds the catalog to the first group. Without it, the default tenant would admit the clients of
    /// all other tenants, so even a skipped catalog keeps who may use the cluster.
    ///
    /// @param planned the catalog at the target, or null if the options do not ask for it
    /// @return null if the catalog is skipped and unreadable
    private @Nullable RestoredCatalog catalog(@Nullable Restore planned) throws IOException {
        boolean skipped = choice.skipped.contains(CATALOG);
        boolean earlier =
                planned != null
                        && (choice.timelineId != null || !(target instanceof RestoreTarget.Latest));
        RestoredCatalog catalog;
        try {
            Restore restore = planned != null ? planned : newestCatalog();
            catalog = archive.catalog(restore, progress);
            if (earlier) {
                report.addAll(catalog.keepAccessOf(archive.catalog(newestCatalog(), progress)));
            }
            add(FIRST, restore);
        } catch (IOException e) {
            if (!skipped) {
                throw new IOException(
                        Sentences.join(
                                e.getMessage(),
                                "To restore without the catalog (the definitions of the tenants), add --skip-tenant %s."
                                        .formatted(CATALOG)),
                        e);
            }
            progress.warn(Sentences.join(e.getMessage(), UNKNOWN_ACCESS));
            return null;
        }
        if (skipped) {
            catalog.keepOnlyAccess();
            report.add(
                    "the catalog is skipped: only its administrators and its revoked certificates are restored");
        } else if (choice.singleGroup) {
            catalog.mergeGroups();
        }
        return catalog;
    }

    private Restore newestCatalog() throws IOException {
        return archive.plan(CATALOG, null, new RestoreTarget.Latest());
    }

    /// Places a tenant, unless its data would go to another owner of its name.
    ///
    /// @param sameMoment whether the catalog is restored to the same point as the tenant
    private void placeWithOwner(Found found, @Nullable RestoredCatalog catalog, boolean sameMoment)
            throws IOException {
        Restore restore = found.restore;
        String name = restore.timeline().tenant();
        TenantDocument saved = catalog == null ? null : catalog.savedTenants().get(name);
        TenantDocument document = catalog == null ? null : catalog.tenant(name);
        boolean fromFiles =
                choice.skipped.contains(CATALOG) || (catalog == null && choice.singleGroup);
        String doubt;
        if (saved != null && !saved.getId().equals(restore.tenantId())) {
            doubt =
                    "the backup of tenant "
                            + name
                            + " was written by a different tenant than the one that has this name in the catalog";
        } else if (saved != null && (sameMoment || !saved.getId().isEmpty())) {
            doubt = null;
        } else if (saved == null && catalog != null && !catalog.savedTenants().isEmpty()) {
            doubt = fromFiles ? "the catalog has no tenant " + name : null;
            if (!fromFiles) {
                report.add(
                        "the catalog does not define tenant %1$s, so its data is restored but not served. To serve it, run `lattice tenant create %1$s --keep-data`."
                                .formatted(name));
            }
        } else {
            // The check reads later timelines, which may be damaged.
            doubt = archive.selection().formerOwner() ? null : found.saved.formerOwnership(restore);
        }
        if (doubt != null && !archive.selection().formerOwner()) {
            String advice =
                    ". To give that data to whichever tenant has the name now, add --former-owner.";
            if (choice.tenant != null) {
                throw new IOException(Sentences.clause(doubt) + advice);
            }
            report.add(Sentences.clause(doubt) + ", so its data is not restored" + advice);
            return;
        }
        if (document != null) {
            restore.giveTo(document.getId());
        } else if (fromFiles) {
            restore.giveTo("");
        }
        place(restore, document);
    }

    /// Adds a tenant to the group that its document names. Its own objects name another group if it
    /// has moved just before the point.
    private void place(Restore restore, @Nullable TenantDocument document) throws IOException {
        if (choice.singleGroup) {
            add(FIRST, restore);
        } else {
            add(document == null ? restore.group() : document.getGroup(), restore);
        }
    }

    private void add(String group, Restore restore) {
        byGroup.computeIfAbsent(group, _ -> new ArrayList<>()).add(restore);
    }
}
