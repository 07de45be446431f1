package io.lattice.server.catalog;

import com.google.common.collect.ImmutableList;
import com.google.protobuf.ByteString;
import io.lattice.cp.document.CatalogDocuments;
import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.document.ManifestDifference;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.groups.Blocking;
import io.lattice.proto.peer.CatalogCopy;
import io.lattice.proto.peer.CatalogHistory;
import io.lattice.proto.peer.WriteCatalogRequest;
import io.lattice.raft.ClusterLife;
import io.lattice.raft.GroupHandle;
import io.lattice.server.placement.SavedTenants;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspace;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Gives a first group that has begun empty or was forced the [SavedAccess] of its backup. The node applies that before
/// it serves clients. A virtual thread stores it in the catalog once the group has the feature level.
public final class SavedAccessLoader implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(SavedAccessLoader.class);
    private static final Duration READ_PAUSE = Duration.ofSeconds(5);
    private static final Duration STORE_PAUSE = Duration.ofMillis(250);
    private static final Duration STORE_TIMEOUT = Duration.ofSeconds(5);

    private final CatalogManifest manifest;
    private final SavedTenants backup;
    private final ClusterLife life;
    private final Path scratch;
    private volatile @Nullable Thread thread;

    /// Creates the loader, without reading the backup.
    public SavedAccessLoader(
            CatalogManifest manifest, SavedTenants backup, ClusterLife life, Path dataDirectory) {
        this.manifest = manifest;
        this.backup = backup;
        this.life = life;
        this.scratch = dataDirectory.resolve("saved-catalog.tmp");
    }

    /// Reads the backup if this node's member of the first group may know less.
    ///
    /// @throws IOException if the group is empty, and the backup has a catalog that cannot be read
    public void start(GroupHandle first) throws IOException {
        List<Keyspace> keyspaces = ImmutableList.copyOf(first.store().keyspaces().all());
        boolean empty = keyspaces.stream().allMatch(Keyspace::isUnused);
        boolean forced =
                keyspaces.stream()
                        .anyMatch(state -> state.backup().getSource().getForcedRevision() > 0);
        if (!(empty || forced)
                || CatalogHistories.changesOf(life.id(), manifest.held().copy()) > 0) {
            return;
        }
        boolean exists = false;
        try {
            exists = backup.hasData(StandaloneManifest.CATALOG, "");
            if (exists) {
                SavedAccess saved = load(empty);
                run(() -> store(first, saved));
            }
        } catch (IOException e) {
            if (exists && empty) {
                throw new IOException(
                        "this cluster is empty, and cannot read whom the catalog in its backup refuses: %s. Mend that, restore the cluster, or change backup.to"
                                .formatted(e.getMessage()),
                        e);
            }
            LOG.warn(
                    "the revocations in the backup apply only once it can be read: {}",
                    e.getMessage());
            run(() -> store(first, awaitLoad(empty)));
        }
    }

    private void run(Blocking.Task task) {
        thread =
                Thread.ofVirtual()
                        .name("lattice-saved-access")
                        .start(() -> {
                            try {
                                task.run();
                            } catch (InterruptedException | CancellationException e) {
                                LOG.debug("the node stops", e);
                            }
                        });
    }

    private SavedAccess awaitLoad(boolean empty) throws InterruptedException {
        while (true) {
            Thread.sleep(READ_PAUSE);
            try {
                return load(empty);
            } catch (IOException e) {
                LOG.debug("the catalog in the backup is read again", e);
            }
        }
    }

    private SavedAccess load(boolean empty) throws IOException {
        Map<String, ByteString> keys = new HashMap<>(backup.catalog(scratch));
        ByteString history = keys.remove(CatalogKeyspace.CHANGED.toStringUtf8());
        CatalogCopy copy =
                CatalogCopy.newBuilder()
                        .setHistory(
                                CatalogHistory.parseFrom(
                                        Objects.requireNonNullElse(history, ByteString.EMPTY)))
                        .build();
        CatalogCopy own = manifest.held().copy();
        SavedAccess saved =
                new SavedAccess(
                        copy,
                        CatalogDocuments.empty(StandaloneManifest.GROUP).replacedBy(keys),
                        life.id(),
                        CatalogHistories.changesOf(life.id(), own),
                        empty);
        if (saved.binds(own)) {
            LOG.warn(
                    "the backup has a newer catalog, whose administrators and revocations apply; see `lattice cluster access`");
            manifest.bind(saved);
        }
        return saved;
    }

    /// While a surviving node disputes the catalog, the storing is left to `lattice catalog rebuild`.
    private void store(GroupHandle first, SavedAccess saved) throws InterruptedException {
        if (!saved.documents().draft().groups().isEmpty()) {
            // Such a node gets the time for its next poll.
            Thread.sleep(READ_PAUSE);
        }
        for (CatalogManifest.Held held = manifest.held();
                saved.binds(held.copy());
                held = manifest.held()) {
            try {
                if (first.has(FeatureLevel.IDENTITIES) && manifest.rivals().isEmpty()) {
                    var _ =
                            CatalogKeyspace.store(
                                    first,
                                    change(held, saved),
                                    CatalogHistories.changedBy(
                                            CatalogHistories.SAVED_ACCESS + saved.life(),
                                            CatalogHistories.of(held.copy())),
                                    Blocking.deadline(STORE_TIMEOUT));
                    // The node's copy follows within one poll.
                    Thread.sleep(READ_PAUSE);
                }
            } catch (IOException | RuntimeException e) {
                LOG.warn(
                        "the access of the backup's catalog applies, but is not stored yet: {}",
                        e.getMessage());
                Thread.sleep(READ_PAUSE);
            }
            Thread.sleep(STORE_PAUSE);
        }
    }

    private WriteCatalogRequest change(CatalogManifest.Held held, SavedAccess saved)
            throws IOException {
        DocumentDraft draft = manifest.boundDraft(held.copy(), held.documents());
        if (held.documents().isEmpty() && saved.documents().isEmpty()) {
            // The configuration goes on defining the tenants.
            draft.tenants().clear();
        }
        ManifestDifference change = held.documents().changeTo(draft);
        return WriteCatalogRequest.newBuilder()
                .setRevision(held.copy().getRevision())
                .putAllPut(change.put())
                .addAllDeleted(change.deleted())
                .build();
    }

    @Override
    public void close() {
        Thread running = thread;
        if (running != null) {
            running.interrupt();
        }
    }
}
