package io.lattice.raft.write;

import io.lattice.proto.command.Proposal;
import io.lattice.proto.peer.ForwardRequest;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.raft.write.CommandQueue.Clients;
import io.lattice.raft.write.CommandQueue.Pending;
import io.lattice.statemachine.txn.Outcome;
import java.util.List;

/// A proposal (a batch of commands) from this node that awaits its outcome, with the waiting
/// callers in the order of its commands. Not thread-safe: guarded by the proposer's lock.
final class PendingProposal {
    final Proposal proposal;
    final List<Pending> pendings;
    final Clients clients;

    final long beganNanos = System.nanoTime();

    /// Whether its outcome is unknown: it may be in the log, and this node would not be notified of
    /// a failure.
    boolean undecided;

    /// The term in which it was appended or forwarded, if it was.
    long term;

    /// Whether the thread that forwards it has handed it to the connection. That thread holds no lock.
    volatile boolean sent;

    /// The leader to which it was forwarded; empty if it was not forwarded.
    String forwardedTo = "";

    PendingProposal(Proposal proposal, List<Pending> pendings, Clients clients) {
        this.clients = clients;
        this.proposal = proposal;
        this.pendings = pendings;
    }

    /// Marks the outcome as unknown: no notification will say whether the entry of this term is in
    /// the log.
    void becomeUndecided(long appendTerm) {
        undecided = true;
        term = appendTerm;
    }

    /// Delivers the outcomes to the callers, in order.
    void complete(List<Outcome> outcomes) {
        for (int i = 0; i < pendings.size(); i++) {
            pendings.get(i).completion().done(outcomes.get(i));
        }
    }

    void fail(ProposalFailure failure) {
        pendings.forEach(pending -> pending.completion().failed(failure));
    }

    /// Builds the request that asks the leader of the proposal's term to append it to the log.
    ///
    /// @param raftId this node's Raft identity
    PeerRequest.Builder request(String raftId) {
        return PeerRequest.newBuilder()
                .setForward(
                        ForwardRequest.newBuilder()
                                .setProposal(proposal)
                                .setRaftId(raftId)
                                .setTerm(term));
    }

    long sequence() {
        return proposal.getSequence();
    }
}
