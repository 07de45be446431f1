package io.lattice.raft.write;

import io.lattice.proto.peer.ForwardReply;
import io.lattice.proto.peer.PeerReply;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.write.CommandQueue.Clients;
import io.lattice.statemachine.apply.LogPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// Implements the follower's half of a [Proposer]. It forwards the commands of this node's clients
/// to the leader, in proposals (batches of commands). [BatchTiming] decides how many are in flight.
///
/// While entries are kept short ([Backlogs]), heavy clients get one proposal in flight. The commands of
/// light clients do not wait for it, and go in proposals of their own.
///
/// If the leader refuses one proposal and accepts the next, the refused commands take effect later
/// than the accepted ones. None of them had a response yet, so their order is open, as in etcd.
///
/// Guarded by the proposer's lock, which callers must hold. Only the handlers of the leader's
/// responses acquire the lock themselves. Returned tasks must be run without the lock.
final class ProposalForwarder {
    private static final int LIGHT_PROPOSALS_MAX = 4;

    private final ReentrantLock lock;
    private final Submitter submitter;
    private final LeadershipView raft;
    private final PeerSender peers;
    private final LocalDivision division;
    private final PendingProposals proposals;
    private final BatchTiming timing;

    /// The oldest proposal comes first.
    private final List<PendingProposal> inFlight = new ArrayList<>();

    /// Creates the follower's half of a proposer.
    ///
    /// @param lock the proposer's lock, which also guards the submitter, the proposals and the
    ///     timing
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
        return !inFlight.isEmpty();
    }

    /// Returns how long the proposals in flight delay the next one, or [Overlap#NEVER].
    long nanosUntilRoom(long nowNanos) {
        if (inFlight.isEmpty()) {
            return 0;
        }
        long spacing = spacing(nowNanos);
        if (spacing == Overlap.NEVER) {
            return Overlap.NEVER;
        }
        PendingProposal newest = inFlight.getLast();
        // The leader would refuse a proposal that a later one has overtaken.
        return newest.sent
                ? Overlap.nanosToWait(spacing, newest.beganNanos, nowNanos)
                : Math.max(spacing, Overlap.SENDING_NANOS);
    }

    private long spacing(long nowNanos) {
        if (proposals.waiting().backlogs().keepsEntriesShort(nowNanos)) {
            return isLightDue(nowNanos) || inFlight(Clients.ALL) == 0 ? 0 : Overlap.NEVER;
        }
        long spacing = timing.proposalSpacing(nowNanos - inFlight.getFirst().beganNanos);
        return Overlap.hasRoom(spacing, inFlight.size(), bytesInFlight()) ? spacing : Overlap.NEVER;
    }

    private boolean isLightDue(long nowNanos) {
        CommandQueue waiting = proposals.waiting();
        return waiting.backlogs().keepsEntriesShort(nowNanos)
                && inFlight(Clients.LIGHT) < LIGHT_PROPOSALS_MAX
                && waiting.firstFits(Clients.LIGHT, Long.MAX_VALUE, nowNanos);
    }

    private int inFlight(Clients clients) {
        int count = 0;
        for (PendingProposal proposal : inFlight) {
            count += proposal.clients == clients ? 1 : 0;
        }
        return count;
    }

    private long bytesInFlight() {
        return inFlight.stream().mapToLong(sent -> sent.proposal.getSerializedSize()).sum();
    }

    /// Returns the known leader, or null if there is none or it is this node.
    @Nullable String leader() {
        String leader = raft.leader();
        return leader == null || leader.equals(raft.raftId()) ? null : leader;
    }

    /// Builds the next proposal from the queued commands. A command must be queued, and
    /// [#nanosUntilRoom] must be 0.
    ///
    /// @param term the term in which `leader` leads
    /// @return a task that sends the proposal
    Runnable take(String leader, long term) {
        PendingProposal proposal =
                proposals.take(
                        isLightDue(System.nanoTime()) ? Clients.LIGHT : Clients.ALL,
                        proposals.waiting().batchBytesMax());
        proposal.term = term;
        proposal.forwardedTo = leader;
        inFlight.add(proposal);
        timing.began(
                proposal.pendings.size(),
                inFlight.stream().mapToInt(sent -> sent.pendings.size()).sum());
        return () -> {
            peers.send(leader, proposal.request(raft.raftId()), reply -> answered(proposal, reply));
            proposal.sent = true;
        };
    }

    private void answered(PendingProposal proposal, @Nullable PeerReply reply) {
        ForwardReply.Result result =
                reply == null ? ForwardReply.Result.UNDECIDED : reply.getForward().getResult();
        if (reply != null && result == ForwardReply.Result.COMMITTED) {
            ForwardReply forward = reply.getForward();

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
            inFlight.remove(proposal);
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

    /// Records that a proposal of this node was applied locally.
    void applied(PendingProposal proposal) {
        if (inFlight.remove(proposal)) {
            timing.proposalEnded(proposal.beganNanos, System.nanoTime());
        }
    }

    /// Stops waiting for proposals whose callers have been notified that the outcome is unknown.
    void gaveUp(List<PendingProposal> failed) {
        inFlight.removeAll(failed);
    }

    /// Handles a leader change. The outcome of a proposal sent to the former leader is unknown,
    /// unless it is later applied on this node.
    void leaderChanged() {
        String leader = raft.leader();
        for (PendingProposal proposal : List.copyOf(inFlight)) {
            if (!proposal.forwardedTo.equals(leader)) {
                proposal.undecided = true;
                inFlight.remove(proposal);
            }
        }
    }
}
