package io.lattice.raft.member;

import com.google.common.collect.Maps;
import io.lattice.proto.peer.JoinReply;
import io.lattice.proto.peer.JoinRequest;
import io.lattice.proto.peer.LeaveReply;
import io.lattice.proto.peer.LeaveRequest;
import io.lattice.raft.leader.Leadership;
import io.lattice.raft.leader.MemberConditions;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.peer.MemberCondition;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.peer.RaftId;
import io.lattice.raft.ratis.MemberSet;
import io.lattice.raft.ratis.RaftView;
import io.lattice.raft.ratis.RatisCalls;
import io.lattice.raft.read.ReadIndex;
import io.lattice.raft.write.Voters;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftConfiguration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Performs the leader's side of membership changes: moves the Raft configuration towards the
/// desired members, one step at a time. docs/membership.md describes the states and the steps.
///
/// A member normally enters and leaves the group as a listener (a non-voting member, like etcd's
/// learner). Exceptions include a joining node of version 0.2.0 ([Admissions]) and the former
/// identity of a voter that has lost its disk ([Promotions]). Otherwise the set of voters changes
/// only when a member changes its role, and the member keeps its log and its store when it does.
/// This class stores no progress. Each step follows from the current configuration, so any leader
/// can continue a change that another has begun. Thread-safe.
public final class Membership {
    private static final Logger LOG = LoggerFactory.getLogger(Membership.class);

    /// A member that has agreed to leave within this time counts as leaving.
    private static final long LEAVING_NANOS = TimeUnit.SECONDS.toNanos(10);

    /// A member that has been silent for this long is removed without its consent.
    private static final long DEAD_MS = TimeUnit.SECONDS.toMillis(15);

    /// The delay before a failed leadership transfer is retried, because each attempt stalls
    /// writers.
    private static final long FAILED_NANOS = TimeUnit.SECONDS.toNanos(15);

    /// How long a member that keeps up with the log may take to state its condition.
    private static final long CONDITION_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final RaftView view;
    private final ReadIndex readIndex;
    private final Leadership leadership;
    private final MemberConditions conditions;
    private final MembershipChanges changes;
    private final Promotions promotions;
    private final Admissions admissions;

    /// The time at which each member last agreed to leave. Requiring consent guards against a
    /// leader with an outdated manifest (the control plane's description of the cluster).
    private final Map<String, Long> leaving = new ConcurrentHashMap<>();

    private volatile @Nullable Long failedNanos;

    /// A task that the leader runs before it adds a member to the Raft group.
    @FunctionalInterface
    public interface Preparation {
        /// Runs the task, which may take seconds.
        void run() throws IOException;
    }

    /// Creates the membership manager of one group.
    ///
    /// @param conditions reaches members and, through [#addressOf], nodes that ask to join
    /// @param preparation creates a checkpoint (an on-disk snapshot of the store), so that a
    ///     joining node need not replay a long log
    public Membership(
            RatisCalls calls,
            RaftView view,
            ReadIndex readIndex,
            Leadership leadership,
            MemberConditions conditions,
            Preparation preparation,
            Duration electionTimeoutMax) {
        this.view = view;
        this.readIndex = readIndex;
        this.leadership = leadership;
        this.conditions = conditions;
        PeerSender members = conditions.peers();
        this.changes = new MembershipChanges(calls, view);
        this.promotions = new Promotions(changes, leadership, members, electionTimeoutMax);
        this.admissions = new Admissions(changes, leadership, promotions, members, preparation);
    }

    /// Handles a node's request to join.
    ///
    /// @param group lists the members that may join, with their roles and addresses
    /// @param callback runs immediately, on an event loop or on a virtual thread
    public void join(JoinRequest request, GroupSettings group, Consumer<JoinReply> callback) {
        String nodeId = RaftId.parse(request.getRaftId()).node();
        boolean listener = request.getListener();
        Optional<PeerAddress> place = group.placeOf(nodeId, request.getAddress(), listener);
        if (view.isReadyLeader() && place.isPresent()) {
            admissions.join(request, place.get(), group.name(), callback);
            return;
        }
        callback.accept(
                refuse(
                        request,
                        "%s is not among the %s of group %s: %s"
                                .formatted(
                                        nodeId,
                                        listener ? "learners" : "voters",
                                        group.name(),
                                        group.nodeIds(listener))));
    }

