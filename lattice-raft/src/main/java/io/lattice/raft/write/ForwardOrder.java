package io.lattice.raft.write;

import io.lattice.proto.command.Proposal;
import java.util.LinkedHashMap;
import java.util.Map;

/// Ensures that the leader accepts the proposals (batches of client commands) that a follower's
/// process forwards only in the order in which they were sent.
///
/// After a network partition, an old connection may deliver a proposal long after its callers have
/// timed out, and after later proposals have arrived over a new connection. Appending it then would
/// overwrite more recent writes, so it is rejected.
///
/// A leader accepts only proposals that were sent in its own term, so it needs to remember only
/// what it has accepted in that term.
///
/// Not thread-safe: guarded by the proposer's lock.
final class ForwardOrder {
    /// The maximum number of processes that are remembered. It is far more than are ever started in
    /// one term.
    private static final int ORIGINS_MAX = 1_024;

    private final Map<Long, Long> lastSequences =
            new LinkedHashMap<>(16, 0.75f, true) {
                private static final long serialVersionUID = 1;

                @Override
                protected boolean removeEldestEntry(Map.Entry<Long, Long> eldest) {
                    return size() > ORIGINS_MAX;
                }
            };

    private long term;

    /// Accepts a proposal, unless the same or a later proposal of its process was accepted in this
    /// term.
    ///
    /// @param leaderTerm the term in which the proposal was sent and in which this node leads
    /// @return whether the proposal was accepted
    boolean take(long leaderTerm, Proposal proposal) {
        if (leaderTerm != term) {
            term = leaderTerm;
            lastSequences.clear();
        }
        Long last = lastSequences.get(proposal.getOrigin());
        if (last != null && proposal.getSequence() <= last) {
            return false;
        }
        lastSequences.put(proposal.getOrigin(), proposal.getSequence());
        return true;
    }
}
