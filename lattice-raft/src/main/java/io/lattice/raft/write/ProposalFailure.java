package io.lattice.raft.write;

/// Why a request got no outcome from consensus.
public enum ProposalFailure {
    /// Not decided within the request timeout. It may still be applied.
    TIMED_OUT,
    /// The leader that had the request was lost. It may still be applied.
    LEADER_LOST,
    /// Applied and on a majority of the voters, but not on all of them within the request timeout, as [Durability#SYNC] asks.
    NOT_ON_ALL_VOTERS,
    /// Too much waits already. Surely not applied.
    TOO_MANY_REQUESTS,
    /// This node is stopping. Surely not applied, unless it had been handed on before.
    STOPPED
}
