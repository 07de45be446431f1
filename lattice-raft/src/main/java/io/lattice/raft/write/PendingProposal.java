package io.lattice.raft.write;

import io.lattice.proto.command.Proposal;
import io.lattice.proto.peer.ForwardRequest;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.raft.write.CommandQueue.Clients;
import io.lattice.raft.write.CommandQueue.Pending;
import io.lattice.statemachine.txn.Outcome;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;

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

    /// The callers that were told of their timeout while the others still wait, by position.
    private final BitSet timedOut = new BitSet(0);

    /// The earliest deadline of the callers that still wait.
    private long deadlineNanos;

    PendingProposal(Proposal proposal, List<Pending> pendings, Clients clients) {
        this.clients = clients;
        this.proposal = proposal;
        this.pendings = pendings;
        this.deadlineNanos = earliestDeadline(pendings);
    }

    private static long earliestDeadline(List<Pending> pendings) {
        long earliest = pendings.getFirst().deadlineNanos();
        for (Pending pending : pendings) {
            earliest += Math.min(0, pending.deadlineNanos() - earliest);
        }
        return earliest;
    }

    /// Returns the commands whose callers have had no result yet.
    List<Pending> waiting() {
        return timedOut.isEmpty()
                ? pendings
                : IntStream.range(0, pendings.size())
                        .filter(i -> !timedOut.get(i))
                        .mapToObj(pendings::get)
                        .toList();
    }

    /// Returns the commands whose deadline has passed, and leaves it to the caller to fail them. A command that
    /// has waited long in a backlog shares its proposal with fresh ones, which must not fail with it.
    List<Pending> removeLate(long nowNanos) {
        if (nowNanos - deadlineNanos < 0) {
            return List.of();
        }
        List<Pending> late = new ArrayList<>();
        for (int i = 0; i < pendings.size(); i++) {
            if (!timedOut.get(i) && nowNanos - pendings.get(i).deadlineNanos() >= 0) {
                timedOut.set(i);
                late.add(pendings.get(i));
            }
        }
        if (isAwaited()) {
            deadlineNanos = earliestDeadline(waiting());
        }
        return late;
    }

    /// Returns whether any caller has had no result yet.
    boolean isAwaited() {
        return timedOut.cardinality() < pendings.size();
    }

    /// Marks the outcome as unknown: no notification will say whether the entry of this term is in
    /// the log.
    void becomeUndecided(long appendTerm) {
        undecided = true;
        term = appendTerm;
    }

    /// Delivers the outcomes to the callers, in order.
    void complete(List<Outcome> outcomes) {
        forEachWaiting(outcomes, (pending, outcome) -> pending.completion().done(outcome));
    }

    /// Pairs each command whose caller has had no result yet with its outcome, in order.
    void forEachWaiting(List<Outcome> outcomes, BiConsumer<Pending, Outcome> action) {
        for (int i = 0; i < pendings.size(); i++) {
            if (!timedOut.get(i)) {
                action.accept(pendings.get(i), outcomes.get(i));
            }
        }
    }

    void fail(ProposalFailure failure) {
        waiting().forEach(pending -> pending.completion().failed(failure));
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
