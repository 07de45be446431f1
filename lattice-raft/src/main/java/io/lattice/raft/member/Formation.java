package io.lattice.raft.member;

import io.lattice.proto.peer.LeaveRequest;
import io.lattice.proto.peer.PeerReply;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.proto.peer.ProbeReply;
import io.lattice.proto.peer.ProbeRequest;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.peer.RaftId;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// How a node with an empty log comes into its cluster.
///
/// A log is founded only when the configured members have said that they have none either, or when a node that has one
/// names this very identity among its founders. Otherwise this node had a disk that is gone: it joins under its new
/// identity, by way of the leader, in the place of the old one. So no node ever votes with an emptied log.
///
/// A majority of the voters doesn't wait long for the others if these are silent and the voters are [fixed][GroupSettings#fixed]. Each log
/// begins with all voters all the same: [RaftId#absent] holds the place of a silent one, which joins when it is there. So two logs
/// that were begun at the same time, with others in mind, never both get a leader: each needs a majority of the same nodes, and any two
/// majorities have one in common. Who founded the other one finds out ([GroupOpener#awaitUnlessGone]) and joins.
///
/// The members may change meanwhile, by a manifest. Whoever was to be one since this process began to open the group may have founded
/// it, or have its data from before, and has to say that it hasn't as well, even if it isn't to be a member any more. Until then this
/// node tells others that it would found nothing.
///
/// A listener founds nothing: it waits until there is a log, and joins. So does a node that is told that the group exists. But it is asked as voters are: it may have been one, or be all
/// that is left of the data.
public final class Formation {
    private static final Logger LOG = LoggerFactory.getLogger(Formation.class);

    /// An answer may take so long at least, however short the election timeouts are. It takes a new connection, and a leader that
    /// asks others first.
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

    /// Those that gave no answer in this round.
    private final Set<String> silent = new HashSet<>();

    private final MajorityWait majority = new MajorityWait();

    /// All that were to be members while this node waited to found the group.
    private final Set<PeerAddress> everWanted = new LinkedHashSet<>();

