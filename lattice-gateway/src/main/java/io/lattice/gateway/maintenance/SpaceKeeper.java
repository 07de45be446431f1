package io.lattice.gateway.maintenance;

import com.google.common.base.Throwables;
import com.google.common.math.LongMath;
import io.lattice.cp.policy.QuotaPolicy.SpaceRecovery;
import io.lattice.gateway.admission.Tenant;
import io.lattice.proto.etcdserverpb.AlarmMember;
import io.lattice.proto.etcdserverpb.AlarmRequest;
import io.lattice.proto.etcdserverpb.AlarmRequest.AlarmAction;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.raft.write.Proposer;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.raft.OnDemandThread;
import io.lattice.statemachine.storage.NoRoomException;
import io.lattice.statemachine.txn.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Measures how much each tenant of a Raft group stores on this node, and enforces the tenant's
/// storage quota. Tenants without a quota are not measured.
///
/// The size differs between replicas, so a replica must not use its own measurement to refuse a
/// write while applying it. Instead, the leader raises the replicated NOSPACE alarm based on its
/// measurement. A tenant can disarm its alarm, so each node also refuses writes before proposing
/// them while the tenant is *full* by the node's own measurement ([SpaceGate]).
///
/// Each measurement gives the tenant an *allowance* on this node: what is left of its quota, and a margin.
/// Writes beyond the allowance wait for the next measurement, so that a fast writer cannot outrun the polls.
///
/// While a tenant is over its quota, a node reclaims the tenant's disk space after each compaction,
/// because only administrators may defragment. etcd reuses the space that a compaction frees,
/// whereas RocksDB keeps it as garbage for a while. A node therefore reclaims space before it
/// trusts its own measurement, unless the alarm confirms the measurement. The leader does not wait
/// for that once the tenant has twice its quota. If the tenant's policy asks for automatic
/// recovery, the leader clears the alarm once the tenant stores at most 90% of its quota.
///
/// [#poll] must be called by one thread at a time. Reclaiming runs on a thread of its own.
public final class SpaceKeeper implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SpaceKeeper.class);

    /// The pause between two calls of [#poll].
    public static final Duration POLL_PAUSE = Duration.ofMillis(500);

    /// The pause while the group is written to.
    public static final Duration WRITING_PAUSE = Duration.ofMillis(200);

    /// Effectively no timeout. A proposal that is not applied fails with its own timeout.
    private static final Duration UNBOUNDED = Duration.ofDays(1);

    /// The minimum time between flushes. A flush makes the measurement exact, but creates a small
    /// table file each time.
    private static final long FLUSH_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);

    /// The margin of an allowance is the quota divided by this number, but at least [#MARGIN_BYTES_MIN].
    /// Without it, the writes of a tenant near its quota would wait for every flush.
    private static final int MARGIN_DIVISOR = 8;

    private static final long MARGIN_BYTES_MIN = 256 << 10;

    /// The fraction of the quota to which usage must fall before the alarm is cleared
    /// automatically. Without this margin, writes would soon be refused again.
    private static final double RECOVERED = 0.9;

    /// The pause after a reclaim, as a multiple of its duration. A tenant can compact at any rate.
    private static final int RECLAIM_PAUSE_FACTOR = 4;

    /// The multiple of its quota that a tenant may reach while garbage waits to be reclaimed.
    private static final int GARBAGE_FACTOR = 2;

    /// How long a tenant may be over its quota while [HoldKeeper] frees the compacted history that
    /// its backup holds.
    static final long HOLD_WAIT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final GroupHandle group;
    private final SpaceReclaimer reclaimer;
    private final LongSupplier memberId;
    private final Supplier<List<Tenant>> tenants;
    private final Map<Integer, Space> spaces = new ConcurrentHashMap<>();

    /// The writes that wait for an allowance. The limit on calls in flight bounds their number.
    private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();

    private final ExecutorService reclaims = OnDemandThread.named("lattice-reclaim");
    private long flushedNanos = System.nanoTime() - FLUSH_INTERVAL_NANOS;

    /// Creates the quota enforcement for one group.
    ///
    /// @param tenants supplies the tenants; called on each poll, because quotas may change
    /// @param memberId supplies the member ID under which alarms are raised
    public SpaceKeeper(
            GroupHandle group,
            SpaceReclaimer reclaimer,
            Supplier<List<Tenant>> tenants,
            LongSupplier memberId) {
        this.group = group;
        this.reclaimer = reclaimer;
        this.memberId = memberId;
        this.tenants = tenants;
    }

    /// Measures each tenant, and raises or clears its alarm. Must be called periodically.
    public void poll() {
        try {
            StateStore store = group.store();
            List<Tenant> present = tenants.get();
            spaces.keySet()
                    .retainAll(present.stream().map(Tenant::keyspace).collect(Collectors.toSet()));
            for (Tenant tenant : present) {
                if (tenant.quota().storedBytes() == 0) {
                    spaces.remove(tenant.keyspace());
                } else {
                    Space space = spaces.get(tenant.keyspace());
                    if (space == null || space.tenant.route().since() != tenant.route().since()) {
                        space = new Space(tenant);
                        spaces.put(tenant.keyspace(), space);
                    }
                    space.follow(tenant);
                    poll(store, space);
                }
            }
        } catch (StoreUnavailableException e) {
            // A snapshot is being installed, or the node stops.
            LOG.debug("not measuring what tenants store", e);
        }
        wakeWaiting();
    }

    /// A write that has to wait again is left for the next poll.
    private void wakeWaiting() {
        for (int left = waiting.size(); left > 0; left--) {
            Runnable write = waiting.poll();
            if (write != null) {
                write.run();
            }
        }
    }

    /// Takes a write's size from its tenant's allowance, or returns false if that is used up. May be
    /// called from any thread.
    boolean admit(Tenant tenant, long bytes) {
        if (tenant.quota().storedBytes() == 0) {
            return true;
        }
        Space space = spaces.get(tenant.keyspace());
        if (space == null) {
            // The first poll is still to come.
            space = spaces.computeIfAbsent(tenant.keyspace(), _ -> new Space(tenant));
        }
        return space.allowanceBytes.getAndAdd(-bytes) > 0;
    }

    /// Runs a task, which must not block, after the next poll. May be called from any thread.
    void afterNextPoll(Runnable task) {
        waiting.add(task);
    }

    private void poll(StateStore store, Space space) {
        Keyspace state = store.keyspaces().get(space.tenant.keyspace());
        List<AlarmMember> alarms = alarms(state);
        boolean leads = group.view().isReadyLeader();
        boolean reclaimed = space.hasReclaimed(state);
        boolean over;
        synchronized (space) {
            boolean wasOver = space.over;
            over = measure(store, space, state.revision());
            if (!wasOver) {
                space.overNanos = System.nanoTime();
            }
            if (over
                    && !space.full
                    && alarms.isEmpty()
                    && state.holdsCompactedHistory()
                    && System.nanoTime() - space.overNanos < HOLD_WAIT_NANOS) {
                return;
            }
            space.verified &= over;
            space.full =
                    over
                            && (space.full
                                    || reclaimed
                                    || space.verified
                                    || !alarms.isEmpty()
                                    || (leads && isFarOver(store, space.tenant)));
        }
        boolean recovers =
                leads
                        && !alarms.isEmpty()
                        && space.tenant.quota().spaceRecovery() == SpaceRecovery.AUTOMATIC;
        if (!reclaimed && (over || recovers)) {
            reclaimInBackground(space);
        }
        if (space.proposing) {
            return;
        }
        if (!alarms.isEmpty()) {
            space.alarmRevision = state.revision();
            if (recovers && reclaimed) {
                clearIfRecovered(store, space, alarms);
            }
        } else if (!over) {
            space.alarmRevision = Space.NONE;
        } else if (leads
                && space.full
                && (space.alarmRevision == Space.NONE
                        || (reclaimed && space.alarmRevision != state.revision()))) {
            LOG.warn(
                    "tenant {} exceeds its storage quota of {} bytes, so its writes are refused with the NOSPACE alarm. Free space or raise the quota, and then disarm the alarm: see docs/free-space.md.",
                    space.tenant.name(),
                    space.tenant.quota().storedBytes());
            propose(space, AlarmAction.ACTIVATE, memberId.getAsLong(), () -> {});
        }
    }

    private static boolean isFarOver(StateStore store, Tenant tenant) {
        return store.keyspaceBytes(tenant.keyspace(), false) / GARBAGE_FACTOR
                > tenant.quota().storedBytes();
    }

    private static List<AlarmMember> alarms(Keyspace state) {
        return state.alarms().stream()
                .filter(alarm -> alarm.getAlarm() == AlarmType.NOSPACE)
                .toList();
    }

    /// Returns whether a tenant is over its quota. One that is below it is measured only after a
    /// change; leases take space without changing the revision.
    private boolean measure(StateStore store, Space space, long revision) {
        int leases = store.leaseCount(space.tenant.keyspace());
        if (space.over
                || space.unsure
                || revision != space.measuredRevision
                || leases != space.measuredLeases) {
            space.measuredRevision = revision;
            space.measuredLeases = leases;
            space.over = isOver(store, space);
        }
        if (!space.unsure) {
            space.renewAllowance();
        }
        return space.over;
    }

    /// Returns whether a tenant stores more than its quota, garbage included. May be called from
    /// any thread.
    public boolean isOver(int keyspace) {
        Space space = spaces.get(keyspace);
        return space != null && space.over;
    }

    /// Returns whether a tenant's writes must be refused. May be called from any thread.
    public boolean isFull(int keyspace) {
        Space space = spaces.get(keyspace);
        return space != null && space.full;
    }

    /// Raises the alarm for a refused write, as etcd does, unless space is about to be reclaimed.
    /// May be called from any thread.
    ///
    /// @param then runs afterwards, whether or not the alarm was raised
    void raiseAlarm(int keyspace, Runnable then) {
        Space space = spaces.get(keyspace);
        if (space != null && lacksAlarm(space)) {
            propose(space, AlarmAction.ACTIVATE, memberId.getAsLong(), then);
        } else {
            then.run();
        }
    }

    private boolean lacksAlarm(Space space) {
        try {
            Keyspace state = group.store().keyspaces().get(space.tenant.keyspace());
            return space.hasReclaimed(state) && alarms(state).isEmpty();
        } catch (StoreUnavailableException e) {
            LOG.debug("a snapshot is being installed", e);
            return false;
        }
    }

    /// Returns whether a tenant exceeds its quota. The size of data in memory is only an estimate,
    /// so that data is flushed first if the result depends on it.
    private boolean isOver(StateStore store, Space space) {
        int keyspace = space.tenant.keyspace();
        long quota = space.tenant.quota().storedBytes();
        space.unsure = false;
        space.storedBytes = store.keyspaceBytes(keyspace, true);
        if (space.storedBytes <= quota) {
            return false;
        }
        if (store.keyspaceBytes(keyspace, false) > quota) {
            return true;
        }
        long now = System.nanoTime();
        if (now - flushedNanos < FLUSH_INTERVAL_NANOS) {
            space.unsure = true;
            return false;
        }
        flushedNanos = now;
        // The open view keeps a snapshot installation from closing the store during the flush.
        try (ReadView _ = store.view()) {
            store.flush();
        }
        space.storedBytes = store.keyspaceBytes(keyspace, false);
        return space.storedBytes > quota;
    }

    /// Reclaims a tenant's space as [SpaceReclaimer#reclaim] does. When the future completes,
    /// writes are accepted again if the tenant is below its quota. May be called from any thread.
    CompletableFuture<Void> reclaim(Tenant tenant, Executor executor, Duration patience) {
        long released = group.keyspace(tenant.keyspace()).releasedRevision();
        return reclaimer
                .reclaim(tenant.route(), executor, patience)
                .thenAccept(whole -> {
                    Space space = spaces.get(tenant.keyspace());
                    if (space != null) {
                        synchronized (space) {
                            space.full &=
                                    group.store().keyspaceBytes(tenant.keyspace(), false)
                                            > space.tenant.quota().storedBytes();
                            if (whole) {
                                space.verified = true;
                                space.lacksRoom = false;
                                space.reclaimedRevision = released;
                            }
                        }
                    }
                });
    }

    private void reclaimInBackground(Space space) {
        long began = System.nanoTime();
        if (space.reclaiming || began - space.nextReclaimNanos < 0) {
            return;
        }
        CompletableFuture<Void> reclaimed = reclaim(space.tenant, reclaims, UNBOUNDED);
        space.reclaiming = true;
        var _ =
                reclaimed.whenComplete((_, e) -> {
                    long now = System.nanoTime();
                    space.nextReclaimNanos = now + RECLAIM_PAUSE_FACTOR * (now - began);
                    space.reclaiming = false;
                    if (e != null && Throwables.getRootCause(e) instanceof NoRoomException cause) {
                        giveUpReclaiming(space, cause);
                    } else if (e != null) {
                        LOG.debug(
                                "the space of tenant {} could not be reclaimed, it is tried again",
                                space.tenant.name(),
                                e);
                    }
                });
    }

    /// While the disk is too full to remove a tenant's garbage, that garbage counts against its quota.
    private static void giveUpReclaiming(Space space, NoRoomException cause) {
        synchronized (space) {
            space.verified = true;
        }
        if (!space.lacksRoom) {
            space.lacksRoom = true;
            LOG.warn(
                    "cannot reclaim the disk space of deleted data of tenant {}: {}",
                    space.tenant.name(),
                    cause.getMessage());
        }
    }

    private void clearIfRecovered(StateStore store, Space space, List<AlarmMember> alarms) {
        long stored = store.keyspaceBytes(space.tenant.keyspace(), false);
        if (stored > RECOVERED * space.tenant.quota().storedBytes()) {
            return;
        }
        LOG.info(
                "tenant {} now stores {} bytes, so its writes are accepted again",
                space.tenant.name(),
                stored);
        for (AlarmMember alarm : alarms) {
            propose(space, AlarmAction.DEACTIVATE, alarm.getMemberID(), () -> {});
        }
    }

    private void propose(Space space, AlarmAction action, long member, Runnable then) {
        space.proposing = true;
        group.proposer()
                .propose(
                        space.tenant
                                .route()
                                .command()
                                .setAlarm(
                                        AlarmRequest.newBuilder()
                                                .setAction(action)
                                                .setMemberID(member)
                                                .setAlarm(AlarmType.NOSPACE))
                                .build(),
                        new Proposer.Completion() {
                            @Override
                            public void done(Outcome outcome) {
                                if (outcome instanceof Outcome.Applied applied) {
                                    // As in etcd, a disarmed alarm returns with the next write
                                    // unless space is freed.
                                    space.alarmRevision = applied.revision();
                                }
                                space.proposing = false;
                                then.run();
                            }

                            @Override
                            public void failed(ProposalFailure failure) {
                                LOG.debug("an alarm was not set, it is tried again: {}", failure);
                                space.proposing = false;
                                then.run();
                            }
                        });
    }

    /// Stops reclaiming. The proposer and the store are responsible for ending work in flight.
    @Override
    public void close() {
        reclaims.shutdownNow();
        spaces.values().forEach(space -> space.allowanceBytes.set(Long.MAX_VALUE));
        wakeWaiting();
    }

    /// The quota state of one tenant. The polling thread owns the fields that are not volatile.
    private static final class Space {
        private static final long NONE = Long.MIN_VALUE;

        private final AtomicLong allowanceBytes = new AtomicLong();
        private volatile Tenant tenant;
        private long storedBytes;
        private long measuredRevision = NONE;
        private int measuredLeases;
        private boolean unsure;
        private volatile boolean over;
        private long overNanos;

        /// Written under the monitor.
        private volatile boolean full;

        /// Whether the tenant has stayed over its quota since a reclaim. Written under the monitor.
        private volatile boolean verified;

        /// The last revision at which the alarm was active, while the tenant has been over its
        /// quota.
        private volatile long alarmRevision = NONE;

        private volatile long reclaimedRevision;
        private volatile long nextReclaimNanos = System.nanoTime();
        private volatile boolean reclaiming;
        private volatile boolean lacksRoom;
        private volatile boolean proposing;

        Space(Tenant tenant) {
            this.tenant = tenant;
            allowanceBytes.set(marginBytes());
        }

        void renewAllowance() {
            long left = Math.max(0, tenant.quota().storedBytes() - storedBytes);
            allowanceBytes.set(LongMath.saturatedAdd(left, marginBytes()));
        }

        private long marginBytes() {
            return Math.max(MARGIN_BYTES_MIN, tenant.quota().storedBytes() / MARGIN_DIVISOR);
        }

        /// Returns whether the space that compactions have freed has been reclaimed on this node.
        boolean hasReclaimed(Keyspace state) {
            return state.releasedRevision() <= reclaimedRevision;
        }

        /// Updates the tenant's settings. A changed quota forces another measurement.
        @SuppressWarnings("ReferenceEquality") // usually the same object, so skip equals
        void follow(Tenant now) {
            if (now != tenant && !now.quota().equals(tenant.quota())) {
                measuredRevision = NONE;
                alarmRevision = NONE;
            }
            tenant = now;
        }
    }
}
