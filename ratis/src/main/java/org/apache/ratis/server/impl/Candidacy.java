package org.apache.ratis.server.impl;

import java.io.IOException;
import java.io.UncheckedIOException;
import org.apache.ratis.metrics.Timekeeper;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.impl.LeaderElection.ConfAndTerm;
import org.apache.ratis.server.impl.LeaderElection.Phase;
import org.apache.ratis.server.impl.LeaderElection.ResultAndTerm;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.NullMarked;

/// The interface through which Ratis' leader election reads and changes one group member. It
/// replaces the implementation that Ratis 3.3.0 uses for this, and fixes its locking. Thread-safe.
///
/// The election synchronizes on this object where it should lock the member, so it excludes neither
/// vote requests nor appends. With Ratis' class, the election could raise the term and write the
/// term and vote file while those requests do the same, and one of the two writes would be lost. A
/// member could then follow in a term that it has not stored, and vote twice after a restart. Votes
/// from one term could also make it the leader of the next term.
///
/// So the methods here that change the term or the role take the member's lock, and check that the
/// member is still in the state that the election saw.
@NullMarked
final class Candidacy implements LeaderElection.ServerInterface {
    private static final String NO_VOTE = "not a voter";

    private final RaftServerImpl member;
    private final boolean preVote;

    /// The term in which this candidacy last requested votes. Guarded by the member's monitor.
    private long ballotTerm = -1;

    private Candidacy(RaftServerImpl member) {
        this.member = member;
        this.preVote =
                RaftServerConfigKeys.LeaderElection.preVote(member.getRaftServer().getProperties());
    }

    /// Returns the interface for one election. Ratis calls this hook (`patches.txt`).
    static LeaderElection.ServerInterface of(RaftServerImpl member) {
        return new Candidacy(member);
    }

    /// Starts a phase of the election under the member's lock.
    ///
    /// @throws IOException also if the member is no longer a candidate, which ends its election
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

    /// Makes the member the leader, unless its role or term has changed since the votes were
    /// counted.
    @Override
    public void changeToLeader() {
        synchronized (member) {
            if (stands() && getCurrentTerm() == ballotTerm) {
                member.changeToLeader();
            }
        }
    }

    /// Returns whether the member is a live candidate. The role alone is not enough, because a
    /// member that is being closed keeps its role.
    private boolean stands() {
        return isCandidate() && isAlive();
    }

    @Override
    public void rejected(long term, ResultAndTerm result) throws IOException {
        // The future completes when the election has ended, and this is the election's own thread.
        var _ = member.changeToFollowerAndPersistMetadata(term, false, result);
    }

    /// Ends the candidacy of a member that is not a voter. Ratis would close the division (its
    /// object for the member), although the member may be a listener (a learner) or may be joining.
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
