package io.lattice.raft.member;

import io.lattice.proto.peer.JoinReply;
import io.lattice.proto.peer.JoinRequest;
import io.lattice.proto.peer.ProbeReply;
import io.lattice.raft.leader.Leadership;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.peer.RaftId;
import io.lattice.raft.ratis.MemberSet;
import io.lattice.raft.ratis.RaftView;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftConfiguration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Handles join requests from other nodes for a Raft group that this node leads.
///
/// A joining node is added at once as a listener (a non-voting member, like etcd's learner). Every
/// later leader therefore continues to replicate to it, and no quorum depends on it. The node
/// repeats its request until it has its final role, and each request is an opportunity to promote
/// it to voter. A node that asked to be a listener stays one.
///
/// The exception is a node of version 0.2.0, which cannot be promoted. If it asks to be a voter, it
/// is added as one directly, and only if the voters that are caught up form a majority without it.
///
/// Thread-safe. No method blocks.
final class Admissions {
    private static final Logger LOG = LoggerFactory.getLogger(Admissions.class);

    private static final JoinReply PENDING =
            JoinReply.newBuilder().setAccepted(true).setPending(true).build();

    private final MembershipChanges changes;
    private final RaftView view;
    private final Leadership leadership;
    private final Promotions promotions;
    private final JoinRequests requests;
    private final Membership.Preparation preparation;

    /// The Raft identities whose addition is in progress.
    private final Set<String> adding = ConcurrentHashMap.newKeySet();

    Admissions(
            MembershipChanges changes,
            Leadership leadership,
            Promotions promotions,
            PeerSender members,
            Membership.Preparation preparation) {
        this.changes = changes;
        this.view = changes.view();
        this.leadership = leadership;
        this.promotions = promotions;
        this.requests = new JoinRequests(members);
        this.preparation = preparation;
    }

    static JoinReply refused(String reason) {
        return JoinReply.newBuilder().setAccepted(false).setReason(reason).build();
    }

    /// Returns the address of a connection to a joining node, or null if there is no such node.
    @Nullable String addressOf(String link) {
        return requests.addressOf(link);
    }

    boolean isAdding(String raftId) {
        return adding.contains(raftId);
    }

    /// Handles a join request by taking the next step towards the node's membership.
    ///
    /// @param address the address at which the group expects the node
    /// @param callback runs immediately, on an event loop or on a virtual thread
    void join(
            JoinRequest request, PeerAddress address, String group, Consumer<JoinReply> callback) {
        String raftId = request.getRaftId();
        RaftConfiguration configuration = view.configuration();
        if (MemberSet.of(configuration).raftIds().contains(raftId)) {
            callback.accept(progress(request, configuration));
        } else if (isAdding(raftId)) {
            callback.accept(PENDING);
        } else {
            requests.identify(
                    raftId,
                    address,
                    probe ->
                            Thread.ofVirtual()
                                    .name("add-member")
                                    .start(() ->
                                            callback.accept(add(request, probe, address, group))),
                    problem -> callback.accept(refused(problem)));
        }
    }

    private JoinReply progress(JoinRequest request, RaftConfiguration configuration) {
        if (!view.isInForce(configuration)) {
            return PENDING;
        }
        String raftId = request.getRaftId();
        boolean awaitsVote =
                !request.getListener()
                        && MemberSet.of(configuration).find(raftId, true).isPresent();
        if (awaitsVote) {
            promotions.attempt(raftId);
        }
        return JoinReply.newBuilder()
                .setAccepted(true)
                .setPending(awaitsVote)
                .setMemberAt(configuration.getLogEntryIndex())
                .build();
    }

    private JoinReply add(
            JoinRequest request, ProbeReply probe, PeerAddress address, String group) {
        String raftId = request.getRaftId();
        RaftConfiguration configuration = changes.changeable().orElse(null);
        if (configuration == null) {
            return refused("another membership change is in progress");
        }
        // A node of version 0.2.0 cannot be promoted, and may not vote until it has caught up.
        boolean listener = request.getListener() || probe.getMembershipVersion() > 0;
        MemberSet current = MemberSet.of(configuration);
        RaftPeer newcomer = ConfiguredPeers.peer(raftId, address);
        if (!listener && !hasMajorityThatKeepsUp(current.with(newcomer, false))) {
            return refused(
                    "%s runs a version of Lattice that cannot join group %s safely, because the quorum would depend on it before it has caught up: upgrade that node"
                            .formatted(RaftId.parse(raftId).node(), group));
        }
        if (adding.add(raftId)) {
            LOG.info(
                    "{} asks to join group {}{}",
                    raftId,
                    group,
                    request.getListener() ? " as a learner" : "");
            prepare(raftId);
            MemberSet changed = current.stepTowards(newcomer, listener);
            var _ = changes.change(current, changed).thenRun(() -> adding.remove(raftId));
        }
        return PENDING;
    }

    private boolean hasMajorityThatKeepsUp(MemberSet members) {
        Set<String> keepUp = leadership.keepUp();
        long ready =
                members.voters().stream()
                        .filter(p -> keepUp.contains(p.getId().toString()))
                        .count();
        return ready > members.voters().size() / 2;
    }

    private void prepare(String raftId) {
        try {
            preparation.run();
        } catch (IOException | RuntimeException e) {
            LOG.warn(
                    "could not make a new checkpoint for the joining member {}, which is added anyway. It may take longer to catch up. If it does not catch up, check this node's disk and its free space.",
                    raftId,
                    e);
        }
    }
}
