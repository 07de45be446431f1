package io.lattice.server.adoption;

import io.grpc.StatusRuntimeException;
import io.lattice.gateway.admission.Tenant;
import io.lattice.proto.store.Adoption;
import io.lattice.raft.GroupHandle;
import io.lattice.server.admin.HostedTenant;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.txn.RefusalException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs the work that the adoptions in one Raft group need. Every member keeps a link to etcd. The leader follows etcd
/// or deletes a cancelled copy. Thread-safe.
public final class GroupAdoptions implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(GroupAdoptions.class);

    /// The pause between two calls of [#poll].
    public static final Duration POLL_PAUSE = Duration.ofMillis(500);

    private final GroupHandle group;
    private final Supplier<List<Tenant>> tenants;
    private final AdoptionResources resources;
    private final IntPredicate overQuota;

    // Guarded by this.
    private final Map<Work, Thread> jobs = new HashMap<>();
    private final Map<Long, SourceLink> links = new HashMap<>();
    private boolean closed;

    private record Work(AdoptedTenant tenant, boolean cancelled) {}

    /// Creates the worker of one group.
    ///
    /// @param overQuota tests whether a keyspace may store no more
    public GroupAdoptions(
            GroupHandle group,
            Supplier<List<Tenant>> tenants,
            AdoptionResources resources,
            IntPredicate overQuota) {
        this.group = group;
        this.tenants = tenants;
        this.resources = resources;
        this.overQuota = overQuota;
    }

    /// Starts the jobs that are due, and stops the outdated ones. Must be called periodically.
    public synchronized void poll() {
        if (closed) {
            return;
        }
        Set<Work> present = new HashSet<>();
        for (Tenant tenant : tenants.get()) {
            Keyspace state = group.keyspace(tenant.keyspace());
            if (state.residence().hasAdoption()) {
                Adoption adoption = state.residence().getAdoption();
                AdoptedTenant adopted =
                        AdoptedTenant.of(new HostedTenant(tenant, group), adoption.getId());
                present.add(new Work(adopted, adoption.getCancelled()));
                links.computeIfAbsent(adopted.id(), _ -> openLink(adopted, tenant.group()));
            }
        }
        closeLinksExcept(present);
        Set<Work> due = !present.isEmpty() && group.view().isReadyLeader() ? present : Set.of();
        jobs.values().removeIf(thread -> !thread.isAlive());
        jobs.forEach((work, thread) -> {
            if (!due.contains(work)) {
                thread.interrupt();
            }
        });
        due.forEach(work -> jobs.computeIfAbsent(work, this::start));
    }

    private SourceLink openLink(AdoptedTenant tenant, String groupName) {
        SourceLink link = new SourceLink(tenant, resources, groupName);
        resources.links().add(tenant.id(), link);
        return link;
    }

    private void closeLinksExcept(Set<Work> present) {
        Map.copyOf(links)
                .forEach((id, link) -> {
                    if (present.stream().noneMatch(work -> work.tenant().id() == id)) {
                        links.remove(id);
                        resources.links().remove(link);
                        link.close();
                    }
                });
    }

    private Thread start(Work work) {
        Runnable job =
                work.cancelled()
                        ? () -> delete(work.tenant())
                        : new AdoptionJob(
                                work.tenant(),
                                resources,
                                Objects.requireNonNull(links.get(work.tenant().id())),
                                overQuota);
        return Thread.ofPlatform().name("lattice-adopt").daemon().start(job);
    }

    private static void delete(AdoptedTenant tenant) {
        try {
            while (tenant.cancelSome()) {
                LOG.trace("tenant {} has more to delete", tenant.name());
            }
        } catch (InterruptedException | StatusRuntimeException | RefusalException e) {
            LOG.debug(
                    "the rest of the copy in tenant {} is left to the next poll or leader",
                    tenant.name(),
                    e);
        }
    }

    /// Interrupts the jobs, and closes the links.
    @Override
    public synchronized void close() {
        closed = true;
        jobs.values().forEach(Thread::interrupt);
        closeLinksExcept(Set.of());
    }
}
