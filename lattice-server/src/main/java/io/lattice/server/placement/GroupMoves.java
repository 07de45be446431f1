package io.lattice.server.placement;

import io.grpc.StatusRuntimeException;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.ManifestSource;
import io.lattice.gateway.admission.Route;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.admission.Tenants;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.groups.GroupCalls;
import io.lattice.gateway.groups.GroupHandlers;
import io.lattice.proto.command.ResidenceStep;
import io.lattice.proto.store.Move;
import io.lattice.proto.store.Residence;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.move.Erasure;
import io.lattice.statemachine.move.MoveTurn;
import io.lattice.statemachine.txn.RefusalException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Does the work that the residences in one Raft group need. All of it follows from the replicated
/// state and the manifest, so any later leader can continue it.
///
/// The leader moves tenants away, erases what moves and erasures have left, and records the tenants
/// of a restored store. Every member gives back the disk space of an erased keyspace ([ErasedSpace]).
///
/// [#poll] may be called by any thread. Each job has a thread, and further jobs wait for a later poll.
public final class GroupMoves implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(GroupMoves.class);

    /// The pause between two calls of [#poll].
    public static final Duration POLL_PAUSE = Duration.ofMillis(500);

    /// The limit on the jobs of one group that start a move or clean up.
    private static final int JOBS_MAX = 4;

    /// The pause after a job has failed, or has found that the manifest is outdated.
    private static final Duration RETRY_PAUSE = Duration.ofSeconds(2);

    private final Source source;
    private final ManifestSource manifests;
    private final Supplier<Tenants> tenants;
    private final Map<Integer, Thread> jobs = new ConcurrentHashMap<>();

    // Guarded by this.
    private final ErasedSpace space;
    private boolean closed;

    /// The group that tenants leave, and what its jobs use.
    ///
    /// @param overQuota tests whether a keyspace stores more than its quota
    public record Source(
            String name,
            GroupHandle group,
            GroupCalls groups,
            ClusterCatalog catalog,
            IntPredicate overQuota) {
        /// Applies a step through this node's member, whose store shows the step afterwards.
        Residence apply(int keyspace, ResidenceStep step) throws InterruptedException {
            return GroupHandlers.apply(
                    name, group, keyspace, step, Blocking.deadline(MoveTurn.STEP_TIMEOUT));
        }
    }

    @FunctionalInterface
    private interface Job {
        void run() throws IOException, InterruptedException;
    }

    public GroupMoves(Source source, ManifestSource manifests, Supplier<Tenants> tenants) {
        this.source = source;
        this.space = new ErasedSpace(source.group());
        this.manifests = manifests;
        this.tenants = tenants;
    }

    /// Starts the jobs that are due. Must be called periodically, and after the manifest has changed.
    public synchronized void poll() {
        GroupHandle group = source.group();
        if (closed || !group.has(FeatureLevel.TENANTS)) {
            return;
        }
        boolean leads = group.view().isReadyLeader();
        try {
            List<Keyspace> erased = new ArrayList<>();
            for (Keyspace keyspace : group.store().keyspaces().all()) {
                if (ErasedSpace.isErased(keyspace)) {
                    erased.add(keyspace);
                }
                if (leads) {
                    followResidence(keyspace.id(), keyspace.residence());
                }
            }
            space.follow(erased);
        } catch (StoreUnavailableException e) {
            LOG.debug("a snapshot is being installed", e);
            return;
        }
        if (leads) {
            tenants.get().of(source.name()).forEach(this::followDocument);
        }
    }

    private void followResidence(int keyspace, Residence residence) {
        Move move = residence.getMove();
        if (move.getRunning()
                || (residence.getLeftovers() && move.getEpoch() == residence.getSince())) {
            // Such a tenant may be frozen or unserved, so it does not wait for other jobs.
            start(keyspace, job(keyspace, move.getEpoch(), move.getTarget())::run);
        } else if (residence.getLeftovers()) {
            startIfRoom(keyspace, () -> erase(keyspace, residence.getSince()));
        } else if (residence.getState() == Residence.State.INCOMING) {
            Manifest.Tenant wanted = documentOf(tenants.get().ofKeyspace(keyspace));
            long epoch = residence.getSince();
            if (wanted != null
                    && wanted.stay().since() != epoch
                    && (wanted.stay().moveEpoch() != epoch || wanted.stay().moveTo().isEmpty())) {
                startIfRoom(keyspace, () -> eraseIfAbandoned(keyspace, epoch, wanted.group()));
            }
        }
    }

    private void followDocument(Tenant tenant) {
        Manifest.Tenant wanted = documentOf(tenant);
        if (wanted == null || !wanted.group().equals(source.name())) {
            return;
        }
        Manifest.Stay stay = wanted.stay();
        Keyspace state = source.group().keyspace(tenant.keyspace());
        Route route = Route.of(wanted);
        Residence residence = state.residence();
        if (route.leadsTo(state)) {
            if (!stay.moveTo().isEmpty()
                    && stay.moveEpoch() > state.residence().getSince()
                    && stay.moveEpoch() >= state.residence().getMove().getEpoch()) {
                startIfRoom(state.id(), job(state.id(), stay.moveEpoch(), stay.moveTo())::run);
            }
        } else if (residence.getState() == Residence.State.GONE
                && residence.getSince() == stay.moveEpoch()
                && !stay.moveTo().isEmpty()
                && stay.moveTo().equals(residence.getMove().getTarget())) {
            // A catalog that has gone back in time has forgotten the end of the move.
            startIfRoom(state.id(), job(state.id(), stay.moveEpoch(), stay.moveTo())::run);
        } else if (route.adopts(residence, !state.isUnused())) {
            ResidenceStep.Builder adopt =
                    ResidenceStep.newBuilder().setEpoch(stay.since()).setTenantId(wanted.id());
            adopt.getCreateBuilder().setKeepData(true);
            startIfRoom(state.id(), () -> source.apply(state.id(), adopt.build()));
        }
    }

    /// Returns a tenant as its document has it, without the moves that this node has noted.
    private Manifest.@Nullable Tenant documentOf(@Nullable Tenant tenant) {
        return tenant == null ? null : manifests.current().tenants().get(tenant.name());
    }

    private MoveJob job(int keyspace, long epoch, String target) {
        Tenant tenant = tenants.get().ofKeyspace(keyspace);
        String name = tenant == null ? "of keyspace " + keyspace : tenant.name();
        return new MoveJob(source, name, keyspace, epoch, target);
    }

    private void erase(int keyspace, long epoch) throws IOException, InterruptedException {
        Erasure.ofLeftovers(step -> source.apply(keyspace, step), epoch);
    }

    /// Erases the copy of a move that has failed. The document is only a hint, because it may be
    /// outdated or edited. The log of the group that has the tenant decides.
    private void eraseIfAbandoned(int keyspace, long epoch, String owner)
            throws IOException, InterruptedException {
        Residence original =
                source.groups()
                        .describe(owner, List.of(keyspace), ClusterCatalog.CALL_TIMEOUT)
                        .getKeyspaces(0)
                        .getResidence();
        Move move = original.getMove();
        if (Keyspace.isResident(original)
                && Keyspace.highestEpoch(original) >= epoch
                && !(move.getRunning() && move.getEpoch() == epoch)) {
            erase(keyspace, epoch);
        } else {
            Thread.sleep(RETRY_PAUSE);
        }
    }

    private void startIfRoom(int keyspace, Job job) {
        if (jobs.size() < JOBS_MAX) {
            start(keyspace, job);
        }
    }

    private void start(int keyspace, Job job) {
        if (!jobs.containsKey(keyspace)) {
            Thread thread =
                    Thread.ofPlatform()
                            .name("lattice-mover")
                            .daemon()
                            .unstarted(() -> run(keyspace, job));
            jobs.put(keyspace, thread);
            thread.start();
        }
    }

    private void run(int keyspace, Job job) {
        try {
            try {
                job.run();
            } catch (IOException | StatusRuntimeException | RefusalException e) {
                LOG.info("work on keyspace {} is tried again: {}", keyspace, e.getMessage());
                Thread.sleep(RETRY_PAUSE);
            } catch (RuntimeException e) {
                LOG.error(
                        "moving or cleaning up the tenant in keyspace {} failed, and will be retried. No action is needed unless this repeats. If it does, report a bug with this log.",
                        keyspace,
                        e);
                Thread.sleep(RETRY_PAUSE);
            }
        } catch (InterruptedException e) {
            LOG.debug("the group stops", e);
        } finally {
            jobs.remove(keyspace);
        }
    }

    /// Interrupts the jobs.
    @Override
    public synchronized void close() {
        closed = true;
        jobs.values().forEach(Thread::interrupt);
        space.close();
    }
}
