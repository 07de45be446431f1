package io.lattice.statemachine.keyspace;

/// Counters of the write operations that the state machine has applied since its store was opened.
/// They are kept in memory only, so they can differ between replicas.
///
/// @param puts the number of puts, including those in transactions
/// @param deletions the number of deletions, including those in transactions; a range deletion
///     counts once, and a revoked lease counts once per key
/// @param txns the number of commands that performed more than one put or deletion
public record Operations(long puts, long deletions, long txns) {
    /// All counters at zero.
    public static final Operations NONE = new Operations(0, 0, 0);

    /// Returns these counters plus the puts and deletions of one command.
    public Operations plus(long morePuts, long moreDeletions) {
        return new Operations(
                puts + morePuts,
                deletions + moreDeletions,
                morePuts + moreDeletions > 1 ? txns + 1 : txns);
    }

    /// Returns the sum of these counters and the given ones.
    public Operations plus(Operations other) {
        return new Operations(puts + other.puts, deletions + other.deletions, txns + other.txns);
    }

    /// Returns whether any counter is lower than in `other`. If so, these counters cannot have
    /// resulted from applying more commands after `other`.
    public boolean isBehind(Operations other) {
        return puts < other.puts || deletions < other.deletions || txns < other.txns;
    }
}
