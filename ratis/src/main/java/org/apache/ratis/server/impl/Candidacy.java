package org.apache.ratis.server.impl;

import java.io.IOException;
import java.io.UncheckedIOException;
import org.apache.ratis.metrics.Timekeeper;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.server.impl.LeaderElection.ConfAndTerm;
import org.apache.ratis.server.impl.LeaderElection.Phase;
import org.apache.ratis.server.impl.LeaderElection.ResultAndTerm;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.NullMarked;

/// A member as its election sees it. Takes the place of the nameless class that Ratis 3.3.0 has for that.
///
/// The election locks this object where it means the member, so it keeps out neither votes nor appends. With Ratis' class it would raise
/// the term and write the file of term and vote while they do the same, and one of the two writes would be lost: a member could follow
/// in a term that it hasn't stored, and vote twice after a restart. And votes of one term could make it the leader of the next.
///
/// So what changes term or role takes the member's lock here, and looks whether it still is what the election has seen. Thread-safe.
@NullMarked
final class Candidacy implements LeaderElection.ServerInterface {
    private static final String NO_VOTE = "not a voter";

    private final RaftServerImpl member;
    private final boolean preVote;

    /// In which this candidacy has asked for votes last. Guarded by the member's monitor.
    private long ballotTerm = -1;

    Candidacy(RaftServerImpl member, boolean preVote) {
        this.member = member;
        this.preVote = preVote;
    }

    /// @throws IOException also if the member is no candidate any more; its election takes that for its end
    @Override
    public ConfAndTerm initElection(Phase phase) throws IOException {
        synchronized (member) {
            if (!stands()) {
                throw new IOException(getMemberId() + " is no candidate any more");
            }
            ConfAndTerm round = member.getState().initElection(phase);
            if (phase == Phase.ELECTION) {
                ballotTerm = round.getTerm();
            }
            return round;
        }
    }

    /// Does nothing if the member has gone on since the votes were counted.
    @Override
    public void changeToLeader() {
        synchronized (member) {
            if (stands() && getCurrentTerm() == ballotTerm) {
                member.changeToLeader();
            }
        }
    }

    /// A member that is being closed keeps its role.
    private boolean stands() {
        return isCandidate() && isAlive();
    }

    @Override
    public void rejected(long term, ResultAndTerm result) throws IOException {
        // Completes when the election has ended, whose thread this is.
        var _ = member.changeToFollowerAndPersistMetadata(term, false, result);
    }

    /// Ends the candidacy of a member that is not a voter. Ratis would close the division, although
    /// the member may be a listener, or may be joining.
    @Override
    public void shutdown() {
        synchronized (member) {
            if (stands()) {
                try {
                    var _ =
                            member.changeToFollowerAndPersistMetadata(
                                    getCurrentTerm(), false, NO_VOTE);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        }
    }

    @Override
    public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
        return member.getServerRpc().requestVote(request);
    }

    @Override
    public RaftGroupMemberId getMemberId() {
        return member.getMemberId();
    }

    @Override
    public boolean isAlive() {
        return member.getInfo().isAlive();
    }

    @Override
    public boolean isCandidate() {
        return member.getInfo().isCandidate();
    }

    @Override
    public boolean isPreVoteEnabled() {
        return preVote;
    }

    @Override
    public long getCurrentTerm() {
        return member.getInfo().getCurrentTerm();
    }

    @Override
    public long getLastCommittedIndex() {
        return member.getRaftLog().getLastCommittedIndex();
    }

    @Override
    public TermIndex getLastEntry() {
        return member.getState().getLastEntry();
    }

    @Override
    public TimeDuration getRandomElectionTimeout() {
        return member.getRandomElectionTimeout();
    }

    @Override
    public ThreadGroup getThreadGroup() {
        return member.getThreadGroup();
    }

    @Override
    public Timekeeper getLeaderElectionTimer() {
        return member.getLeaderElectionMetrics().getLeaderElectionTimer();
    }

    @Override
    public void onNewLeaderElectionCompletion() {
        member.getLeaderElectionMetrics().onNewLeaderElectionCompletion();
    }
}
