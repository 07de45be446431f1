package io.lattice.raft.member;

import com.google.common.collect.Sets;
import io.lattice.proto.peer.LeaveReply;
import io.lattice.proto.peer.LeaveRequest;
import io.lattice.proto.peer.PeerReply;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.proto.peer.ProbeReply;
import io.lattice.proto.peer.ProbeRequest;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.peer.RaftId;
import io.lattice.statemachine.backup.RestoredState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Decides whether a node with an empty Raft log founds (bootstraps) a group or joins an existing
/// one. It decides by probing the other configured members.
///
/// The node founds a log in only two cases: the configured members have reported that they have no
/// log either, or a node that has a log lists this node's exact Raft identity among the founders
/// (the initial voters). Otherwise this node must have lost an earlier disk. It then joins through
/// the leader under its new identity, which replaces the old one. A node therefore never votes with
/// a log that has been wiped. A state that was restored for [one voter][RestoredState#soleOrigin] begins
/// alone, unless another node responds that it has a log.
///
/// If the voters are [fixed][GroupSettings#fixed], a majority of them waits only briefly for voters
/// that do not respond. The log still starts with all voters: [RaftId#absent] is the placeholder
/// for an unresponsive voter, which joins when it comes up. Two logs that were founded concurrently
/// with different founders can therefore never both elect a leader. Each needs a majority of the
/// same nodes, and any two majorities overlap. A founder of the losing log detects this
/// ([GroupOpener#awaitUnlessGone]) and joins the other log.
///
/// The manifest (the control plane's description of the cluster) may change the members while this
/// node waits. Any node that was a configured member since this process began to open the group may
/// have founded the group, or may hold earlier data of it. Each such node must confirm that it has
/// no log, even if it is no longer a configured member. Until then, this node reports to others
/// that it is not ready to found the group.
///
/// A listener (a non-voting member) never founds a group: it waits until a log exists, and then
/// joins. So does a node whose settings say that the group already exists. Listeners are
/// nevertheless probed like voters, because a listener may have been a voter before, or may hold
/// the only remaining copy of the data.
public final class Formation {
    private static final Logger LOG = LoggerFactory.getLogger(Formation.class);

    /// The minimum response timeout, however short the election timeouts are. A response may need a
    /// new connection, and a leader may have to contact other nodes before it responds.
    private static final Duration ANSWER_MIN = Duration.ofSeconds(1);

    private static final long PAUSE_MS = 100;

    private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final NodeSettings settings;
    private final Supplier<GroupSettings> group;
    private final PeerSender peers;
    private final String raftId;
    private final long answerMsMax;
    private final Origin origin;
    private final Consumer<List<String>> agreed;
    private final BooleanSupplier stopping;
    private long reportedNanos = System.nanoTime();

    /// The nodes that did not respond in the current round of probes.
    private final Set<String> silent = new HashSet<>();

    /// The members of etcd that lack the agreed state in the current round of probes. They join
    /// once the group exists.
    private final Set<String> behind = new HashSet<>();

    private final MajorityWait majority;

    /// All other nodes that were configured members at any time while this node waited to found the
    /// group.
    private final Set<PeerAddress> everWanted = new LinkedHashSet<>();

    /// Creates the formation procedure of one group.
    ///
    /// @param group supplies the group's settings; called repeatedly, because they may change
    /// @param peers reaches members by their plain node id, and other nodes by "host:port"
    /// @param electionTimeoutMax the maximum election timeout, which reflects the latency between
    ///     the nodes; a node that does not respond for this long counts as down
    /// @param origin the initial state with which this node would found the group
    /// @param agreed called repeatedly with the voters with which this node would found the group,
    ///     or with an empty list if it would not
    Formation(
            NodeSettings settings,
            Supplier<GroupSettings> group,
            PeerSender peers,
            String raftId,
            Duration electionTimeoutMax,
            Origin origin,
            Consumer<List<String>> agreed,
            BooleanSupplier stopping) {
        this.settings = settings;
        this.group = group;
        this.peers = peers;
        this.raftId = raftId;
        this.answerMsMax = Math.max(ANSWER_MIN.toMillis(), electionTimeoutMax.toMillis());
        this.origin = origin;
        this.majority = new MajorityWait(origin.isRestored() && origin.etcd().isEmpty());
        this.agreed = agreed;
        this.stopping = stopping;
    }

