package io.lattice.gateway.rpc;

import io.lattice.raft.write.ProposalFailure;
import io.lattice.raft.write.Proposer;
import io.lattice.statemachine.txn.Outcome;

/// A proposal completion that releases a reservation and then calls the next completion. A command
/// reserves an amount of its tenant's share of a limit, such as one lease, while it is in flight.
/// If the command was applied, the replicated state counts the amount from then on.
public record Releasing(Runnable release, Proposer.Completion next) implements Proposer.Completion {
    @Override
    public void done(Outcome outcome) {
        release.run();
        next.done(outcome);
    }

    @Override
    public void failed(ProposalFailure failure) {
        release.run();
        next.failed(failure);
    }
}
