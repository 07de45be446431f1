package io.lattice.raft.ratis;

import io.lattice.raft.write.LeadershipView;
import io.lattice.raft.write.Voters;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

/// A read-only view of this node's Raft state in one group: its role, term, log indexes and
/// configuration. It wraps a Ratis division, which is Ratis' object for one member of one group.
/// Thread-safe, and readable at any time without a lock.
///
/// Before Ratis has opened the division, the view reports only that this node is not the leader and
/// knows no leader and no term.
public final class RaftView implements LeadershipView {
    private final String raftId;
    private final RaftPeerId peerId;
    private final BooleanSupplier emptied;
    private final Announcements announcements = new Announcements();
    private volatile RaftServer.@Nullable Division division;
    private volatile BooleanSupplier unfit = () -> false;

    /// Creates a view whose division is not open yet.
    ///
    /// @param raftId this node's Raft identity
    /// @param emptied tests whether this identity has given up an earlier log of the group, and may not vote yet
    public RaftView(String raftId, BooleanSupplier emptied) {
        this.emptied = emptied;
        this.raftId = raftId;
        this.peerId = RaftPeerId.valueOf(raftId);
    }

    /// Attaches the division that Ratis has opened.
    public void open(RaftServer.Division opened) {
        division = opened;
    }

    /// Sets the condition under which this node does none of a leader's work, even if it is elected.
    public void withdrawWhile(BooleanSupplier unfitToLead) {
        unfit = unfitToLead;
    }

    public boolean isOpen() {
        return division != null;
    }

    /// Returns Ratis' division for this member.
    ///
    /// @throws IllegalStateException if the division has not been opened yet
    public RaftServer.Division division() {
        RaftServer.Division opened = division;
        if (opened == null) {
            throw new IllegalStateException("the node is not running");
        }
        return opened;
    }

    private DivisionInfo info() {
        return division().getInfo();
    }

    /// Returns whether Ratis has closed the division or is closing it.
    public boolean isClosing() {
        return info().getLifeCycleState().isClosingOrClosed();
    }

    /// Returns whether Ratis has finished closing the division, so that all its data is on disk.
    public boolean isClosed() {
        return info().getLifeCycleState() == LifeCycle.State.CLOSED;
    }

    /// Returns this node's Raft identity.
    @Override
    public String raftId() {
        return raftId;
    }

    /// Returns the name of this node and its group as it appears in Ratis' metrics.
    public String memberId() {
        return division().getMemberId().toString();
    }

    /// Returns this node's current term, or 0 before the division is open.
    @Override
    public long term() {
        return isOpen() ? info().getCurrentTerm() : 0;
    }

    /// Returns whether this node is the leader and has applied all entries of earlier terms. It may
    /// have been deposed without knowing it. Only a read index request can rule that out.
    ///
    /// Every proposal, read and decision of a leader depends on this method. A leader whose store is
    /// damaged is not ready, unless it is the only voter.
    @Override
    public boolean isReadyLeader() {
        return hasCommittedInTerm() && !unfit.getAsBoolean();
    }

    /// Returns whether this node is the leader, and has committed an entry of its own term.
    public boolean hasCommittedInTerm() {
        return leads() && info().isLeaderReady();
    }

    /// Returns whether this node is the leader, even if it is not ready yet.
    public boolean leads() {
        return isOpen() && info().isLeader();
    }

    /// Returns the Raft identity of the leader as far as this node knows, or null.
    @Override
    public @Nullable String leader() {
        var leader = isOpen() ? info().getLeaderId() : null;
        return leader == null ? null : leader.toString();
    }

    /// Returns whether this node is a voter. During a membership change, both the old and the
    /// target voters count.
    public boolean isVoter() {
        return isVoter(raftId);
    }

    /// Returns whether a Raft identity is a voter. During a membership change, both the old and the
    /// target voters count.
    public boolean isVoter(String member) {
        return voters().contains(member);
    }

    /// Returns whether this node is a listener (a learner), which replicates the data but does not
    /// vote.
    public boolean isListener() {
        return configuration().getPeer(peerId, RaftPeerRole.LISTENER) != null;
    }

    /// Returns whether this node's log lists it as a voter or as a listener.
    public boolean isMember() {
        return addressOf(raftId) != null;
    }

    /// Returns whether a configuration is committed and is not part of an unfinished membership
    /// change.
    public boolean isInForce(RaftConfiguration configuration) {
        return MemberSet.areSettled(configuration)
                && configuration.getLogEntryIndex() <= committedIndex();
    }

    @Override
    public long committedIndex() {
        return division().getRaftLog().getLastCommittedIndex();
    }

    @Override
    public boolean mayConfirm() {
        return isOpen() && !emptied.getAsBoolean();
    }

    public Announcements announcements() {
        return announcements;
    }

    @Override
    public Map<String, Long> announced(long term) {
        return announcements.of(term);
    }

    public long appliedIndex() {
        return info().getLastAppliedIndex();
    }

    /// Returns the last index in this node's log, or -1.
    public long lastIndex() {
        TermIndex last = division().getRaftLog().getLastEntryTermIndex();
        return last == null ? -1 : last.getIndex();
    }

    /// Returns the term and index of this node's last entry, from the log or, if the log is empty,
    /// from the latest snapshot. Returns null if there is none.
    public @Nullable TermIndex lastEntry() {
        TermIndex last = division().getRaftLog().getLastEntryTermIndex();
        SnapshotInfo state = last == null ? division().getStateMachine().getLatestSnapshot() : null;
        return state == null ? last : state.getTermIndex();
    }

    /// Returns whether entries or a snapshot from a leader are being stored, which may change the
    /// result of [#lastEntry].
    public boolean isStoring() {
        return info().getRoleInfoProto().getFollowerInfo().getOutstandingOp() > 0;
    }

    /// Returns whether this node has any entry of the group, in its log or applied to its state.
    public boolean hasHistory() {
        return lastIndex() >= 0 || appliedIndex() >= 0;
    }

    /// Returns the last index that this node has flushed to disk.
    public long flushedIndex() {
        return division().getRaftLog().getFlushIndex();
    }

    /// Returns the first index in this node's log.
    public long startIndex() {
        return division().getRaftLog().getStartIndex();
    }

    /// Returns the current Raft configuration: the members, and any membership change in progress.
    public RaftConfiguration configuration() {
        return division().getRaftConf();
    }

    /// Returns the Raft address of a member, or null if there is no such member.
    public @Nullable String addressOf(String raftId) {
        RaftPeer peer =
                configuration()
                        .getPeer(
                                RaftPeerId.valueOf(raftId),
                                RaftPeerRole.FOLLOWER,
                                RaftPeerRole.LISTENER);
        return peer == null ? null : peer.getAddress();
    }

    /// Returns the current voters. During a membership change there are two sets, and a quorum
    /// needs a majority of each.
    @Override
    public Voters voters() {
        RaftConfiguration configuration = configuration();
        Collection<RaftPeer> previous = configuration.getPreviousPeers();
        return new Voters(ids(configuration.getCurrentPeers()), ids(previous));
    }

    /// Returns the Raft identities of the listeners, including any whose removal is in progress.
    public List<String> listeners() {
        return ids(configuration().getAllPeers(RaftPeerRole.LISTENER));
    }

    private static List<String> ids(Collection<RaftPeer> peers) {
        return peers.stream().map(p -> p.getId().toString()).toList();
    }
}