    /// The decision on how this node enters a Raft group: by founding its log, or by joining.
    ///
    /// @param founders the Raft identities to found the log with; empty if this node has to join
    /// @param publicId the cluster id that clients see; see [PublicIds]
    /// @param joinedLogId the [id][Founders#logId] of the log that this node joins
    record Entry(List<String> founders, long publicId, long joinedLogId) {
        Entry(List<String> founders, long publicId) {
            this(founders, publicId, 0);
        }
    }

    /// Blocks until it is clear whether this node founds a log or joins an existing one.
    ///
    /// @param guard weighs the evidence against a bootstrap that the configured members do not have; null if there is none
    Entry entry(@Nullable BootstrapGuard guard) throws InterruptedException {
        while (!stopping.getAsBoolean()) {
            // Read the settings once per round: the founders must be the nodes that were probed.
            GroupSettings wanted = group.get();
            List<PeerAddress> others = others(wanted);
            everWanted.addAll(others);
            Map<String, ProbeReply> formed = new TreeMap<>();
            List<String> inDoubt = inDoubt(others, wanted, formed);
            boolean isWanted = ConfiguredPeers.of(wanted).address(settings.nodeId()).isPresent();
            boolean listens = wanted.listens(settings.nodeId());
            boolean founds = !listens && !wanted.existing();
            boolean allowed = guard == null || !founds || guard.allows(wanted);
            agreed.accept(
                    isWanted && allowed && inDoubt.isEmpty() && !wanted.existing()
                            ? wanted.voters()
                            : List.of());
            Map<String, ProbeReply> replies = probe(others, wanted);
            replies.forEach((node, reply) -> {
                if (reply.getFormed()) {
                    formed.put(node, reply);
                }
            });
            // Check this first: another log may have been founded concurrently, and a log that
            // lists this node as a founder depends on it.
            Optional<ProbeReply> founded =
                    formed.values().stream()
                            .filter(reply -> !listens && reply.getFoundersList().contains(raftId))
                            .findFirst();
            if (founded.isPresent()) {
                return new Entry(founded.get().getFoundersList(), founded.get().getPublicId());
            }
            boolean elsewhere =
                    formed.entrySet().stream()
                            .anyMatch(it -> hasOtherPorts(it.getKey(), it.getValue(), wanted));
            boolean isOther =
                    isReported(origin.conflict(formed, wanted.name(), settings.dataDirectory()));
            if (isWanted && !formed.isEmpty() && !elsewhere && !isOther) {
                LOG.info(
                        "group {} already exists on {}, and {} is not one of its initial members: joining",
                        wanted.name(),
                        formed.keySet(),
                        raftId);
                return new Entry(
                        List.of(),
                        PublicIds.ofExistingLog(formed.values(), ProbeReply::getPublicId),
                        PublicIds.ofExistingLog(formed.values(), ProbeReply::getLogId));
            }
            if (isWanted && formed.isEmpty() && !listens && RestoredState.isSole(origin.name())) {
                List<String> alone = List.of(raftId);
                return new Entry(alone, origin.publicId(wanted.id(), alone, List.of()));
            }
            if (isWanted
                    && formed.isEmpty()
                    && founds
                    && allowed
                    && inDoubt.isEmpty()
                    && areEnough(wanted, others, replies.keySet())) {
                List<String> founders = identities(wanted, replies);
                return new Entry(
                        founders, origin.publicId(wanted.id(), founders, replies.values()));
            }
            if (!isWanted) {
                report(
                        "group %s is no longer assigned to this node: waiting until it is assigned again"
                                .formatted(wanted.name()));
            } else if (!inDoubt.isEmpty()) {
                report(
                        "waiting to bootstrap group %s: %s were configured as its members earlier, and have not confirmed that they hold no data of it. Start them, or restart this node to bootstrap the group without them."
                                .formatted(wanted.name(), inDoubt));
            } else if (guard != null && !allowed && formed.isEmpty()) {
                report(
                        "waiting to bootstrap group %s: %s"
                                .formatted(
                                        wanted.name(), guard.obstacle(wanted, silent.isEmpty())));
            } else {
                report(
                        "waiting for %s to bootstrap group %s; answered so far: %s%s"
                                .formatted(
                                        founds
                                                ? "all nodes"
                                                : listens ? "the voters" : "another node",
                                        wanted.name(),
                                        replies.keySet(),
                                        origin.advice()));
            }
            TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
        }
        throw new InterruptedException("stopping");
    }

