package io.lattice.server.catalog;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.document.ManifestDifference;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.groups.GroupClient;
import io.lattice.gateway.placement.CatalogStore;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.proto.peer.ReadCatalogRequest;
import io.lattice.proto.peer.WriteCatalogRequest;
import io.lattice.raft.GroupHandle;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reads and writes the catalog in the first group, and keeps this node's [CatalogManifest] up to
/// date with it. A node that changes the catalog tells the others at once. A node that has missed
/// that finds out by its own poll.
///
/// Thread-safe. The poll runs on a virtual thread.
public final class OwnCatalog implements CatalogStore, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(OwnCatalog.class);
    private static final String FIRST = StandaloneManifest.GROUP;
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final Duration POLL_PAUSE = Duration.ofSeconds(2);
    private static final Duration JOIN_PAUSE = Duration.ofMillis(250);
    private static final Duration REMINDER = Duration.ofSeconds(10);

    /// For how long after its confirmation a copy may take members out of a group.
    private static final Duration FRESH = Duration.ofSeconds(10);

    private final CatalogManifest manifest;
    private final GroupClient groups;
    private final Supplier<@Nullable GroupHandle> firstGroup;

    /// Keeps an older response from being taken up after a newer one.
    private final Lock reading = new ReentrantLock();

    private final Thread thread = Thread.ofVirtual().name("lattice-catalog").unstarted(this::poll);
    private volatile long confirmedNanos = System.nanoTime() - FRESH.toNanos();

    /// Creates the catalog.
    ///
    /// @param firstGroup supplies this node's member of the first group, or null if it serves none
    public OwnCatalog(
            CatalogManifest manifest,
            GroupClient groups,
            Supplier<@Nullable GroupHandle> firstGroup) {
        this.manifest = manifest;
        this.groups = groups;
        this.firstGroup = firstGroup;
    }

    /// Waits until the catalog lists a node that is not in the first group. A node that was listed
    /// before does not wait, because it may have groups that need it.
    public void awaitListed(String nodeId, String raftAddress) throws InterruptedException {
        if (manifest.isSaving() && manifest.current().nodes().containsKey(nodeId)) {
            return;
        }
        long remindedNanos = System.nanoTime() - REMINDER.toNanos();
        while (true) {
            String reason;
            try {
                if (read(POLL_PAUSE).manifest().nodes().containsKey(nodeId)) {
                    return;
                }
                reason = "run `lattice node add %s %s`".formatted(nodeId, raftAddress);
            } catch (StatusRuntimeException e) {
                reason = "cluster.join: " + e.getStatus().getDescription();
            }
            if (System.nanoTime() - remindedNanos >= REMINDER.toNanos()) {
                remindedNanos = System.nanoTime();
                LOG.warn("this node waits to be added to the cluster: {}", reason);
            }
            Thread.sleep(JOIN_PAUSE);
        }
    }

    /// Takes up the catalog that this node's own member has, and starts the poll. That member has
    /// caught up by now, so a node that has lost its copy does not serve by its configuration.
    ///
    /// @throws IOException if this version cannot read the catalog
    public void start() throws IOException {
        GroupHandle member = firstGroup.get();
        if (member != null) {
            reading.lock();
            try {
                manifest.accept(
                        CatalogKeyspace.stored(member, manifest.held().copy().getRevision())
                                .build());
            } finally {
                reading.unlock();
            }
        }
        manifest.startSaving();
        thread.start();
    }

    private void poll() {
        try {
            while (true) {
                try {
                    if (needsPoll()) {
                        var _ = read(POLL_PAUSE);
                    }
                } catch (StatusRuntimeException e) {
                    LOG.debug("the catalog was not read", e);
                } catch (RuntimeException e) {
                    LOG.error("the catalog cannot be followed at the moment", e);
                }
                Thread.sleep(POLL_PAUSE);
            }
        } catch (InterruptedException e) {
            LOG.debug("the node stops", e);
        }
    }

    /// A member of a cluster's only group sees every change in its own store.
    private boolean needsPoll() {
        GroupHandle member = firstGroup.get();
        CatalogManifest.Held held = manifest.held();
        return member == null
                || held.manifest().groups().size() > 1
                || member.keyspace(StandaloneManifest.CATALOG_KEYSPACE).revision()
                        != held.copy().getRevision();
    }

    /// Returns whether the first group has confirmed this node's copy within the last seconds.
    public boolean isFresh() {
        return System.nanoTime() - confirmedNanos < FRESH.toNanos();
    }

    @Override
    public Version read() throws InterruptedException {
        return read(TIMEOUT);
    }

    private Version read(Duration timeout) throws InterruptedException {
        long asked = System.nanoTime();
        reading.lockInterruptibly();
        try {
            ReadCatalogRequest request =
                    ReadCatalogRequest.newBuilder()
                            .setKnownRevision(manifest.held().copy().getRevision())
                            .build();
            Duration left = timeout.minusNanos(System.nanoTime() - asked);
            manifest.accept(groups.call(FIRST, GroupsGrpc.getReadCatalogMethod(), request, left));
            confirmedNanos = asked;
            return new Read(manifest.held());
        } catch (IOException e) {
            LOG.error("the catalog is refused, and the one before stays in force", e);
            throw Status.FAILED_PRECONDITION
                    .withDescription("lattice: " + e.getMessage())
                    .withCause(e)
                    .asRuntimeException();
        } finally {
            reading.unlock();
        }
    }

    private final class Read implements Version {
        private final CatalogManifest.Held held;

        Read(CatalogManifest.Held held) {
            this.held = held;
        }

        @Override
        public long revision() {
            return held.copy().getRevision();
        }

        @Override
        public DocumentDraft draft() {
            return held.documents().isEmpty() ? manifest.founding() : held.documents().draft();
        }

        @Override
        public Manifest manifest() {
            return held.manifest();
        }

        @Override
        public boolean replaceBy(ManifestDocuments edited) throws InterruptedException {
            ManifestDifference change = edited.draft().since(held.documents().draft());
            WriteCatalogRequest request =
                    WriteCatalogRequest.newBuilder()
                            .setRevision(revision())
                            .putAllPut(change.put())
                            .addAllDeleted(change.deleted())
                            .build();
            return groups.call(FIRST, GroupsGrpc.getWriteCatalogMethod(), request, TIMEOUT)
                    .getWritten();
        }
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
