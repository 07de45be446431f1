package io.lattice.gateway.corruption;

import io.lattice.gateway.admission.FairExecutor;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.rpc.MemberIds;
import io.lattice.proto.etcdserverpb.AlarmRequest;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.raft.write.Proposer;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.query.DataPart;
import io.lattice.statemachine.storage.DamagedStoreException;
import io.lattice.statemachine.txn.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Detects data corruption by comparing hashes of the data that the members of a Raft group store,
/// like etcd's corruption checks. It compares at two times, each of which can be disabled:
///
/// - Before this node serves the group. If the node's data differs from another member's and no
///   majority shares its hash, the node remains a voter but does not serve clients. This comparison
///   has a time limit, so it may cover only part of the data.
/// - Periodically while this node is the leader, in rounds that cover all data. The leader raises
///   the tenant's CORRUPT alarm for each member that differs from the majority. If there is no
///   majority, it raises the alarm for member ID 0, which stands for the whole cluster.
///
/// A member with a damaged file takes no part. The failed checksum already proves whose damage it
/// is, and the member stops serving without an alarm.
///
/// An instance is started once and closed once.
public final class CorruptionCheck implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CorruptionCheck.class);

    /// Limit on how long the comparison delays startup. The leader's rounds cover the remaining
    /// data.
    private static final long START_NANOS = TimeUnit.SECONDS.toNanos(2);

    /// A store above this size cannot be compared in that time. It only gets a short sample.
    private static final long LARGE_STORE_BYTES = 64L << 20;

    private static final long SAMPLE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private static final Duration RETRY = Duration.ofSeconds(1);
    private static final long REPORT_NANOS = TimeUnit.MINUTES.toNanos(1);

    /// The pause after each part of the data, as a multiple of the time it took to read the part.
    /// This limits the check to 1% of one processor.
    private static final int REST = 100;

    private final String groupName;
    private final GroupHandle group;
    private final Supplier<List<Tenant>> tenants;
    private final MemberHashes hashes;
    private final Settings settings;
    private final Consumer<Throwable> died;
    private final CompletableFuture<Void> sound = new CompletableFuture<>();
    private final Thread thread =
            Thread.ofVirtual().name("lattice-corruption-check").unstarted(this::run);

    /// Configures when the members' data is compared.
    ///
    /// @param atStart whether to compare before this node serves clients
    /// @param interval the leader's pause between two rounds; 0 disables the rounds
    public record Settings(boolean atStart, Duration interval) {}

    /// Creates the check for one group.
    ///
    /// @param tenants supplies the tenants; called in each round, because they may change
    /// @param scans runs the reads of the data to compare
    /// @param died called if the check fails unexpectedly
    public CorruptionCheck(
            String groupName,
            GroupHandle group,
            Supplier<List<Tenant>> tenants,
            FairExecutor scans,
            Settings settings,
            Consumer<Throwable> died) {
        this.groupName = groupName;
        this.group = group;
        this.tenants = tenants;
        this.hashes = new MemberHashes(group, scans);
        this.settings = settings;
        this.died = died;
        group.hashBy(hashes);
    }

    /// Starts the check. Call it once this node has applied all previously acknowledged writes.
    public void start() {
        thread.start();
    }

    /// Returns a future that completes when this node may serve clients. It never completes if the
    /// check is closed first.
    public CompletableFuture<Void> sound() {
        return sound;
    }

    private void run() {
        try {
            if (settings.atStart()) {
                awaitSoundness();
            }
            hashes.serve();
            sound.complete(null);
            while (settings.interval().isPositive()) {
                Thread.sleep(settings.interval());
                if (group.view().isReadyLeader()) {
                    compareAll();
                }
            }
        } catch (InterruptedException e) {
            LOG.debug("the corruption check of group {} has stopped", groupName, e);
        } catch (RuntimeException | Error e) {
            // The store is closed concurrently when the node stops.
            if (!thread.isInterrupted()) {
                died.accept(e);
            }
        }
    }

    private void awaitSoundness() throws InterruptedException {
        long reportedNanos = System.nanoTime() - REPORT_NANOS;
        while (!group.health().isDamaged()) {
            try {
                String difference = difference();
                if (difference == null) {
                    return;
                }
                group.giveUpLeadership();
                if (System.nanoTime() - reportedNanos >= REPORT_NANOS) {
                    reportedNanos = System.nanoTime();
                    LOG.error(
                            "this node does not serve group {}: {}. If the other members have the correct data, stop this node, empty its data and log directories, and start it again to get their copy. See docs/replace-a-disk.md.",
                            groupName,
                            difference);
                }
            } catch (ExecutionException | RejectedExecutionException e) {
                LOG.warn(
                        "this node's data of group {} can't be compared with the other members' yet; retrying. No action is needed unless it persists. Then check this node's disk, and the members with `lattice status`.",
                        groupName,
                        e);
                giveUpLeadershipIfDamaged(e);
            }
            Thread.sleep(RETRY);
        }
    }

    /// Returns the difference that prevents this node from serving, or null if there is none.
    private @Nullable String difference() throws InterruptedException, ExecutionException {
        long began = System.nanoTime();
        long limit = isLarge() ? SAMPLE_NANOS : START_NANOS;
        // The short limit applies only after one full part of keys, however slow the node is.
        boolean sampled = false;
        String self = group.view().raftId();
        for (Tenant tenant : tenants.get()) {
            DataPart part = DataPart.FIRST;
            while (part != null
                    && group.members().size() > 1
                    && System.nanoTime() - began < (sampled ? limit : START_NANOS)) {
                MemberHashes.Compared found = hashes.compare(tenant.keyspace(), part, false);
                Votes votes = found.votes();
                if (votes.hashes().size() == 1 && !(part instanceof DataPart.Users)) {
                    // No other member returned a hash, and the next part would be no different.
                    // Users and roles are an exception, because older nodes cannot hash them.
                    return null;
                }
                if (!votes.agree() && !votes.isRight(self)) {
                    return "its data for tenant %s differs from the other members'"
                            .formatted(tenant.name());
                }
                sampled |= part instanceof DataPart.Keys && found.rest() instanceof DataPart.Keys;
                part = found.rest();
            }
        }
        return null;
    }

    private boolean isLarge() throws ExecutionException {
        try {
            return group.store().sizeBytes() > LARGE_STORE_BYTES;
        } catch (StoreUnavailableException e) {
            throw new ExecutionException(e);
        }
    }

    private void compareAll() throws InterruptedException {
        for (Tenant tenant : tenants.get()) {
            try {
                compare(tenant);
            } catch (ExecutionException | RejectedExecutionException e) {
                if (e.getCause() instanceof StoreUnavailableException) {
                    LOG.debug(
                            "not comparing: a snapshot is being installed, or the node is stopping",
                            e);
                } else {
                    LOG.warn(
                            "corruption check: the members' data of tenant {} can't be compared; retrying later. No action is needed unless it persists. Then check this node's disk, and the members with `lattice status`.",
                            tenant.name(),
                            e);
                    giveUpLeadershipIfDamaged(e);
                }
            }
        }
    }

    /// Gives up leadership if this node cannot read its own data, so that another node checks it.
    private void giveUpLeadershipIfDamaged(Exception failure) {
        if (failure.getCause() instanceof DamagedStoreException && group.view().isReadyLeader()) {
            LOG.error(
                    "group {}: this node's data is damaged, so it is handing leadership to another member. Check this node's disk. The node normally repairs its data from the other members by itself. Replace its data only if `lattice status` says that it does not: see LatticeStoreDamaged in docs/troubleshooting.md.",
                    groupName);
            group.giveUpLeadership();
        }
    }

    private void compare(Tenant tenant) throws InterruptedException, ExecutionException {
        DataPart part = DataPart.FIRST;
        while (part != null
                && group.members().size() > 1
                && group.view().isReadyLeader()
                && !group.health().isDamaged()
                && !isCorrupt(tenant)) {
            MemberHashes.Compared found = hashes.compare(tenant.keyspace(), part, true);
            if (!found.votes().agree()) {
                report(tenant, found.votes());
                return;
            }
            LOG.debug("{} of {} agree", found.votes().hashes().size(), found.votes().members());
            Thread.sleep(Duration.ofNanos(REST * found.nanos()));
            part = found.rest();
        }
    }

    /// Returns whether to skip a tenant: it already has a CORRUPT alarm, or the store is
    /// unavailable.
    private boolean isCorrupt(Tenant tenant) {
        try (ReadView view = group.store().view()) {
            return view.alarms(tenant.keyspace()).stream()
                    .anyMatch(alarm -> alarm.getAlarm() == AlarmType.CORRUPT);
        } catch (StoreUnavailableException e) {
            LOG.debug("a snapshot is being installed, or the node is stopping", e);
            return true;
        }
    }

    private void report(Tenant tenant, Votes votes) {
        Set<String> odd = votes.odd();
        if (odd.isEmpty()) {
            LOG.error(
                    "the members have different data for tenant {}, and no majority agrees (hashes: {}). Raising the CORRUPT alarm, which stops writes. Save a snapshot from each member before you change anything, and see LatticeMemberCorrupt in docs/troubleshooting.md.",
                    tenant.name(),
                    votes.hashes());
            raise(tenant, 0);
        }
        for (String member : odd) {
            LOG.error(
                    "the data of tenant {} on {} is corrupt: it differs from the majority's. Raising the CORRUPT alarm, which stops writes. Replace that member's data before you disarm the alarm: see LatticeMemberCorrupt in docs/troubleshooting.md.",
                    tenant.name(),
                    member);
            raise(tenant, MemberIds.of(group, member));
        }
        if (odd.contains(group.view().raftId())) {
            group.giveUpLeadership();
        }
    }

    private void raise(Tenant tenant, long member) {
        group.proposer()
                .propose(
                        tenant.route()
                                .command()
                                .setAlarm(
                                        AlarmRequest.newBuilder()
                                                .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                                                .setMemberID(member)
                                                .setAlarm(AlarmType.CORRUPT))
                                .build(),
                        new Proposer.Completion() {
                            @Override
                            public void done(Outcome outcome) {
                                LOG.debug("an alarm was raised: {}", outcome);
                            }

                            @Override
                            public void failed(ProposalFailure failure) {
                                LOG.warn(
                                        "could not raise the CORRUPT alarm, and will retry at the next corruption check: {}"
                                                + " (until then, writes may continue although"
                                                + " the members' data differ: see"
                                                + " LatticeMemberCorrupt in"
                                                + " docs/troubleshooting.md)",
                                        failure);
                            }
                        });
    }

    /// Stops the check.
    @Override
    public void close() {
        thread.interrupt();
    }
}