    /// Returns whether this node may found the group with the nodes that are ready for it.
    private boolean areEnough(GroupSettings wanted, List<PeerAddress> others, Set<String> ready) {
        if (origin.etcd().isEmpty()) {
            return ready.size() == others.size()
                    || majority.isOver(wanted, settings.nodeId(), ready, silent);
        }
        // The voters of etcd have agreed on the state, so its learners cannot hold a newer one.
        Set<String> there = new HashSet<>(ready);
        there.addAll(wanted.nodeIds(true));
        List<String> missing =
                others.stream().map(PeerAddress::nodeId).filter(it -> !there.contains(it)).toList();
        boolean isMajority = 2 * missing.size() < wanted.voters().size();
        return (isMajority && behind.containsAll(missing))
                || majority.isOver(wanted, settings.nodeId(), there, Sets.union(silent, behind));
    }

    /// Asks the nodes that are no longer configured members whether they have a log of the group.
    ///
    /// @param formed receives the responses of the nodes that have founded the group with this node
    /// @return the nodes that may have a log that was founded without this node
    private List<String> inDoubt(
            List<PeerAddress> others, GroupSettings wanted, Map<String, ProbeReply> formed)
            throws InterruptedException {
        List<String> inDoubt = new ArrayList<>();
        for (PeerAddress former : everWanted) {
            if (others.contains(former)) {
                continue;
            }
            Optional<ProbeReply> reply = probeFormer(former, wanted);
            if (reply.isPresent() && reply.get().getFoundersList().contains(raftId)) {
                formed.put(former.nodeId(), reply.get());
            } else if (reply.isEmpty() || reply.get().getFormed()) {
                inDoubt.add(former.nodeId() + " at " + former.hostPort());
            }
        }
        return inDoubt;
    }

    /// Returns the Raft identities of this node and the other voters, sorted.
    private List<String> identities(GroupSettings wanted, Map<String, ProbeReply> replies) {
        List<String> all = new ArrayList<>();
        all.add(raftId);
        for (String voter : wanted.voters()) {
            if (!voter.equals(settings.nodeId())) {
                ProbeReply reply = replies.get(voter);
                all.add(reply == null ? RaftId.absent(voter).toString() : reply.getRaftId());
            }
        }
        all.sort(null);
        return all;
    }

    /// The leader's response to a node that is permanently out of the Raft group.
    ///
    /// @param leader describes the leader's log
    record Gone(LeaveReply reply, ProbeReply leader) {}

    /// Asks each other node once whether this node, which has a log, was permanently removed from
    /// the group. Only a leader that can prove its leadership confirms a removal.
    ///
    /// @return the leader's response; empty if no removal was confirmed
    Optional<Gone> gone() throws InterruptedException {
        GroupSettings wanted = group.get();
        for (PeerAddress other : others(wanted)) {
            PeerRequest.Builder request =
                    PeerRequest.newBuilder()
                            .setLeave(
                                    LeaveRequest.newBuilder()
                                            .setRaftId(raftId)
                                            .setAddress(wanted.addressOf(settings.nodeId())));
            Optional<PeerReply> reply = ask(other.nodeId(), request);
            if (reply.isPresent() && reply.get().getLeave().getGone()) {
                return probe(other.nodeId(), other)
                        .map(leader -> new Gone(reply.get().getLeave(), leader));
            }
        }
        return Optional.empty();
    }

