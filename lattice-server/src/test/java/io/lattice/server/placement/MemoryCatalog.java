package io.lattice.server.placement;

import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.cp.document.TenantDefaults;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.policy.CompactionPolicy;
import io.lattice.cp.policy.LeaseTtlPolicy;
import io.lattice.cp.policy.QuotaPolicy;
import io.lattice.server.catalog.SeenNames;
import io.lattice.server.simulation.LossyNetwork;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;

/// Keeps a cluster's documents in memory, behind a [LossyNetwork]. Thread-safe.
final class MemoryCatalog implements CatalogStore {
    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final TenantDefaults DEFAULTS =
            new TenantDefaults(
                    new LeaseTtlPolicy(MINUTE, MINUTE, MINUTE),
                    QuotaPolicy.UNLIMITED,
                    MINUTE,
                    new CompactionPolicy.Revisions(1_000));

    private final LossyNetwork network;
    private final SeenNames names;
    private final AtomicReference<Version> current = new AtomicReference<>();

    /// Creates a catalog that reports each manifest that is read to `names`, as a node does.
    MemoryCatalog(LossyNetwork network, SeenNames names, ManifestDocuments documents) {
        this.network = network;
        this.names = names;
        current.set(new Stored(1, documents));
    }

    /// Returns the documents without a call.
    Version current() {
        return Objects.requireNonNull(current.get());
    }

    @Override
    public Version read() {
        Version read = network.carry("the catalog", "Read", this::current);
        var _ = names.update(read.manifest());
        return read;
    }

    private final class Stored implements Version {
        private final long revision;
        private final ManifestDocuments documents;
        private final Manifest manifest;

        Stored(long revision, ManifestDocuments documents) {
            this.revision = revision;
            this.documents = documents;
            this.manifest = documents.manifest(DEFAULTS);
        }

        @Override
        public long revision() {
            return revision;
        }

        @Override
        public DocumentDraft draft() {
            return documents.draft();
        }

        @Override
        public Manifest manifest() {
            return manifest;
        }

        @Override
        public boolean replaceBy(ManifestDocuments edited) {
            return network.carry(
                    "the catalog",
                    "Write",
                    () -> current.compareAndSet(this, new Stored(revision + 1, edited)));
        }
    }
}