    /// @param group asked again and again: what the group is to be may change
    /// @param peers reaches members by their plain node id, others by "host:port"
    /// @param electionTimeoutMax as it suits the distance between the nodes: a node that doesn't answer for so long is away
    /// @param origin with which this node would found the group
    /// @param agreed told again and again with which voters this node would found the group; with none if it wouldn't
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
        this.agreed = agreed;
        this.stopping = stopping;
    }

    /// How this node enters a group.
    ///
    /// @param founders the Raft identities to found the log with; empty if this node has to join
    /// @param publicId see [PublicIds]
    record Entry(List<String> founders, long publicId) {}

    /// Waits until it is clear whether this node founds a log or joins one.
    Entry entry() throws InterruptedException {
        while (!stopping.getAsBoolean()) {
            // One for the whole round: the nodes that found a log have to be those that were asked.
            GroupSettings wanted = group.get();
            List<PeerAddress> others = others(wanted);
            everWanted.addAll(others);
            Map<String, ProbeReply> formed = new TreeMap<>();
            List<String> inDoubt = inDoubt(others, wanted, formed);
            boolean isWanted = ConfiguredPeers.of(wanted).address(settings.nodeId()).isPresent();
            agreed.accept(
                    isWanted && inDoubt.isEmpty() && !wanted.existing()
                            ? wanted.voters()
                            : List.of());
            Map<String, ProbeReply> replies = probe(others, wanted);
            replies.forEach((node, reply) -> {
                if (reply.getFormed()) {
                    formed.put(node, reply);
                }
            });
            boolean listens = wanted.listens(settings.nodeId());
            boolean founds = !listens && !wanted.existing();
            // First: another log may have been begun at the same time, and this one counts on this
            // node.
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
                        "group {} exists on {} and {} is no founder of it: joining",
                        wanted.name(),
                        formed.keySet(),
                        raftId);
                return new Entry(List.of(), PublicIds.ofExistingLog(formed.values()));
            }
            if (isWanted
                    && formed.isEmpty()
                    && founds
                    && inDoubt.isEmpty()
                    && (replies.size() == others.size()
                            || majority.isOver(
                                    wanted, settings.nodeId(), replies.keySet(), silent))) {
                List<String> founders = identities(wanted, replies);
                return new Entry(
                        founders, PublicIds.ofNewLog(wanted.id(), founders, replies.values()));
            }
            if (!isWanted) {
                report(
                        "group %s isn't to be on this node any more: waiting until it is"
                                .formatted(wanted.name()));
            } else if (!inDoubt.isEmpty()) {
                report(
                        "group %s was to have %s when this node began to wait for its members, and may have data there: waiting to hear that it hasn't; restart this node to found the group without"
                                .formatted(wanted.name(), inDoubt));
            } else {
                report(
                        "waiting for %s to found group %s; answered so far: %s%s"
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

    /// Asks those that were to be members before, and aren't now, whether they have the group.
    ///
    /// @param formed gets the answers of those that have founded it with this node
    /// @return those that may have it without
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

    /// This node and the other voters, in order.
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

    /// What a leader says to a node that is out of the group for good.
    ///
    /// @param removed whether somebody removed the node by its name
    /// @param stored index of the last entry that the leader has on disk; 0 if it doesn't say
    /// @param publicId of the leader's log; 0 if it doesn't say
    record Gone(boolean removed, long stored, long publicId) {}

    /// Asks each node once whether this one, which has a log, was taken out of the group for good. Without a leader that can prove to be
    /// one, nobody says so.
    ///
    /// @return what the leader says; empty if this node isn't out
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
                        .map(leader ->
                                new Gone(
                                        reply.get().getLeave().getRemoved(),
                                        leader.getStored(),
                                        leader.getPublicId()));
            }
        }
        return Optional.empty();
    }

    /// The founders of a log that others have and that began without any of this node's founders; none if there is no such log. It was
    /// founded by a majority that had lost its disks, while this node was away.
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

    /// Returns the replies of the other nodes that have a log of the group, by node id. Nodes are reached
    /// by "host:port".
    Map<String, ProbeReply> othersWithLog() throws InterruptedException {
        Map<String, ProbeReply> formed = new TreeMap<>();
        for (PeerAddress other : others(group.get())) {
            probe(other.hostPort(), other)
                    .filter(ProbeReply::getFormed)
                    .ifPresent(reply -> formed.put(other.nodeId(), reply));
        }
        return formed;
    }

    /// The members but for this node, voters first. Whoever is to be a listener may lead the group until it is one.
    private List<PeerAddress> others(GroupSettings wanted) {
        return wanted.members().stream()
                .filter(member -> !member.nodeId().equals(settings.nodeId()))
                .toList();
    }

    private Map<String, ProbeReply> probe(List<PeerAddress> others, GroupSettings wanted)
            throws InterruptedException {
        Map<String, ProbeReply> replies = new HashMap<>();
        silent.clear();
        for (PeerAddress other : others) {
            Optional<ProbeReply> reply = probe(other.nodeId(), other);
            // A node that joins goes by addresses, as in etcd. Founders must agree on their names.
            if (reply.isEmpty()
                    || !((wanted.existing() && reply.get().getFormed())
                            || hasExpectedName(other, reply.get()))) {
                continue;
            }
            ProbeReply probe = reply.get();
            if (!probe.getFormed() && !probe.getVotersList().equals(wanted.voters())) {
                report(
                        probe.getVotersList().isEmpty()
                                ? "%s isn't ready to found group %s"
                                        .formatted(other.nodeId(), wanted.name())
                                : "%s is configured for other voters of group %s: its are %s, ours %s"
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

    /// Whether the other node's configuration has another Raft port for a voter than ours: one of the two can't reach it, and which
    /// one counts would depend on who leads. A host may have several names. What a node says that was restarted since the group was founded
    /// names no ports.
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
                        "%s is configured for %s at %s, this node for %s: waiting until both say the same to enter group %s"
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

    /// What one that isn't to be a member any more, or not there, says; nothing as long as it would found the group with others.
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
                    "%s belongs to another cluster: its id is %s, ours %s"
                            .formatted(node.nodeId(), probe.getClusterId(), settings.clusterId()));
            return Optional.empty();
        }
        return Optional.of(probe);
    }

    private boolean hasExpectedName(PeerAddress node, ProbeReply probe) {
        String found = RaftId.parse(probe.getRaftId()).node();
        if (!found.equals(node.nodeId())) {
            report("the address of %s is answered by %s".formatted(node.nodeId(), found));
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
            throw new IllegalStateException("an answer never fails", e);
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