    /// Tells the other nodes that this node has another log of the group than theirs. This node does
    /// not start, so a node that has bootstrapped the group alone would otherwise never learn that.
    void announceEarlierLog() throws InterruptedException {
        ProbeRequest notice = ProbeRequest.newBuilder().setEarlierMember(settings.nodeId()).build();
        for (PeerAddress other : others(group.get())) {
            var _ = ask(other.nodeId(), PeerRequest.newBuilder().setProbe(notice));
        }
    }

    /// Returns the founders of a log on another node that shares no founder with this node's log,
    /// or an empty list if there is no such log. Such a log was founded by a majority that had lost
    /// its disks while this node was down.
    List<String> foundersAnew(List<String> founders) throws InterruptedException {
        for (PeerAddress other : others(group.get())) {
            List<String> theirs =
                    probe(other.nodeId(), other)
                            .map(reply -> List.copyOf(reply.getFoundersList()))
                            .orElse(List.of());
            boolean related =
                    theirs.stream().anyMatch(id -> founders.contains(id) && !RaftId.isAbsent(id));
            if (!theirs.isEmpty() && !founders.isEmpty() && !related) {
                return theirs;
            }
        }
        return List.of();
    }

    /// Returns the responses of the other nodes that have a log of the group, by node id. Nodes are
    /// reached by "host:port".
    Map<String, ProbeReply> othersWithLog() throws InterruptedException {
        Map<String, ProbeReply> formed = new TreeMap<>();
        for (PeerAddress other : others(group.get())) {
            probe(other.hostPort(), other)
                    .filter(ProbeReply::getFormed)
                    .ifPresent(reply -> formed.put(other.nodeId(), reply));
        }
        return formed;
    }

    /// Returns the members except this node, voters first. Listeners are included, because a node
    /// that is configured as a listener may still lead the group until it is demoted.
    private List<PeerAddress> others(GroupSettings wanted) {
        return wanted.members().stream()
                .filter(member -> !member.nodeId().equals(settings.nodeId()))
                .toList();
    }

    private Map<String, ProbeReply> probe(List<PeerAddress> others, GroupSettings wanted)
            throws InterruptedException {
        Map<String, ProbeReply> replies = new HashMap<>();
        silent.clear();
        behind.clear();
        for (PeerAddress other : others) {
            Optional<ProbeReply> reply = probe(other.nodeId(), other);
            if (reply.isPresent() && reply.get().hasEtcdLog()) {
                if (origin.excludes(reply.get().getEtcdLog())) {
                    behind.add(other.nodeId());
                } else {
                    report("waiting for %s to convert etcd's data".formatted(other.nodeId()));
                }
                continue;
            }
            // A node that joins goes by addresses, as in etcd. Founders must agree on their names.
            if (reply.isEmpty()
                    || !((wanted.existing() && reply.get().getFormed())
                            || hasExpectedName(other, reply.get()))) {
                continue;
            }
            ProbeReply probe = reply.get();
            if (!probe.getFormed() && origin.isVariantOf(probe)) {
                behind.add(other.nodeId());
            } else if (!probe.getFormed() && !probe.getVotersList().equals(wanted.voters())) {
                report(
                        probe.getVotersList().isEmpty()
                                ? "%s is not ready to bootstrap group %s"
                                        .formatted(other.nodeId(), wanted.name())
                                : "%s is configured with different voters for group %s: it has %s, and this node has %s. Configure the same members on all nodes."
                                        .formatted(
                                                other.nodeId(),
                                                wanted.name(),
                                                probe.getVotersList(),
                                                wanted.voters()));
            } else if (probe.getFormed()
                    || (!hasOtherPorts(other.nodeId(), probe, wanted)
                            && !isReported(
                                    origin.conflict(other.nodeId(), probe, wanted.name())))) {
                replies.put(other.nodeId(), probe);
            }
        }
        return replies;
    }

