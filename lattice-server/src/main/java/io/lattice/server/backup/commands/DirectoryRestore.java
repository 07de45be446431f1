package io.lattice.server.backup.commands;

import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.server.backup.format.ErasureMark;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.objects.Task;
import io.lattice.server.backup.restore.Archive;
import io.lattice.server.backup.restore.DataDirectory;
import io.lattice.server.backup.restore.Restore;
import io.lattice.server.backup.restore.RestoreTarget;
import io.lattice.server.backup.restore.ScratchCopy;
import io.lattice.server.catalog.RestoredCatalog;
import io.lattice.server.terminal.Progress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Does the work of `lattice backup restore --data-dir`: it chooses the tenants and their groups, and
/// adapts the catalog. An instance is used once.
final class DirectoryRestore {
    private static final String CATALOG = StandaloneManifest.CATALOG;
    private static final String FIRST = StandaloneManifest.GROUP;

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
            boolean singleGroup) {}

    DirectoryRestore(Archive archive, Choice choice, RestoreTarget target, Progress progress) {
        this.archive = archive;
        this.choice = choice;
        this.target = target;
        this.progress = progress;
    }

    /// Restores into a directory, and returns the lines that say what was done.
    List<String> into(Path directory, long bump) throws IOException {
        List<String> saved = archive.tenants(null);
        SequencedMap<String, Restore> restores = planAll(wanted(saved));
        if (restores.isEmpty()) {
            throw new IOException(
                    "found only erased tenants; allowed an earlier --at, or one of them as --tenant");
        }
        RestoredCatalog catalog =
                saved.contains(CATALOG) ? catalog(restores.remove(CATALOG)) : null;
        for (Restore restore : restores.values()) {
            place(restore, catalog == null ? null : catalog.tenant(restore.timeline().tenant()));
        }
        if (!choice.groups.isEmpty()) {
            if (Collections.disjoint(choice.groups, byGroup.keySet())) {
                throw new IOException(
                        "--group: found %s; allowed groups that the backup has: %s"
                                .formatted(choice.groups, byGroup.keySet()));
            }
            byGroup.keySet().retainAll(choice.groups);
        }
        DataDirectory.restore(directory, byGroup, catalog, bump, progress);
        byGroup.forEach((group, placed) ->
                placed.forEach(restore ->
                        report.add(
                                "%s to group %s in %s"
                                        .formatted(
                                                BackupRestoreCommand.describe(restore, bump),
                                                group,
                                                directory))));
        return report;
    }

    private List<String> wanted(List<String> saved) throws IOException {
        List<String> wanted =
                new ArrayList<>(choice.tenant == null ? saved : archive.tenants(choice.tenant));
        wanted.removeAll(choice.skipped);
        if (!saved.containsAll(choice.skipped) || wanted.isEmpty()) {
            throw new IOException(
                    "--skip-tenant: found %s; allowed some of %s, but not all"
                            .formatted(choice.skipped, saved));
        }
        return wanted;
    }

    /// Plans the tenants that existed at the target. An error names all that lack the point.
    private SequencedMap<String, Restore> planAll(List<String> names) throws IOException {
        SequencedMap<String, Restore> restores = new LinkedHashMap<>();
        SequencedMap<String, IOException> failures = new LinkedHashMap<>();
        for (Planned planned : Task.map(names, this::plan)) {
            switch (planned) {
                case Erased(var erasure) -> report.add(erasure.describe() + ", and is left out");
                case Found(var restore) -> restores.put(restore.timeline().tenant(), restore);
                case Failed(var name, var cause) -> failures.put(name, cause);
            }
        }
        if (failures.isEmpty()) {
            return restores;
        }
        IOException first = failures.firstEntry().getValue();
        throw restores.isEmpty()
                ? first
                : new IOException(
                        "%s. To restore only the other tenants, add --skip-tenant %s"
                                .formatted(first.getMessage(), String.join(",", failures.keySet())),
                        first);
    }

    private sealed interface Planned {}

    private record Erased(ErasureMark erasure) implements Planned {}

    private record Found(Restore restore) implements Planned {}

    private record Failed(String tenant, IOException cause) implements Planned {}

    /// Plans one tenant. It runs for many at a time.
    private Planned plan(String name) throws IOException {
        List<Timeline> timelines = archive.timelines(name, choice.timelineId);
        List<ErasureMark> erasures = ErasureMark.list(archive.store(), name);
        ErasureMark erasure =
                choice.tenant != null
                        ? null
                        : archive.erasureBefore(name, timelines, erasures, target);
        if (erasure != null) {
            return new Erased(erasure);
        }
        try {
            Restore restore = BackupRestoreCommand.plan(archive, name, timelines, target, progress);
            restore.readHeaders();
            BackupRestoreCommand.warnOf(erasures, progress);
            return new Found(restore);
        } catch (IOException e) {
            return new Failed(name, e);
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
            catalog = read(restore);
            if (earlier) {
                report.addAll(catalog.keepAccessOf(read(newestCatalog())));
            }
            add(FIRST, restore);
        } catch (IOException e) {
            if (!skipped) {
                throw new IOException(
                        "%s. To restore without the catalog, add --skip-tenant %s"
                                .formatted(e.getMessage(), CATALOG),
                        e);
            }
            progress.warn(
                    e.getMessage()
                            + ". The revoked certificates are unknown: start the nodes with admin.identities and tenants.default_tenant_open = false");
            return null;
        }
        if (skipped) {
            catalog.keepOnlyAccess();
            report.add("of the catalog, only the administrators and the revocations are kept");
        } else if (choice.singleGroup) {
            catalog.mergeGroups();
        }
        return catalog;
    }

    private Restore newestCatalog() throws IOException {
        return archive.plan(CATALOG, null, new RestoreTarget.Latest());
    }

    private RestoredCatalog read(Restore restore) throws IOException {
        try (ScratchCopy copy = archive.copy(restore, restore.revision(), progress)) {
            return new RestoredCatalog(copy.view());
        }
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
