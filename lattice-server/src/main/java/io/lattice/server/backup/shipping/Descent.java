package io.lattice.server.backup.shipping;

import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.proto.store.BackupMark;
import io.lattice.server.admin.HostedTenant;
import io.lattice.server.backup.format.Catalog;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.keyring.MissingKeyException;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.objects.Task;
import io.lattice.server.recovery.SavedData;
import io.lattice.statemachine.keyspace.Keyspace;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// What the tenants on this node show about their cluster's relation to a location.
record Descent(ObjectStore store, List<HostedTenant> tenants) {

    private static final Logger LOG = LoggerFactory.getLogger(Descent.class);

    /// How many tenants are looked up in the location. They are the ones that have changed last.
    private static final int SAMPLE_MAX = 32;

    /// Returns the marks of tenants whose own timelines are in the location.
    List<BackupMark> continued() throws IOException {
        return stored(Descent::own).stream().map(tenant -> tenant.state().backup()).toList();
    }

    /// Returns whether a tenant was restored, forced or promoted from a timeline in the location.
    boolean isRestored() throws IOException {
        return !stored(Descent::source).isEmpty();
    }

    /// Returns whether the restore has left tenants out or merged the groups.
    boolean isCopy() {
        return tenants.stream().anyMatch(tenant -> tenant.state().backup().getSource().getCopy());
    }

    /// Returns whether a restore has made this cluster, and not a force, a promotion or an import.
    boolean isFromRestore() {
        List<BackupMark.Source> sources =
                tenants.stream()
                        .map(tenant -> tenant.state().backup().getSource())
                        .filter(source -> !source.getTimeline().isEmpty())
                        .toList();
        return !sources.isEmpty()
                && sources.stream().allMatch(source -> source.getForcedRevision() == 0);
    }

    /// Returns some of the saved data that this cluster would hide as the owner.
    List<SavedData> lacking(Set<String> displaced) throws IOException {
        List<SavedData> lacking = new ArrayList<>();
        Task.map(
                        recent(tenants.stream().filter(tenant -> !tenant.isCatalog())),
                        tenant -> Optional.ofNullable(hiddenBy(tenant, displaced)))
                .forEach(hidden -> hidden.ifPresent(lacking::add));
        SavedData catalog = isFromRestore() && !hasCatalog() ? null : lackingCatalog(displaced);
        if (catalog != null) {
            lacking.addFirst(catalog);
        }
        return lacking;
    }

    private boolean hasCatalog() {
        return tenants.stream().anyMatch(HostedTenant::isCatalog);
    }

    private @Nullable SavedData hiddenBy(HostedTenant tenant, Set<String> displaced)
            throws IOException {
        return SavedData.hiddenBy(tenant.tenant().name(), tenant.state(), store, displaced);
    }

    /// A node outside the first group cannot vouch for the catalog, and leaves the succession to that group.
    private @Nullable SavedData lackingCatalog(Set<String> displaced) throws IOException {
        for (HostedTenant tenant : tenants) {
            if (tenant.isCatalog()) {
                return hiddenBy(tenant, displaced);
            }
        }
        SavedData saved = SavedData.find(store, StandaloneManifest.CATALOG, "", displaced);
        if (saved != null
                && tenants.stream()
                        .noneMatch(tenant ->
                                tenant.tenant().group().equals(StandaloneManifest.GROUP))) {
            throw NotOwnerException.undecided();
        }
        return saved;
    }

    /// Returns the ends of the tenants' own timelines that their disks do not know.
    List<SavedData> forgotten() throws IOException {
        return Task.map(sample(Descent::own), this::forgottenBy).stream()
                .flatMap(Optional::stream)
                .toList();
    }

    /// One segment may have been written, but not marked.
    private Optional<SavedData> forgottenBy(HostedTenant tenant) throws IOException {
        long marked = tenant.state().backup().getSequence();
        return Optional.ofNullable(Timeline.last(store, own(tenant), OptionalLong.of(marked)))
                .filter(last -> last.sequence() > marked + 1 || isForeign(last, tenant))
                .map(last -> new SavedData(own(tenant), last));
    }

