package io.lattice.raft.write;

/// The reason why a request failed in the consensus layer instead of receiving an outcome.
public enum ProposalFailure {
    /// The request was not decided within the request timeout. It may still be applied.
    TIMED_OUT,
    /// The leader that had the request was lost. It may still be applied.
    LEADER_LOST,
    /// The write is applied and stored on a majority of the voters. It did not reach all voters
    /// within the request timeout, as [Durability#SYNC] requires.
    NOT_ON_ALL_VOTERS,
    /// Too many requests are already waiting. The request was definitely not applied.
    TOO_MANY_REQUESTS,

    /// The request has left no trace, and should be routed again. Either its tenant is moving or has
    /// left, or this member is sick.
    FENCED,
    /// This node is stopping. The request was definitely not applied, unless it had already been
    /// submitted or forwarded.
    STOPPED
}
