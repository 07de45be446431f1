package io.lattice.server.catalog;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import io.lattice.cp.document.CatalogDocuments;
import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.groups.Blocking;
import io.lattice.proto.peer.CatalogCopy;
import io.lattice.proto.peer.CatalogHistory;
import io.lattice.proto.peer.WriteCatalogRequest;
import io.lattice.proto.store.BackupMark;
import io.lattice.raft.ClusterLife;
import io.lattice.raft.GroupReplica;
import io.lattice.raft.polls.PeriodicTask;
import io.lattice.server.placement.SavedTenants;
import io.lattice.server.recovery.SavedAccess;
import io.lattice.server.recovery.SavedCatalog;
import io.lattice.server.recovery.SavedData;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.backup.RestoredState;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspace;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Gives a first group that lacks changes of the catalog in its backup the [SavedAccess]. The node applies that before
/// it serves clients. A poll on a virtual thread stores it in the catalog once the group has the feature level.
///
/// A share that is not mounted looks like an empty location. The poll therefore compares again while a catalog that was
/// once saved is missing, and while the backup waits for a take-over.
public final class SavedAccessLoader implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SavedAccessLoader.class);

    private static final Duration RETRY_PAUSE = Duration.ofSeconds(5);
    private static final Duration LEVEL_PAUSE = Duration.ofMillis(250);
    private static final Duration STORE_TIMEOUT = Duration.ofSeconds(5);

    private final CatalogManifest manifest;
    private final SavedTenants backup;
    private final ClusterLife life;
    private final Path scratch;

    /// Whether the first group begins with a restored or forced state in this process.
    private final boolean founding;

    private volatile @Nullable PeriodicTask task;

    // Only the start, and then the poll, use these fields.

    /// The start that has yet to be compared with the backup.
    private @Nullable Start pending;

    /// The last point that was read, so that the poll does not download it again.
    private String readPoint = "";

    private @Nullable Binding stored;
    private boolean awaitsLevel;

    /// The saved access, as it applies on top of a catalog until that catalog's next change has stored it.
    ///
    /// @param saved the history of the saved catalog
    /// @param point the key under which a history records that it has taken this access
    /// @param revision the revision of the catalog that is bound
    record Binding(SavedAccess access, CatalogCopy saved, String point, long revision) {}

    /// The first group when the node started, or as a start would find it now.
    ///
    /// @param newLife whether it is empty, forced or restored, and so belongs to whatever its location has
    private record Start(Keyspace catalog, boolean empty, boolean newLife) {
        static Start of(GroupReplica first, boolean founding) {
            Iterable<Keyspace> all = first.keyspaces().all();
            boolean empty = Iterables.all(all, Keyspace::isUnused);
            boolean forced =
                    Iterables.any(all, state -> state.backup().getSource().getForcedRevision() > 0);
            return new Start(catalogOf(first), empty, empty || forced || founding);
        }

        boolean wasSaved() {
            BackupMark mark = catalog.backup();
            return !mark.getTimeline().isEmpty() || !mark.getSource().getTimeline().isEmpty();
        }
    }

    /// Creates the loader, without reading the backup. The node must not have opened its groups yet.
    public SavedAccessLoader(
            CatalogManifest manifest, SavedTenants backup, ClusterLife life, Path dataDirectory) {
        this.manifest = manifest;
        this.backup = backup;
        this.life = life;
        this.scratch = dataDirectory.resolve("saved-catalog.tmp");
        this.founding = RestoredState.waitingIn(dataDirectory).isWaiting();
    }

    /// Compares this node's member of the first group with the backup.
    ///
    /// @throws IOException if the group is empty, and the backup has a catalog that cannot be read
    public void start(GroupReplica first) throws IOException {
        Start start = Start.of(first, founding);
        pending = start;
        SavedData newest = null;
        try {
            newest = backup.newestCatalog("");
            compare(start, start.catalog, newest);
        } catch (IOException e) {
            if (newest != null && start.empty) {
                throw new IOException(
                        "this cluster is empty, and cannot read from its backup which clients it must refuse (%s). Make the backup readable, restore the cluster, or change backup.to."
                                .formatted(e.getMessage()),
                        e);
            }
            LOG.warn(
                    "cannot read the backup, so the certificate revocations that it records do not apply yet: {} (the node keeps trying; if this persists, check that the backup location is readable, and the keyring if it is encrypted)",
                    e.getMessage());
        }
        PeriodicTask polls =
                PeriodicTask.onThread(
                        Thread.ofVirtual().name("lattice-saved-access"),
                        () -> awaitsLevel ? LEVEL_PAUSE : RETRY_PAUSE,
                        () -> poll(first),
                        e ->
                                LOG.warn(
                                        "cannot yet store the administrators and revocations from the backup in this cluster; will retry: {} (no action is needed unless this persists; then check group g1 with `lattice status`)",
                                        e.toString()));
        task = polls;
        polls.startNow();
    }

    private void poll(GroupReplica first) throws IOException, InterruptedException {
        try {
            if (unstored(manifest.held()) == null && (pending != null || isRefused(first))) {
                compareAgain(first);
            }
        } catch (IOException | StoreUnavailableException e) {
            LOG.debug("the catalog is compared with the backup again", e);
        }
        store(first);
    }

    private static boolean isRefused(GroupReplica first) {
        return Iterables.any(
                first.keyspaces().all(), state -> SavedData.awaitsTakeOver(state.backup()));
    }

    private void compareAgain(GroupReplica first) throws IOException {
        Start start = pending != null ? pending : Start.of(first, false);
        Keyspace now = catalogOf(first);
        String timeline = now.backup().getTimeline();
        // The backup may have found the location first, and have begun a timeline above the saved
        // one.
        boolean left = start.wasSaved() && !timeline.equals(start.catalog.backup().getTimeline());
        compare(start, left ? start.catalog : now, backup.newestCatalog(left ? timeline : ""));
    }

    private void compare(Start start, Keyspace state, @Nullable SavedData newest)
            throws IOException {
        if (newest != null) {
            bind(start, state, newest);
        }
        if (newest != null || !start.wasSaved()) {
            pending = null;
        }
    }

    private static Keyspace catalogOf(GroupReplica first) {
        return first.keyspace(StandaloneManifest.CATALOG_KEYSPACE);
    }

    private void bind(Start start, Keyspace state, SavedData newest) throws IOException {
        CatalogCopy own = manifest.held().copy();

        BackupMark mark = state.backup();
        if (newest.isKnownTo(state) && !newest.hasGrownSince(mark.getSource())) {
            return;
        }
        String point =
                CatalogHistories.SAVED_ACCESS
                        + newest.timeline().id()
                        + "-"
                        + newest.last().revision();
        if (point.equals(readPoint) || CatalogHistories.of(own).containsChanges(point)) {
            return;
        }
        // Unlike a force or a restore, older disks still have a timeline of their own.
        boolean olderDisks = !mark.getTimeline().isEmpty();
        SavedCatalog read =
                backup.readCatalog(newest, olderDisks ? state.revision() : Long.MAX_VALUE, scratch);
        Map<String, ByteString> keys = new HashMap<>(read.keys());
        CatalogCopy saved = history(keys.remove(CatalogKeyspace.CHANGED.toStringUtf8()), newest);
        readPoint = point;
        boolean sameTimeline = mark.getTimeline().equals(newest.timeline().id());
        boolean related =
                start.newLife
                        || sameTimeline
                        || CatalogHistories.of(saved).containsChanges(life.id())
                        || CatalogHistories.areRelated(own, saved);
        // Older disks count their own changes again, but a store that is replaying its log is only
        // behind the node's copy.
        boolean comparable = !olderDisks || own.getRevision() > state.revision();
        if (!related || (comparable && CatalogHistories.contains(own, saved))) {
            return;
        }
        // Another timeline may be a drill's, which must not give this cluster its certificates.
        boolean earlier =
                olderDisks
                        ? sameTimeline
                                && state.revision() == mark.getRevision()
                                && CatalogHistories.contains(saved, own)
                        : CatalogHistories.supersedes(saved, own);
        SavedAccess.Relation ifEarlier =
                start.empty ? SavedAccess.Relation.EMPTY : SavedAccess.Relation.EARLIER;
        SavedAccess access =
                new SavedAccess(
                        CatalogDocuments.empty(StandaloneManifest.GROUP).replacedBy(keys),
                        earlier ? ifEarlier : SavedAccess.Relation.DIVERGED,
                        olderDisks ? read.erasedTenants() : Map.of());
        LOG.warn(
                "the backup has a newer catalog of tenants than this cluster, so the backup's administrators and certificate revocations apply. Check them with `lattice cluster access`.");
        manifest.bind(new Binding(access, saved, point, own.getRevision()));
    }

    /// Version 0.3.0 stores no history, so the revision stands in for it.
    private static CatalogCopy history(@Nullable ByteString stored, SavedData newest)
            throws IOException {
        CatalogCopy.Builder copy = CatalogCopy.newBuilder().setRevision(newest.last().revision());
        return stored == null || stored.isEmpty()
                ? copy.build()
                : copy.setHistory(CatalogHistory.parseFrom(stored)).build();
    }

    private @Nullable Binding unstored(CatalogManifest.Held held) {
        Binding binding = manifest.bindingOf(held.copy());
        return binding == null || binding.equals(stored) ? null : binding;
    }

    /// While a surviving node disputes the catalog, the storing is left to `lattice catalog rebuild`.
    private void store(GroupReplica first) throws IOException, InterruptedException {
        CatalogManifest.Held held = manifest.held();
        Binding binding = unstored(held);
        awaitsLevel =
                binding != null
                        && !(first.has(FeatureLevel.IDENTITIES) && manifest.rivals().isEmpty());
        if (binding != null && !awaitsLevel) {
            // If this change loses against another, that one ends the binding.
            var _ =
                    CatalogKeyspace.store(
                            first,
                            change(held, binding.access),
                            manifest.withBinding(CatalogHistories.of(held.copy())),
                            Blocking.deadline(STORE_TIMEOUT));
            stored = binding;
        }
    }

    private WriteCatalogRequest change(CatalogManifest.Held held, SavedAccess saved)
            throws IOException {
        DocumentDraft draft = manifest.boundDraft(held.copy(), held.documents());
        if (held.documents().isEmpty() && saved.documents().isEmpty()) {
            // The configuration goes on defining the tenants.
            draft.tenants().clear();
        }
        return CatalogKeyspace.request(held.copy(), held.documents().changeTo(draft));
    }

    @Override
    public void close() {
        PeriodicTask polls = task;
        if (polls != null) {
            polls.stop();
        }
    }
}
