package io.lattice.raft.ratis;

import io.lattice.raft.write.LeadershipView;
import io.lattice.raft.write.Voters;
import java.util.Collection;
import java.util.List;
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

/// What can be read of a division at any time, without a lock. Before Ratis has opened it, all that can be said is that this node
/// doesn't lead, and knows no leader and no term. Thread-safe.
public final class RaftView implements LeadershipView {
    private final String raftId;
    private final RaftPeerId peerId;
    private volatile RaftServer.@Nullable Division division;

    /// @param raftId this node's identity
    public RaftView(String raftId) {
        this.raftId = raftId;
        this.peerId = RaftPeerId.valueOf(raftId);
    }

    /// Ratis has opened the division.
    public void open(RaftServer.Division opened) {
        division = opened;
    }

    public boolean isOpen() {
        return division != null;
    }

    /// The group as Ratis has it here.
    ///
    /// @throws IllegalStateException before it is open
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

    /// Whether Ratis has closed the division, or is about to.
    public boolean isClosing() {
        return info().getLifeCycleState().isClosingOrClosed();
    }

    /// Whether all that the division has is on disk, and Ratis is done with it.
    public boolean isClosed() {
        return info().getLifeCycleState() == LifeCycle.State.CLOSED;
    }

    /// This node's identity.
    @Override
    public String raftId() {
        return raftId;
    }

    /// This node and its group, as Ratis' metrics call them.
    public String memberId() {
        return division().getMemberId().toString();
    }

    /// The newest term that this node has promised to; 0 before it runs.
    @Override
    public long term() {
        return isOpen() ? info().getCurrentTerm() : 0;
    }

    /// Whether this node leads and has applied everything of earlier terms. It may have been superseded without
    /// knowing: only the read index can tell.
    @Override
    public boolean isReadyLeader() {
        return leads() && info().isLeaderReady();
    }

    /// Whether this node leads, perhaps without being ready.
    public boolean leads() {
        return isOpen() && info().isLeader();
    }

    /// The leader as far as this node knows, or null.
    @Override
    public @Nullable String leader() {
        var leader = isOpen() ? info().getLeaderId() : null;
        return leader == null ? null : leader.toString();
    }

    /// Whether this node is a voter, or is becoming or was one while the configuration changes.
    public boolean isVoter() {
        return isVoter(raftId);
    }

    /// The same for any identity.
    public boolean isVoter(String member) {
        return voters().contains(member);
    }

    /// Whether this node is a member of the group that has the data and doesn't vote.
    public boolean isListener() {
        return configuration().getPeer(peerId, RaftPeerRole.LISTENER) != null;
    }

    /// Whether this node's log names it as a voter or as a listener.
    public boolean isMember() {
        return addressOf(raftId) != null;
    }

    /// Whether a configuration is committed, and no change of it is under way.
    public boolean isInForce(RaftConfiguration configuration) {
        return MemberSet.areSettled(configuration)
                && configuration.getLogEntryIndex() <= committedIndex();
    }

    @Override
    public long committedIndex() {
        return division().getRaftLog().getLastCommittedIndex();
    }

    public long appliedIndex() {
        return info().getLastAppliedIndex();
    }

    /// Last index in this node's log, or -1.
    public long lastIndex() {
        TermIndex last = division().getRaftLog().getLastEntryTermIndex();
        return last == null ? -1 : last.getIndex();
    }

    /// Term and index of the last entry that this node has, be it in its log or only in its state; null if there is none.
    public @Nullable TermIndex lastEntry() {
        TermIndex last = division().getRaftLog().getLastEntryTermIndex();
        SnapshotInfo state = last == null ? division().getStateMachine().getLatestSnapshot() : null;
        return state == null ? last : state.getTermIndex();
    }

    /// Whether entries or a snapshot that a leader sent are being stored, and may change what [#lastEntry] says.
    public boolean isStoring() {
        return info().getRoleInfoProto().getFollowerInfo().getOutstandingOp() > 0;
    }

    /// Whether this node has anything of the group, in its log or applied.
    public boolean hasHistory() {
        return lastIndex() >= 0 || appliedIndex() >= 0;
    }

    /// Last index that this node has on disk.
    public long flushedIndex() {
        return division().getRaftLog().getFlushIndex();
    }

    /// First index in this node's log.
    public long startIndex() {
        return division().getRaftLog().getStartIndex();
    }

    /// Who is in the group, and whether that is changing.
    public RaftConfiguration configuration() {
        return division().getRaftConf();
    }

    /// The Raft address of a member, null if there is no such member.
    public @Nullable String addressOf(String raftId) {
        RaftPeer peer =
                configuration()
                        .getPeer(
                                RaftPeerId.valueOf(raftId),
                                RaftPeerRole.FOLLOWER,
                                RaftPeerRole.LISTENER);
        return peer == null ? null : peer.getAddress();
    }

    /// The voters of now, one set, or two of which each needs a majority while the configuration changes.
    @Override
    public Voters voters() {
        RaftConfiguration configuration = configuration();
        Collection<RaftPeer> previous = configuration.getPreviousPeers();
        return new Voters(ids(configuration.getCurrentPeers()), ids(previous));
    }

    /// Those that have the data and don't vote; while one goes, it is still among them.
    public List<String> listeners() {
        return ids(configuration().getAllPeers(RaftPeerRole.LISTENER));
    }

    private static List<String> ids(Collection<RaftPeer> peers) {
        return peers.stream().map(p -> p.getId().toString()).toList();
    }
}