    /// Returns the refusal for a node that is not a desired member of the group. If the node was
    /// removed while it was fetching the data, it serves no clients and counts as leaving.
    public JoinReply refuse(JoinRequest request, String reason) {
        if (!view.isReadyLeader()) {
            String leader = view.leader();
            return Admissions.refused(
                    "not the leader" + (leader == null ? "" : " (the leader is " + leader + ")"));
        }
        noteLeaving(request.getRaftId());
        return Admissions.refused(reason);
    }

    private void noteLeaving(String raftId) {
        leaving.put(raftId, System.nanoTime());
        leaving.keySet().retainAll(MemberSet.of(view.configuration()).raftIds());
    }

    /// Returns the address of a connection to a joining node, or null if there is no such node.
    public @Nullable String addressOf(String link) {
        return admissions.addressOf(link);
    }

    /// Takes one step towards the desired members if this node leads. Missing members are not added
    /// here, because they send join requests themselves. No voter loses its vote unless one that stays has an intact
    /// store. Finding that out may take a second.
    ///
    /// @param voters the node ids of the desired voters
    /// @param listeners the node ids of the desired listeners
    /// @param awaitAllVoters whether an outgoing voter keeps its vote until all desired voters have
    ///     been promoted and keep up with the log; otherwise a majority of the remaining voters is
    ///     enough
    public void reconcile(
            Collection<String> voters, Collection<String> listeners, boolean awaitAllVoters) {
        RaftConfiguration configuration = changes.changeable().orElse(null);
        if (configuration == null) {
            return;
        }
        MemberSet current = MemberSet.of(configuration);
        for (RaftPeer listener : current.listeners()) {
            String node = MemberSet.nodeOf(listener);
            if (voters.contains(node)) {
                promotions.attempt(listener.getId().toString());
            } else if (!listeners.contains(node) && isLeavingOrDead(listener)) {
                LOG.info("{} is no longer configured as a member of the group", listener);
                var _ = changes.change(current, current.without(listener));
                return;
            }
        }
        List<String> staying =
                current.voters().stream()
                        .filter(p -> voters.contains(MemberSet.nodeOf(p)))
                        .map(p -> p.getId().toString())
                        .toList();
        if (staying.size() == current.voters().size()) {
            return;
        }
        Set<String> keepUp = leadership.keepUp();
        if (!staying.contains(view.raftId())) {
            // A leader that stays is an intact voter itself.
            Set<String> successors = ableToLead(staying.stream().filter(keepUp::contains).toList());
            if (successors.isEmpty() || handOver(successors)) {
                return;
            }
        }
        long ready = staying.stream().filter(keepUp::contains).count();
        int enough =
                awaitAllVoters ? Math.max(voters.size(), staying.size()) : staying.size() / 2 + 1;
        if (ready >= enough) {
            current.voters().stream()
                    .filter(p -> !staying.contains(p.getId().toString()))
                    .filter(p -> !p.getId().toString().equals(view.raftId()))
                    .filter(p -> listeners.contains(MemberSet.nodeOf(p)) || isLeavingOrDead(p))
                    .filter(p -> isMajorityWithout(p, current, keepUp))
                    .findFirst()
                    .ifPresent(voter -> retire(configuration, voter));
        }
    }

    private Set<String> ableToLead(List<String> voters) {
        Map<String, MemberCondition> asked = conditions.ask(voters, CONDITION_NANOS).join();
        return Maps.filterValues(asked, MemberCondition::canLead).keySet();
    }

    /// Makes a voter a listener. If its node has come back under another identity, the voter is removed instead, because
    /// it would displace that identity.
    private void retire(RaftConfiguration configuration, RaftPeer voter) {
        MemberSet current = MemberSet.of(configuration);
        if (current.successor(voter).isPresent()) {
            var _ = changes.change(current, current.without(voter));
        } else {
            changes.changeRole(configuration, voter, true);
        }
    }

