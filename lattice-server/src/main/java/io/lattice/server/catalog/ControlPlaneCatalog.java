package io.lattice.server.catalog;

import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.lattice.cp.agent.CpAgent;
import io.lattice.cp.cache.CacheState;
import io.lattice.cp.client.ControlPlaneClient;
import io.lattice.cp.client.ControlPlaneException;
import io.lattice.cp.client.Reading;
import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.document.ManifestDifference;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.cp.document.Restrictions;
import io.lattice.cp.document.TenantDefaults;
import io.lattice.cp.manifest.Manifest;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.groups.GroupsService;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.server.config.LatticeConfig;
import java.util.SortedSet;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/// Reads and writes the documents in the control plane, with the node's own credentials for it.
/// Thread-safe.
final class ControlPlaneCatalog implements FollowedCatalog, AutoCloseable {
    private final CpAgent agent;
    private final ControlPlaneClient client;
    private final TenantDefaults defaults;
    private final LatticeConfig config;

    /// Only one thread may use the client at a time.
    private final Lock lock = new ReentrantLock();

    /// Creates the catalog, which owns and closes the client.
    ControlPlaneCatalog(
            CpAgent agent,
            ControlPlaneClient client,
            TenantDefaults defaults,
            LatticeConfig config) {
        this.config = config;
        this.agent = agent;
        this.client = client;
        this.defaults = defaults;
    }

    @Override
    public void addTo(GroupsService service) {
        service.handle(
                GroupsGrpc.getRebuildCatalogMethod(),
                (_, _) -> {
                    throw Status.FAILED_PRECONDITION
                            .withDescription(
                                    "lattice: this cluster uses a control plane, so it has no catalog of its own to rebuild. Change its manifest with `lattice cp apply`.")
                            .asRuntimeException();
                });
    }

    /// Does nothing, because the agent runs for as long as the manifests are open.
    @Override
    public void start() {}

    @Override
    public void stop() {}

    @Override
    public void refresh(Deadline deadline) throws InterruptedException {
        Blocking.await(agent.refresh(), deadline);
    }

    @Override
    public boolean isFresh() {
        return agent.state() == CacheState.FRESH;
    }

    /// Returns true, because a control plane's manifest has its own limits of age.
    @Override
    public boolean isCurrent(boolean confirmed) {
        return true;
    }

    @Override
    public Version read() throws InterruptedException {
        Reading reading;
        lock.lockInterruptibly();
        try {
            reading = client.read();
        } catch (ControlPlaneException e) {
            throw unavailable(e);
        } finally {
            lock.unlock();
        }
        return switch (ManifestDocuments.parse(reading.values())) {
            case ManifestDocuments.Outcome.Good(ManifestDocuments documents) ->
                    new Read(reading, documents, documents.manifest(defaults));
            case ManifestDocuments.Outcome.Refused refused ->
                    throw Status.FAILED_PRECONDITION
                            .withDescription(
                                    "lattice: the control plane's manifest is invalid. Correct it with `lattice cp apply`. The problem: "
                                            + refused.problems().getFirst())
                            .asRuntimeException();
        };
    }

    /// Returns whether the tenants' certificates can write to the control plane.
    boolean isExposed() throws ControlPlaneException {
        return ExposedControlPlane.isExposed(config, client);
    }

    private static StatusRuntimeException unavailable(ControlPlaneException failure) {
        return Status.UNAVAILABLE
                .withDescription(
                        "lattice: a request to the control plane has failed. Check the control plane with `lattice cp show`, and try again. The cause: "
                                + failure.getMessage())
                .withCause(failure)
                .asRuntimeException();
    }

    private final class Read implements Version {
        private final Reading reading;
        private final ManifestDocuments documents;
        private final Manifest manifest;

        Read(Reading reading, ManifestDocuments documents, Manifest manifest) {
            this.reading = reading;
            this.documents = documents;
            this.manifest = manifest;
        }

        @Override
        public long revision() {
            return reading.revision();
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
        public boolean replaceBy(ManifestDocuments edited) throws InterruptedException {
            ManifestDifference change = edited.draft().since(documents.draft());
            // The client detects concurrent puts by itself, but not concurrent deletions.
            SortedSet<String> rests = edited.neededBy(change.put().keySet());
            rests.addAll(change.put().keySet());
            rests.addAll(change.deleted());
            lock.lockInterruptibly();
            try {
                if (!Restrictions.added(documents.tenants(), edited.tenants()).isEmpty()
                        && isExposed()) {
                    throw Status.FAILED_PRECONDITION
                            .withDescription(
                                    "lattice: cannot add identities or server names, because %s. %s"
                                            .formatted(
                                                    ExposedControlPlane.CAUSE,
                                                    ExposedControlPlane.ADVICE))
                            .asRuntimeException();
                }
                return client.commit(reading, rests, change.put(), change.deleted()).isPresent();
            } catch (ControlPlaneException e) {
                throw unavailable(e);
            } finally {
                lock.unlock();
            }
        }
    }

    @Override
    public void close() {
        client.close();
    }
}
