package io.lattice.server.node;

import com.google.common.math.LongMath;
import com.google.common.primitives.Longs;
import io.lattice.gateway.admission.LiveTenants;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.rpc.MemberIds;
import io.lattice.proto.command.PublishMember;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.RaftMetrics;
import io.lattice.raft.metrics.PeerLink;
import io.lattice.raft.polls.PeriodicTask;
import io.lattice.raft.ratis.RaftView;
import io.lattice.server.admin.HostedTenant;
import io.lattice.server.admin.ImportProgress;
import io.lattice.server.adoption.AdoptionVerdict;
import io.lattice.server.catalog.Manifests;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.observability.EtcdLog;
import io.lattice.server.observability.NodeSnapshot;
import io.lattice.server.observability.Peer;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.keyspace.AgreedMembers;
import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.KeyReader;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.storage.DamagedFileException;
import io.lattice.statemachine.storage.QuotaSize;
import io.lattice.statemachine.watch.WatchCensus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Collects a node's current state into a [NodeSnapshot] for the metrics and the status page. A
/// dedicated thread periodically runs the expensive checks: it probes whether linearizable reads
/// succeed, asks the other members to respond, and counts the keys of each tenant. A snapshot
/// contains the latest results of those checks, and brings the key counts up to date as far as that
/// is quick. Shortly after a start, the key count of a large tenant may be an estimate.
final class NodeObserver implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeObserver.class);
    private static final long PROBE_MS = 2_000;

    /// How long a successful probe counts as evidence that linearizable reads work.
    private static final long PROBE_VALID_NANOS = TimeUnit.SECONDS.toNanos(6);

    /// The round-trip time to the other nodes is measured on every fifth probe, that is every 10 s.
    private static final int PROBES_PER_ROUND_TRIP = 5;

    private static final long COUNT_MS = 15_000;

    /// After this time, a poll counts only the default tenant's keys. The other tenants keep their
    /// last counts.
    private static final long POLL_COUNT_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(50);

    /// The minimum pause after a key count, as a multiple of the time that the count took.
    private static final int COUNT_PAUSE_FACTOR = 200;

    /// The maximum number of keys to count by scanning (about 50 ms of work) while the store does
    /// not know its key counts yet.
    private static final int KEYS_COUNTED_MAX = 100_000;

    /// A placeholder revision that forces a recount, used when a count may be an estimate.
    private static final long PERHAPS_ESTIMATED = -1;

    private final LatticeConfig config;
    private final HostedGroups groups;
    private final LiveTenants tenants;
    private final Manifests manifests;
    private final ImportProgress imports;
    private final String version;
    private final String etcdVersion;
    private final ScheduledExecutorService scheduler =
            Executors.newSingleThreadScheduledExecutor(
                    Thread.ofPlatform().name("lattice-observer").daemon().factory());

    /// When each group last served a linearizable read.
    private final Map<String, Long> confirmedNanos = new ConcurrentHashMap<>();

    private final Map<String, Counted> counted = new ConcurrentHashMap<>();
    private final PeerContacts contacts = new PeerContacts();
    private final PeriodicTask probing = task(PROBE_MS, this::probe);
    private final PeriodicTask counting = task(COUNT_MS, this::countKeys);
    // Confined to the observer thread.
    private final EtcdAnnouncer announcer = new EtcdAnnouncer();
    private int probes;
    private long countedNanos = System.nanoTime();
    private long countWaitNanos;
    private volatile NodeSnapshot.Drain drain = NodeSnapshot.Drain.SERVING;
    private final AppliedTotals applied = new AppliedTotals();
    private final Map<String, Stored> lastStored = new ConcurrentHashMap<>();

    /// The figures read from one group's store.
    private record Stored(
            Map<String, PublishMember> published,
            List<NodeSnapshot.Tenant> tenants,
            long bytes,
            long liveBytes,
            QuotaSize counted,
            int leases) {
        static final Stored NOTHING = new Stored(Map.of(), List.of(), 0, 0, new QuotaSize(0, 0), 0);
    }

    /// A tenant's number of keys at a revision.
    private record Counted(long revision, long keys) {}

    NodeObserver(
            LatticeConfig config,
            HostedGroups groups,
            LiveTenants tenants,
            Manifests manifests,
            ImportProgress imports,
            String version,
            String etcdVersion) {
        this.config = config;
        this.groups = groups;
        this.tenants = tenants;
        this.manifests = manifests;
        this.imports = imports;
        this.version = version;
        this.etcdVersion = etcdVersion;
    }

    private PeriodicTask task(long pauseMs, PeriodicTask.Poll poll) {
        return new PeriodicTask(
                scheduler, () -> Duration.ofMillis(pauseMs), poll, NodeObserver::logFailure);
    }

    private static void logFailure(Throwable failure) {
        if (failure instanceof StoreUnavailableException) {
            LOG.debug("a snapshot is being installed", failure);
        } else {
            LOG.warn(
                    "polling the state of this node failed. Its metrics and health checks may be out of date until the next poll succeeds. No action is needed unless this repeats. If it does, report a bug with this log.",
                    failure);
        }
    }

    void start() {
        probing.start();
        counting.start();
    }

    /// Logs that the node serves clients. As `etcd`, the node says so in etcd's words, as soon as it
    /// has also reached a majority.
    ///
    /// @param secure the addresses that are served with TLS
    /// @param plain the addresses that are served without TLS
    void serving(List<String> secure, List<String> plain) {
        if (!EtcdLog.isEnabled()) {
            LOG.info(
                    "ready to serve client requests: node {} on {}",
                    config.cluster().nodeId(),
                    Stream.concat(secure.stream(), plain.stream()).toList());
            return;
        }
        probing.runOnce(() -> {
            announcer.listening(() -> EtcdLog.serving(secure, plain));
            probe();
        });
    }

    private void probe() {
        groups.all().forEach(this::probe);
        Set<String> peers = new HashSet<>();
        groups.all().forEach(group -> contact(group, peers));
        contacts.retain(peers);
        if (probes++ % PROBES_PER_ROUND_TRIP == 0) {
            Set<String> asked = new HashSet<>();
            groups.all().forEach(group -> group.raft().peers().measureRoundTrips(asked));
        }
    }

    /// Asks the other members of a group to respond.
    ///
    /// @param asked the Raft identities to skip; this method adds the members that it asks
    private void contact(HostedGroup group, Set<String> asked) {
        for (GroupHandle.Member member : group.raft().members()) {
            String raftId = member.raftId();
            if (!raftId.equals(group.raft().view().raftId()) && asked.add(raftId)) {
                var _ =
                        group.raft()
                                .peers()
                                .answering(List.of(raftId), TimeUnit.MILLISECONDS.toNanos(PROBE_MS))
                                .thenAccept(answered ->
                                        probing.runOnce(() ->
                                                contacts.update(
                                                        group,
                                                        raftId,
                                                        !answered.isEmpty(),
                                                        isConfirmedMember(group))));
            }
        }
    }

    /// Returns for how long a member has not responded, or zero if that is not known.
    Duration silence(String raftId) {
        return contacts.silence(raftId);
    }

    /// Returns the statistics of the connections between this node and each peer.
    List<Peer> links() {
        Map<String, Peer> links = new TreeMap<>();
        for (HostedGroup group : groups.all()) {
            String self = group.raft().view().raftId();
            for (GroupHandle.Member member : group.raft().members()) {
                if (!member.raftId().equals(self)) {
                    links.computeIfAbsent(memberId(group, member.raftId()), id -> peer(member, id));
                }
            }
        }
        if (!links.isEmpty()) {
            links.put(PeerLink.UNKNOWN, new Peer("", RaftMetrics.unknownLink(), false, 0));
        }
        return List.copyOf(links.values());
    }

    private Peer peer(GroupHandle.Member member, String id) {
        PeerContacts.Contact contact = contacts.of(member.raftId());
        return new Peer(
                member.raftId(), RaftMetrics.link(member, id), contact.active(), contact.losses());
    }

    private void probe(HostedGroup group) {
        group.raft()
                .readIndex()
                .await(
                        System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(PROBE_MS),
                        () -> confirmed(group),
                        failure ->
                                LOG.debug(
                                        "group {} serves no linearizable reads: {}",
                                        group.name(),
                                        failure));
    }

    /// Returns whether this node has caught up with a group, and is still listed as its member.
    private boolean isConfirmedMember(HostedGroup group) {
        if (!confirmedNanos.containsKey(group.name())) {
            return false;
        }
        AgreedMembers agreed = group.raft().agreedMembers();
        return agreed.isEmpty() || agreed.ofNode(config.cluster().nodeId()).isPresent();
    }

    /// Records a successful probe. Runs on a thread that must not block.
    private void confirmed(HostedGroup group) {
        confirmedNanos.put(group.name(), System.nanoTime());
        if (EtcdLog.isEnabled() && drain == NodeSnapshot.Drain.SERVING) {
            probing.runOnce(() -> announcer.confirmed(group));
        }
    }

    private void countKeys() {
        long began = System.nanoTime();
        if (began - countedNanos < countWaitNanos) {
            return;
        }
        counted.keySet().removeIf(name -> tenants.get().named(name) == null);
        groups.all().forEach(this::countChanged);
        countedNanos = System.nanoTime();
        countWaitNanos = (countedNanos - began) * COUNT_PAUSE_FACTOR;
    }

    private void countChanged(HostedGroup group) {
        StateStore store = group.raft().store();
        try (ReadView view = store.view()) {
            for (Tenant tenant : tenants.get().of(group.name())) {
                countIfChanged(store, view, tenant);
            }
        }
    }

    private void countIfChanged(StateStore store, ReadView view, Tenant tenant) {
        long revision = view.revision(tenant.keyspace());
        try {
            counted.compute(
                    tenant.name(),
                    (_, last) ->
                            last != null && last.revision() == revision
                                    ? last
                                    : new Counted(
                                            view.knowsCounts() ? revision : PERHAPS_ESTIMATED,
                                            count(store, view, tenant)));
        } catch (DamagedFileException e) {
            LOG.debug("a damaged store keeps its last count of keys", e);
        }
    }

    /// Counts a tenant's keys. Shortly after startup the store does not know its counts, so the
    /// keys are scanned. Beyond the scan limit, the result is RocksDB's estimate for all tenants,
    /// scaled by this tenant's fraction of the bytes.
    private long count(StateStore store, ReadView view, Tenant tenant) {
        KeyReader reader = view.keyspace(tenant.keyspace());
        KeyRange all = KeyRange.all(tenant.keyspace());
        if (view.knowsCounts()) {
            return reader.count(all, reader.revision());
        }
        int[] count = {0};
        reader.scanHeaders(all, (_, _) -> ++count[0] < KEYS_COUNTED_MAX);
        if (count[0] < KEYS_COUNTED_MAX) {
            return count[0];
        }
        long allBytes =
                tenants.get().of(tenant.group()).stream()
                        .mapToLong(t -> store.keyspaceBytes(t.keyspace(), true))
                        .sum();
        double part =
                allBytes == 0
                        ? 0
                        : (double) store.keyspaceBytes(tenant.keyspace(), true) / allBytes;
        return Math.max(count[0], Math.round(store.estimatedKeys() * part));
    }

    /// Returns the bound on what all tenants store together, or 0 if one of them has no quota.
    private long totalQuota(List<NodeSnapshot.Tenant> held) {
        if (held.isEmpty()) {
            return config.limits().backendQuotaBytes();
        }
        long[] quotas = held.stream().mapToLong(tenant -> tenant.usage().quotaBytes()).toArray();
        return Longs.contains(quotas, 0)
                ? 0
                : Arrays.stream(quotas).reduce(0, LongMath::saturatedAdd);
    }

    /// Records that the node is draining or has stopped.
    void drain(NodeSnapshot.Drain state) {
        drain = state;
    }

    /// Returns the node's current state. While a group installs a snapshot from its leader, the
    /// last known storage figures of that group are reported.
    NodeSnapshot poll() {
        long countUntilNanos = System.nanoTime() + POLL_COUNT_NANOS_MAX;
        List<NodeSnapshot.Group> looked = new ArrayList<>();
        List<NodeSnapshot.Tenant> held = new ArrayList<>();
        long bytes = 0;
        long liveBytes = 0;
        long countedBytes = 0;
        long countedInUseBytes = 0;
        int leases = 0;
        int watchStreams = 0;
        WatchCensus watchers = WatchCensus.NONE;
        for (HostedGroup group : groups.all()) {
            Stored stored = stored(group, countUntilNanos);
            looked.add(
                    new NodeSnapshot.Group(
                            group.name(),
                            consensus(group, stored.published()),
                            group.member().durability().name().toLowerCase(Locale.ROOT),
                            group.raft()
                                    .health()
                                    .sickness(group.raft().view().raftId())
                                    .orElse(null),
                            group.raft().damagedNodes()));
            held.addAll(stored.tenants());
            bytes += stored.bytes();
            liveBytes += stored.liveBytes();
            countedBytes += stored.counted().bytes();
            countedInUseBytes += stored.counted().inUseBytes();
            leases += stored.leases();
            watchStreams += group.api().watches().activeStreams();
            watchers = watchers.plus(group.raft().watches().census());
        }

        return new NodeSnapshot(
                new NodeSnapshot.Identity(
                        config.cluster().name(),
                        config.cluster().nodeId(),
                        memberId(),
                        version,
                        etcdVersion,
                        drain),
                looked,
                controlPlane(),
                new NodeSnapshot.Storage(
                        bytes,
                        liveBytes,
                        new QuotaSize(countedBytes, countedInUseBytes),
                        totalQuota(held),
                        applied.sum()),
                ReportedTenants.of(
                        held, config.tenants().defaultTenant(), config.telemetry().tenantsMax()),
                held.size(),
                leases,
                watchStreams,
                watchers);
    }

    /// Returns this node's member id in its first group, or an empty string if it has no group.
    private String memberId() {
        return groups.all().stream()
                .findFirst()
                .map(group -> memberId(group, group.raft().view().raftId()))
                .orElse("");
    }

    /// Returns a member's id in hexadecimal, as etcd prints it.
    static String memberId(HostedGroup group, String raftId) {
        return Long.toHexString(MemberIds.of(group.raft(), raftId));
    }

    private NodeSnapshot.ControlPlane controlPlane() {
        return new NodeSnapshot.ControlPlane(
                manifests.source().state(),
                manifests.source().age().toMillis() / 1e3,
                tenants.get().routingEpoch(),
                manifests.source().current().digest(),
                manifests.isRefusing());
    }

    private NodeSnapshot.Consensus consensus(
            HostedGroup group, Map<String, PublishMember> published) {
        GroupHandle raft = group.raft();
        RaftView view = raft.view();
        RaftMetrics metrics = raft.metrics();
        Long confirmed = confirmedNanos.get(group.name());
        String leader = view.leader();
        return new NodeSnapshot.Consensus(
                leader == null ? null : GroupHandle.Member.nodeOf(leader),
                view.isReadyLeader(),
                view.isListener(),
                leader != null
                        && manifests.source().state().allowsLinearizable()
                        && confirmed != null
                        && System.nanoTime() - confirmed < PROBE_VALID_NANOS,
                view.term(),
                new NodeSnapshot.Log(
                        view.lastIndex(),
                        view.flushedIndex(),
                        view.committedIndex(),
                        view.appliedIndex()),
                metrics.leaderChanges(),
                raft.proposer().waitingCommands(),
                raft.members().stream()
                        .map(member -> {
                            PublishMember details = published.get(member.nodeId());
                            return new NodeSnapshot.Member(
                                    member.nodeId(),
                                    member.address(),
                                    details == null ? List.of() : details.getClientUrlsList(),
                                    member.listener(),
                                    metrics.lagEntries(member.raftId()));
                        })
                        .toList());
    }

    private Stored stored(HostedGroup group, long countUntilNanos) {
        try {
            StateStore store = group.raft().store();
            try (ReadView view = store.view()) {
                for (Tenant tenant : tenants.get().of(group.name())) {
                    if (view.knowsCounts()
                            && (System.nanoTime() - countUntilNanos < 0
                                    || tenant.name().equals(config.tenants().defaultTenant()))) {
                        countIfChanged(store, view, tenant);
                    }
                }
                lastStored.put(
                        group.name(),
                        new Stored(
                                view.members(),
                                tenants.get().of(group.name()).stream()
                                        .map(t -> snapshot(group, view, t))
                                        .toList(),
                                store.sizeBytes(),
                                store.liveBytes(),
                                store.quotaSize(),
                                store.leaseCount()));
                applied.poll(group.name(), store::operations);
            }
        } catch (StoreUnavailableException e) {
            LOG.debug("a snapshot is being installed", e);
        }
        return lastStored.getOrDefault(group.name(), Stored.NOTHING);
    }

    private NodeSnapshot.Tenant snapshot(HostedGroup group, ReadView view, Tenant tenant) {
        Counted last = counted.get(tenant.name());
        return new NodeSnapshot.Tenant(
                tenant.name(),
                view.revision(tenant.keyspace()),
                Math.max(0, view.compactRevision(tenant.keyspace())),
                last == null ? 0 : last.keys(),
                new NodeSnapshot.TenantUsage(
                        group.raft().store().keyspaceBytes(tenant.keyspace(), true),
                        tenant.quota().storedBytes(),
                        tenant.meter().calls(),
                        tenant.meter().throttled()),
                view.keyspaces().get(tenant.keyspace()).markedSecond(),
                view.auth(tenant.keyspace()).revision(),
                view.alarms(tenant.keyspace()),
                BackupStates.of(new HostedTenant(tenant, group.raft()), config.backup(), imports),
                AdoptionVerdict.of(tenant.name(), view.keyspaces().get(tenant.keyspace())));
    }

    @Override
    public void close() {
        probing.stop();
        counting.stop();
        scheduler.shutdownNow();
    }
}