    /// Returns whether a majority of the other voters keeps up with the log. Voters that are
    /// leaving count too: they remain voters for the time being, and may be dead.
    private static boolean isMajorityWithout(
            RaftPeer voter, MemberSet current, Set<String> keepUp) {
        List<RaftPeer> others = current.without(voter).voters();
        return others.stream().filter(p -> keepUp.contains(p.getId().toString())).count()
                > others.size() / 2;
    }

    /// Updates the addresses of the members if this node leads.
    ///
    /// @param addresses "host:port" by node id
    public void readdress(Map<String, String> addresses) {
        MemberSet current = changes.changeable().map(MemberSet::of).orElse(null);
        MemberSet moved = current == null ? null : current.at(addresses).orElse(null);
        if (current != null && moved != null) {
            var _ = changes.change(current, moved);
        }
    }

    private boolean isLeavingOrDead(RaftPeer member) {
        String raftId = member.getId().toString();
        Long agreedNanos = leaving.get(raftId);
        return (agreedNanos != null && System.nanoTime() - agreedNanos < LEAVING_NANOS)
                || leadership.isSilentFor(raftId, DEAD_MS);
    }

    /// Starts to transfer leadership to a voter that stays, and returns whether it did. This
    /// precedes any other step, because the voters that stay know better than this node which nodes
    /// may join.
    private boolean handOver(Set<String> successors) {
        long now = System.nanoTime();
        Long failed = failedNanos;
        String successor = leadership.successor(successors::contains).orElse(null);
        if (successor == null || (failed != null && now - failed < FAILED_NANOS)) {
            return false;
        }
        LOG.info(
                "this node is no longer configured as a voter: handing leadership to {}",
                successor);
        var _ =
                leadership
                        .moveTo(successor)
                        .thenAccept(done -> failedNanos = done ? null : Long.valueOf(now));
        return true;
    }

    /// Finds out whether the group can do without a member's vote and data. This node must prove that it leads. The
    /// other voters must form a majority that has intact stores, and all entries that were committed before the call.
    public void confirmDispensable(String raftId, Duration timeout, Consumer<Boolean> callback) {
        readIndex.confirmLeadership(
                System.nanoTime() + timeout.toNanos(),
                index -> {
                    if (index.isEmpty()) {
                        callback.accept(false);
                        return;
                    }
                    Voters voters = view.voters();
                    Set<String> others = voters.all();
                    others.remove(raftId);
                    var _ =
                            conditions
                                    .ask(others, CONDITION_NANOS)
                                    .thenApply(asked -> upToDate(asked, index.getAsLong()))
                                    .thenApply(voters::isMajority)
                                    .thenAccept(callback);
                });
    }

    private List<String> upToDate(Map<String, MemberCondition> asked, long index) {
        return Maps.filterValues(asked, MemberCondition::canLead).keySet().stream()
                .filter(id ->
                        id.equals(view.raftId())
                                ? view.flushedIndex() >= index
                                : leadership.hasStored(id, index))
                .toList();
    }

    /// Responds to a node that asks whether it is permanently out of the group. Confirming that
    /// requires proof that this node leads, and a committed configuration without the asking node.
    public void confirmGone(LeaveRequest request, Duration timeout, Consumer<LeaveReply> callback) {
        String raftId = request.getRaftId();
        if (request.getLeaving()) {
            noteLeaving(raftId);
        }
        readIndex.confirmLeadership(
                System.nanoTime() + timeout.toNanos(),
                confirmed -> {
                    // In this order: an identity is in the configuration before it leaves `adding`.
                    boolean gone =
                            confirmed.isPresent()
                                    && !admissions.isAdding(raftId)
                                    && changes.changeable()
                                            .map(MemberSet::of)
                                            .filter(members -> !members.raftIds().contains(raftId))
                                            .isPresent();
                    callback.accept(LeaveReply.newBuilder().setGone(gone).build());
                });
    }
}
