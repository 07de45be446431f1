package io.lattice.statemachine.raft;

/// The range of entry indexes that the Raft log on disk contained when the process started. The
/// state machine uses it at startup to detect a gap between its state and the log, and to tell
/// replayed entries from later ones.
///
/// @param first the index of the first entry, or -1 if the log was empty
/// @param last the index of the last entry, or -1 if the log was empty
/// @param committed an index up to which the entries are known to be committed, or -1
public record LogExtent(long first, long last, long committed) {
    /// The extent of an empty log.
    public static final LogExtent NONE = new LogExtent(-1, -1);

    /// Creates the extent of a log of which no entry is known to be committed.
    public LogExtent(long first, long last) {
        this(first, last, -1);
    }

    public boolean isEmpty() {
        return last < 0;
    }

    /// Returns the extent that covers both this one and another part of the same log.
    public LogExtent and(long otherFirst, long otherLast) {
        return new LogExtent(
                first < 0 ? otherFirst : Math.min(first, otherFirst),
                Math.max(last, otherLast),
                committed);
    }
}
