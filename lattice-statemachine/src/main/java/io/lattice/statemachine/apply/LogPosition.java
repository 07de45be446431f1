package io.lattice.statemachine.apply;

/// The position of an entry in the Raft log.
///
/// @param term the term in which the entry was proposed
/// @param index the index of the entry, starting at 0; -1 means that there is no entry yet
public record LogPosition(long term, long index) {
    /// The position before the first entry.
    public static final LogPosition NONE = new LogPosition(0, -1);
}
