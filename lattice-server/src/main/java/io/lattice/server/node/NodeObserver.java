package io.lattice.server.node;

import io.lattice.gateway.rpc.MemberIds;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.RaftMetrics;
import io.lattice.raft.metrics.PeerLink;
import io.lattice.raft.polls.PeriodicTask;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.observability.EtcdLog;
import io.lattice.server.observability.NodeSnapshot;
import io.lattice.server.observability.Peer;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.keyspace.AgreedMembers;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Periodically probes whether linearizable reads succeed, and asks the other members to respond. It has a thread of its own,
/// and any thread may ask for the results.
final class NodeObserver implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeObserver.class);
    private static final long PROBE_MS = 2_000;

    /// How long a successful probe counts as evidence that linearizable reads work.
    private static final long PROBE_VALID_NANOS = TimeUnit.SECONDS.toNanos(6);

    private static final long COUNT_MS = 15_000;

    private final LatticeConfig config;
    private final HostedGroups groups;
    private final ScheduledExecutorService scheduler =
            Executors.newSingleThreadScheduledExecutor(
                    Thread.ofPlatform().name("lattice-observer").daemon().factory());

    /// When each group last served a linearizable read.
    private final Map<String, Long> confirmedNanos = new ConcurrentHashMap<>();

    private final PeerContacts contacts = new PeerContacts();
    private final PeriodicTask probing = task(PROBE_MS, this::probe);
    private volatile @Nullable PeriodicTask counting;

    // Confined to the observer thread.
    private final EtcdAnnouncer announcer = new EtcdAnnouncer();

    private volatile NodeSnapshot.Drain drain = NodeSnapshot.Drain.SERVING;

    NodeObserver(LatticeConfig config, HostedGroups groups) {
        this.config = config;
        this.groups = groups;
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

    /// Starts the probes.
    ///
    /// @param countKeys runs periodically on the same thread
    void start(PeriodicTask.Poll countKeys) {
        probing.start();
        PeriodicTask counts = task(COUNT_MS, countKeys);
        counting = counts;
        counts.start();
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

    /// Records that the node is draining or has stopped.
    void drain(NodeSnapshot.Drain state) {
        drain = state;
    }

    NodeSnapshot.Drain drain() {
        return drain;
    }

    /// Returns whether a recent probe has shown that a group serves linearizable reads.
    boolean canLinearize(String group) {
        Long confirmed = confirmedNanos.get(group);
        return confirmed != null && System.nanoTime() - confirmed < PROBE_VALID_NANOS;
    }

    /// Returns a member's id in hexadecimal, as etcd prints it.
    static String memberId(HostedGroup group, String raftId) {
        return Long.toHexString(MemberIds.of(group.raft(), raftId));
    }

    @Override
    public void close() {
        probing.stop();
        PeriodicTask counts = counting;
        if (counts != null) {
            counts.stop();
        }
        scheduler.shutdownNow();
    }
}
