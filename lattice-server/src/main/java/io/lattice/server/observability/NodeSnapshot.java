package io.lattice.server.observability;

import io.lattice.cp.cache.CacheState;
import io.lattice.proto.admin.AdoptionStatus;
import io.lattice.proto.etcdserverpb.AlarmMember;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.proto.peer.Sickness;
import io.lattice.statemachine.keyspace.Operations;
import io.lattice.statemachine.storage.QuotaSize;
import io.lattice.statemachine.watch.WatchCensus;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The state of a node at one instant, as shown by the metrics and the status page. `lattice status` gets its groups
/// and tenants too. It is unrelated
/// to Raft snapshots.
///
/// @param groups the Raft groups on this node, sorted by name
/// @param tenants the tenants of those groups, with the default tenant first
/// @param leases the number of leases of all tenants
/// @param watchStreams the number of open watch streams
/// @param watchers the watchers on those streams
/// @param hostedTenants the number of tenants on this node, of which `tenants` may be only a part
public record NodeSnapshot(
        Identity identity,
        List<Group> groups,
        ControlPlane controlPlane,
        Storage storage,
        List<Tenant> tenants,
        int hostedTenants,
        int leases,
        int watchStreams,
        WatchCensus watchers) {

    public NodeSnapshot {
        groups = List.copyOf(groups);
        tenants = List.copyOf(tenants);
    }

    /// The state of one Raft group on this node.
    ///
    /// @param durability the mode that determines when writes are acknowledged: "quorum", "sync" or
    ///     "async"
    /// @param sickness null if this node's member is healthy
    /// @param damagedNodes the nodes whose stores of this group are known to be damaged, and what
    ///     each does about that
    /// @param repaired when this node last repaired its store of the group; null if it never has
    public record Group(
            String name,
            Consensus consensus,
            String durability,
            @Nullable Sickness sickness,
            Map<String, Sickness.Repair> damagedNodes,
            int featureLevel,
            @Nullable Instant repaired) {}

    /// Returns the Raft state of the only group, or an aggregate of several groups. The aggregate
    /// has a leader only if every group has one, and is a listener (non-voting replica) only if the
    /// node is one in every group. Counts are summed, and each peer has its largest lag. The log
    /// positions are those of the first group. A node without groups has no leader.
    public Consensus consensus() {
        if (groups.isEmpty()) {
            return Consensus.NONE;
        }
        Consensus first = groups.getFirst().consensus();
        if (groups.size() == 1) {
            return first;
        }
        List<Consensus> all = groups.stream().map(Group::consensus).toList();
        Map<String, Member> members = new TreeMap<>();
        all.forEach(consensus ->
                consensus
                        .members()
                        .forEach(member -> members.merge(member.nodeId(), member, Member::worse)));
        return new Consensus(
                all.stream().allMatch(c -> c.leader() != null) ? first.leader() : null,
                all.stream().anyMatch(Consensus::leading),
                all.stream().allMatch(Consensus::listening),
                all.stream().allMatch(Consensus::canLinearize),
                first.term(),
                first.log(),
                all.stream().mapToLong(Consensus::leaderChanges).sum(),
                all.stream().mapToInt(Consensus::pendingProposals).sum(),
                List.copyOf(members.values()));
    }

    /// The identity, versions and shutdown state of the reporting node.
    ///
    /// @param memberId the member id in hexadecimal, as etcd prints it; empty until the node has a
    ///     group
    /// @param version the version of Lattice
    /// @param etcdVersion the etcd version whose behaviour Lattice implements
    /// @param drain the node's shutdown state
    public record Identity(
            String cluster,
            String nodeId,
            String memberId,
            String version,
            String etcdVersion,
            Drain drain) {}

    /// The shutdown state of a node, which determines whether it accepts calls.
    public enum Drain {
        /// The node accepts calls.
        SERVING(0),
        /// The node is stopping. It rejects further calls and lets calls in flight finish.
        DRAINING(1),
        /// The node has stopped.
        STOPPED(2);

        private final int value;

        Drain(int value) {
            this.value = value;
        }

        /// Returns the value that the metric reports for this state.
        public int value() {
            return value;
        }
    }

    /// The Raft state of one group, as this node sees it.
    ///
    /// @param leader the leader's node id; null if no leader is known
    /// @param listening whether this node is a listener (a non-voting replica)
    /// @param canLinearize whether a recent probe showed that linearizable reads succeed
    /// @param log the positions in the Raft log
    /// @param leaderChanges the number of leaders seen after the first
    /// @param pendingProposals the number of commands waiting to be proposed
    public record Consensus(
            @Nullable String leader,
            boolean leading,
            boolean listening,
            boolean canLinearize,
            long term,
            Log log,
            long leaderChanges,
            int pendingProposals,
            List<Member> members) {
        private static final Consensus NONE =
                new Consensus(null, false, false, false, 0, new Log(0, 0, 0, 0), 0, 0, List.of());

        public Consensus {
            members = List.copyOf(members);
        }
    }

    /// The indexes of the last appended, flushed, committed and applied entries of a Raft log.
    public record Log(long last, long flushed, long committed, long applied) {}

    /// One member of a Raft group, as this node sees it.
    ///
    /// @param listener whether the member is a non-voting replica
    /// @param lagEntries the number of entries by which the member trails this node's log; null if
    ///     this node is not the leader, and for this node itself
    public record Member(
            String nodeId,
            String raftAddress,
            List<String> clientUrls,
            boolean listener,
            @Nullable Long lagEntries) {
        public Member {
            clientUrls = List.copyOf(clientUrls);
        }

        private Member worse(Member other) {
            boolean less =
                    lagEntries == null
                            || (other.lagEntries != null && other.lagEntries > lagEntries);
            return less ? other : this;
        }
    }

    /// The state of this node's cached manifest, the control plane's description of the tenants and
    /// Raft groups.
    ///
    /// @param ageSeconds the time since the manifest was last confirmed; 0 in standalone mode
    /// @param routingEpoch the version of the default tenant's routing
    /// @param manifestDigest the digest of the manifest in force
    /// @param refusing whether this node has rejected the control plane's current manifest
    public record ControlPlane(
            CacheState state,
            double ageSeconds,
            long routingEpoch,
            String manifestDigest,
            boolean refusing) {}

    /// The storage figures of a node, summed over all its tenants.
    ///
    /// @param counted the size that counts against the quota
    /// @param quotaBytes the sum of the storage quotas; 0 if a tenant has none
    /// @param operations the operations applied since startup, as observed by polling
    public record Storage(
            long bytes,
            long liveBytes,
            QuotaSize counted,
            long quotaBytes,
            Operations operations) {}

    /// What a tenant uses of this node.
    ///
    /// @param storedBytes the size that counts against the storage quota
    /// @param quotaBytes the storage quota; 0 if there is none
    /// @param calls the number of calls since startup
    /// @param throttled those of them that the rate quota has refused
    public record TenantUsage(
            long storedBytes, long quotaBytes, long calls, long throttled, long leases) {}

    /// The state of one tenant and its keyspace (its own set of keys and revisions).
    ///
    /// @param compactionFloor the compact revision; 0 before the first compaction
    /// @param keys the number of keys at the last count
    /// @param keysAreCurrent whether that count is exact and up to date
    /// @param authRevision the revision of its users and roles
    /// @param changedSecond when it was last written to, in seconds since 1970, or 0
    public record Tenant(
            String name,
            long revision,
            long compactionFloor,
            long keys,
            boolean keysAreCurrent,
            TenantUsage usage,
            long changedSecond,
            long authRevision,
            List<AlarmMember> activeAlarms,
            BackupState backup,
            AdoptionStatus adoption) {
        public Tenant {
            activeAlarms = List.copyOf(activeAlarms);
        }

        /// Returns the number of active alarms for each alarm type.
        public Map<String, Long> alarms() {
            return Stream.of(AlarmType.NOSPACE, AlarmType.CORRUPT)
                    .collect(
                            Collectors.toMap(
                                    Enum::name,
                                    type ->
                                            activeAlarms.stream()
                                                    .filter(alarm -> alarm.getAlarm() == type)
                                                    .count()));
        }
    }
}