    /// Older disks may have reached the segment's revision again, by other changes.
    private static boolean isForeign(ObjectName segment, HostedTenant tenant) {
        try (TenantView view = TenantView.of(tenant)) {
            return SegmentNames.isForeign(segment, view);
        }
    }

    /// Returns whether the tenants have had timelines, of which none is left.
    boolean isPruned() throws IOException {
        return !sample(Descent::own).isEmpty() && continued().isEmpty();
    }

    /// Returns whether the backup has grown since the restore. This also reveals an original that is
    /// stopped now.
    boolean hasOriginalGoneOn() throws IOException {
        return Task.map(
                        sample(Descent::source),
                        tenant -> {
                            long end = tenant.state().backup().getSource().getSequence();
                            return end > 0
                                    && Timeline.last(store, source(tenant), OptionalLong.of(end))
                                            != null;
                        })
                .contains(true);
    }

    /// Returns the key of a location that has no recorded settings, or an empty string.
    String keyId() throws IOException {
        for (BackupMark mark : continued()) {
            if (mark.hasBase()) {
                return mark.getBase().getKeyId();
            }
        }
        List<HostedTenant> restored = stored(Descent::source);
        if (restored.isEmpty()) {
            return "";
        }
        BackupMark mark = restored.getFirst().state().backup();
        return mark.hasSource()
                ? mark.getSource().getKeyId()
                : missingKey(source(restored.getFirst()));
    }

    /// Returns the key that this node lacks for a timeline's last object. An import records no key.
    private String missingKey(TimelineId timeline) throws IOException {
        ObjectName last = Timeline.last(store, timeline, OptionalLong.empty());
        try {
            if (last != null) {
                store.open(timeline.path(last)).close();
            }
        } catch (MissingKeyException e) {
            return e.keyId();
        } catch (IOException e) {
            LOG.warn(
                    "cannot check whether backup timeline {} is encrypted: {} (the backup goes on without this check; make sure that the backup location is readable, and that a keyring is configured if the backup should be encrypted)",
                    timeline,
                    e.getMessage());
        }
        return "";
    }

    private List<HostedTenant> sample(Function<HostedTenant, TimelineId> timeline) {
        return recent(tenants.stream().filter(tenant -> !timeline.apply(tenant).id().isEmpty()));
    }

    private static List<HostedTenant> recent(Stream<HostedTenant> candidates) {
        return candidates
                .map(tenant -> Map.entry(tenant, -tenant.state().markedSecond()))
                .sorted(Map.Entry.comparingByValue())
                .limit(SAMPLE_MAX)
                .map(Map.Entry::getKey)
                .toList();
    }

    private List<HostedTenant> stored(Function<HostedTenant, TimelineId> timeline)
            throws IOException {
        List<HostedTenant> sample = sample(timeline);
        Set<TimelineId> stored = new HashSet<>();
        Task.map(sample, tenant -> Catalog.timelineIds(store, tenant.tenant().name()))
                .forEach(stored::addAll);
        return sample.stream().filter(tenant -> stored.contains(timeline.apply(tenant))).toList();
    }

    /// Returns whether a tenant was made from a backup, and has not begun its own yet.
    static boolean isSuccessor(HostedTenant tenant) {
        return !source(tenant).id().isEmpty();
    }

    private static TimelineId own(HostedTenant tenant) {
        return Marks.timeline(tenant, tenant.state().backup());
    }

    /// Returns the timeline of the same name from which a tenant has its data. The id is empty if there
    /// is none, or if the tenant has begun its own.
    private static TimelineId source(HostedTenant tenant) {
        Keyspace state = tenant.state();
        String name = tenant.tenant().name();
        TimelineId imported = TimelineId.importedBy(state.residence());
        boolean promoted =
                state.isServing()
                        && state.backup().getTimeline().isEmpty()
                        && !state.backup().hasSource();
        return promoted && imported != null && imported.tenant().equals(name)
                ? imported
                : new TimelineId(name, state.backup().getSource().getTimeline());
    }
}
