package org.apache.ratis.server.impl;

import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.impl.LeaderElection.Phase;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/// Decides whether a member grants one vote request. Replaces the class of the same name in Ratis
/// 3.3.0.
///
/// Ratis refuses a vote unless the member's own configuration lists both the member and the
/// candidate as voters. That configuration may be older than the candidate's, and without a leader
/// it is never updated, so the group can wait forever. In Raft, only the candidate's configuration
/// decides whose votes count (Ongaro's dissertation, section 4.1), and this class follows that
/// rule. It ignores priorities, because Lattice gives all members the same one.
///
/// The caller holds the member's monitor.
@NullMarked
class VoteContext {
    private final RaftServerImpl member;
    private final ServerState state;
    private final Phase phase;
    private final RaftPeerId candidateId;

    VoteContext(RaftServerImpl member, Phase phase, RaftPeerId candidateId) {
        this.member = member;
        this.state = member.getState();
        this.phase = phase;
        this.candidateId = candidateId;
    }

    /// Returns the candidate, or null if the request must change neither term nor vote.
    @Nullable RaftPeer recognizeCandidate(long candidateTerm) {
        boolean recognized;
        if (phase == Phase.PRE_VOTE) {
            recognized = !hasOtherLeader();
        } else if (candidateTerm == state.getCurrentTerm()) {
            RaftPeerId votedFor = state.getVotedFor();
            recognized = (votedFor == null || votedFor.equals(candidateId)) && !hasOtherLeader();
        } else {
            recognized = candidateTerm > state.getCurrentTerm();
        }
        return recognized ? RaftPeer.newBuilder().setId(candidateId).build() : null;
    }

    private boolean hasOtherLeader() {
        RoleInfo role = member.getRole();
        if (member.getInfo().isLeader()) {
            return role.getLeaderState().map(LeaderStateImpl::checkLeadership).orElse(false);
        }
        RaftPeerId leader = state.getLeaderId();
        return leader != null
                && !leader.equals(candidateId)
                && role.getFollowerState().map(FollowerState::isCurrentLeaderValid).orElse(false);
    }

    /// Returns whether the vote is granted.
    ///
    /// @param candidate the result of [#recognizeCandidate]
    boolean decideVote(@Nullable RaftPeer candidate, TermIndex candidateLastEntry) {
        return candidate != null
                && ServerState.compareLog(state.getLastEntry(), candidateLastEntry) <= 0;
    }
}
