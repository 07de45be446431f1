package io.lattice.server.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.groups.Blocking;
import io.lattice.raft.ClusterLife;
import io.lattice.raft.GroupReplica;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.placement.CatalogStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import org.awaitility.Awaitility;

/// The catalog in one real store, as [OwnCatalog] offers it, but without other nodes and without a poll.
public record StoredCatalog(CatalogManifest manifests, GroupReplica group, ClusterLife life)
        implements CatalogStore {

    /// Returns the manifest of a node that has not read its store yet.
    public static CatalogManifest manifestOf(LatticeConfig config) throws IOException {
        return OwnManifests.open(config).source();
    }

    @Override
    public Version read() {
        try {
            assertThat(
                            manifests.accept(
                                    CatalogKeyspace.stored(group, manifests.request())
                                            .setLife(life.current())
                                            .build()))
                    .isTrue();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        CatalogManifest.Held held = manifests.held();
        return new Version() {
            @Override
            public long revision() {
                return held.copy().getRevision();
            }

            @Override
            public DocumentDraft draft() {
                return manifests.boundDraft(held.copy(), held.documents());
            }

            @Override
            public Manifest manifest() {
                return held.manifest();
            }

            @Override
            public boolean replaceBy(ManifestDocuments edited) throws InterruptedException {
                return CatalogKeyspace.store(
                                group,
                                CatalogKeyspace.request(
                                        held.copy(),
                                        edited.draft().since(held.documents().draft())),
                                CatalogHistories.changedBy(
                                        life.id(),
                                        manifests.withBinding(CatalogHistories.of(held.copy()))),
                                Blocking.deadline(Duration.ofMinutes(1)))
                        .getWritten();
            }
        };
    }

    /// Waits until a [SavedAccessLoader] has stored what it has found, and has compacted the catalog.
    public void awaitSavedAccess() {
        SavedAccessLoader.Binding binding = manifests.bindingOf(manifests.held().copy());
        if (binding != null) {
            Awaitility.await("the saved access")
                    .pollInSameThread()
                    .pollInterval(Duration.ofMillis(1))
                    .atMost(Duration.ofMinutes(1))
                    .until(() ->
                            group.keyspace(StandaloneManifest.CATALOG_KEYSPACE).compactRevision()
                                    > binding.revision());
            var _ = read();
        }
    }
}
