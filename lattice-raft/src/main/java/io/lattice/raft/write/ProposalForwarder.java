package io.lattice.raft.write;

import io.lattice.proto.peer.ForwardReply;
import io.lattice.proto.peer.PeerReply;
import io.lattice.raft.peer.PeerSender;
import io.lattice.statemachine.apply.LogPosition;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// The follower's half of a [Proposer]: sends what this node's clients want to the leader, one proposal at a time.
///
/// The proposer's lock guards it. Callers hold that lock; only the leader's answers take it themselves, and what is returned to be run is
/// run without it.
final class ProposalForwarder {
    private final ReentrantLock lock;
    private final Submitter submitter;
    private final LeadershipView raft;
    private final PeerSender peers;
    private final LocalDivision division;
    private final PendingProposals proposals;
    private final BatchTiming timing;

    private @Nullable PendingProposal inFlight;

    /// @param lock the proposer's, which guards the submitter, the proposals and the timing too
    ProposalForwarder(
            ReentrantLock lock,
            Submitter submitter,
            LeadershipView raft,
            PeerSender peers,
            LocalDivision division,
            PendingProposals proposals,
            BatchTiming timing) {
        this.lock = lock;
        this.submitter = submitter;
        this.raft = raft;
        this.peers = peers;
        this.division = division;
        this.proposals = proposals;
        this.timing = timing;
    }

    boolean isInFlight() {
        return inFlight != null;
    }

    /// The leader as far as this node knows, if it is another one.
    @Nullable String leader() {
        String leader = raft.leader();
        return leader == null || leader.equals(raft.raftId()) ? null : leader;
    }

    /// Makes the next proposal of what waits, which must be something, while none is under way.
    ///
    /// @param term in which `leader` leads
    /// @return sends it
    Runnable take(String leader, long term) {
        PendingProposal proposal = proposals.take();
        timing.proposalBegan(proposal.pendings.size());
        proposal.term = term;
        proposal.forwardedTo = leader;
        inFlight = proposal;
        return () ->
                peers.send(
                        leader,
                        proposal.request(raft.raftId()),
                        reply -> answered(proposal, reply));
    }

    private void answered(PendingProposal proposal, @Nullable PeerReply reply) {
        ForwardReply.Result result =
                reply == null ? ForwardReply.Result.UNDECIDED : reply.getForward().getResult();
        if (reply != null && result == ForwardReply.Result.COMMITTED) {
            ForwardReply forward = reply.getForward();
            notePause(proposal, forward);
            if (forward.getIndex() > 0) {
                division.committed(new LogPosition(forward.getTerm(), forward.getIndex()));
            }
            return;
        }
        lock.lock();
        try {
            if (!proposals.isRegistered(proposal)) {
                return;
            }
            if (inFlight == proposal) {
                inFlight = null;
            }
            if (result == ForwardReply.Result.NOT_APPENDED) {
                proposals.putBack(proposal);
            } else {
                proposal.undecided = true;
            }
            timing.retryLater(System.nanoTime());
            submitter.wake();
        } finally {
            lock.unlock();
        }
    }

    /// How long the next proposal had better wait once this one is applied, which it may be already.
    private void notePause(PendingProposal proposal, ForwardReply reply) {
        long nanos = TimeUnit.MICROSECONDS.toNanos(reply.getPauseUs());
        lock.lock();
        try {
            proposal.pauseNanos = nanos;
            if (!proposals.isRegistered(proposal) && inFlight == null) {
                timing.pause(nanos, proposal.appliedNanos);
            }
        } finally {
            lock.unlock();
        }
    }

    /// A proposal of this node was applied here.
    void applied(PendingProposal proposal) {
        if (inFlight == proposal) {
            inFlight = null;
            proposal.appliedNanos = System.nanoTime();
            timing.proposalEnded(proposal.pauseNanos, proposal.appliedNanos);
        }
    }

    /// Callers were told that they can't know: nothing waits for these any more.
    void gaveUp(List<PendingProposal> failed) {
        if (inFlight != null && failed.contains(inFlight)) {
            inFlight = null;
        }
    }

    /// Another leader: what the last one had is undecided unless it is applied here after all.
    void leaderChanged() {
        PendingProposal proposal = inFlight;
        if (proposal != null && !proposal.forwardedTo.equals(raft.leader())) {
            proposal.undecided = true;
            inFlight = null;
        }
    }
}