    /// Returns whether the other node's configuration has a different Raft port for some voter than
    /// this node's. One of the two nodes then cannot reach that voter, and which port applies would
    /// depend on who leads. Hosts are not compared, because a host may have several names. A node
    /// that has restarted since the group was founded reports no ports.
    private boolean hasOtherPorts(String node, ProbeReply probe, GroupSettings wanted) {
        ConfiguredPeers ours = ConfiguredPeers.of(wanted);
        for (int i = 0; i < probe.getVoterAddressesCount(); i++) {
            String voter = probe.getVoters(i);
            String theirs = probe.getVoterAddresses(i);
            Optional<PeerAddress> address = ours.address(voter);
            if (address.isPresent()
                    && !theirs.isEmpty()
                    && !theirs.endsWith(":" + address.get().port())) {
                report(
                        "the configuration of %s has member %s at %s, but this node's has it at %s. Configure the same address on both. Until then, this node does not enter group %s."
                                .formatted(
                                        node,
                                        voter,
                                        theirs,
                                        address.get().hostPort(),
                                        wanted.name()));
                return true;
            }
        }
        return false;
    }

    /// Probes a node that is no longer a configured member, or no longer at this address. Returns
    /// empty for as long as that node would found the group with different voters.
    private Optional<ProbeReply> probeFormer(PeerAddress former, GroupSettings wanted)
            throws InterruptedException {
        return probe(former.hostPort(), former)
                .filter(reply -> hasExpectedName(former, reply))
                .filter(reply ->
                        reply.getFormed()
                                || reply.getVotersList().isEmpty()
                                || reply.getVotersList().equals(wanted.voters()));
    }

    /// Returns the reply of a node if it belongs to this cluster.
    private Optional<ProbeReply> probe(String key, PeerAddress node) throws InterruptedException {
        PeerRequest.Builder request =
                PeerRequest.newBuilder().setProbe(ProbeRequest.getDefaultInstance());
        Optional<PeerReply> reply = ask(key, request);
        if (reply.isEmpty()) {
            silent.add(node.nodeId());
            return Optional.empty();
        }
        if (!reply.get().hasProbe()) {
            return Optional.empty();
        }
        ProbeReply probe = reply.get().getProbe();
        if (!probe.getClusterId().equals(settings.clusterId().toString())) {
            report(
                    "%s belongs to another cluster: its cluster ID is %s, and this node's is %s. Check the peer addresses and cluster.name. If this member runs as bin/etcd and has no data, start it with --initial-cluster-state=existing to join that cluster."
                            .formatted(node.nodeId(), probe.getClusterId(), settings.clusterId()));
            return Optional.empty();
        }
        return Optional.of(probe);
    }

    private boolean hasExpectedName(PeerAddress node, ProbeReply probe) {
        String found = RaftId.parse(probe.getRaftId()).node();
        if (!found.equals(node.nodeId())) {
            report(
                    "the address that is configured for node %s belongs to node %s. Check the names and addresses in cluster.peers (--initial-cluster)."
                            .formatted(node.nodeId(), found));
        }
        return found.equals(node.nodeId());
    }

    private Optional<PeerReply> ask(String node, PeerRequest.Builder request)
            throws InterruptedException {
        CompletableFuture<Optional<PeerReply>> answer = new CompletableFuture<>();
        peers.send(node, request, reply -> answer.complete(Optional.ofNullable(reply)));
        try {
            return answer.get(answerMsMax, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            return Optional.empty();
        } catch (ExecutionException e) {
            throw new IllegalStateException(
                    "internal error: a peer response must not complete exceptionally", e);
        }
    }

    private boolean isReported(Optional<String> conflict) {
        conflict.ifPresent(this::report);
        return conflict.isPresent();
    }

    private void report(String state) {
        long now = System.nanoTime();
        if (now - reportedNanos >= REPORT_NANOS) {
            reportedNanos = now;
            LOG.info("{}", state);
        }
    }
}
