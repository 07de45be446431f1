package io.lattice.raft.read;

import io.lattice.raft.read.WaitingRead.Committed;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/// Keeps a leader's most recent timestamped readings of its commit index, so that the leader can
/// determine what was committed a moment ago. A follower asks for that to start a watch at the
/// moment when the client requested it ([StartCorrection]).
///
/// A lookup returns the first reading taken at or after the requested time. Its commit index
/// includes every write that was acknowledged before that time. If a reading is missing or was
/// evicted, a later one is used, whose index may be larger but still includes those writes.
/// Thread-safe.
final class CommitHistory {
    private static final int READINGS_MAX = 64;

    private record Reading(long nanos, Committed committed) {}

    private final ArrayDeque<Reading> readings = new ArrayDeque<>();

    /// Adds a reading.
    ///
    /// @param nanos a time before the commit index was read
    synchronized void add(long nanos, Committed committed) {
        if (readings.size() == READINGS_MAX) {
            readings.removeFirst();
        }
        readings.addLast(new Reading(nanos, committed));
    }

    /// Returns the first reading that is not older than a time, or null if there is none.
    synchronized @Nullable Committed firstSince(long nanos) {
        for (Reading reading : readings) {
            if (reading.nanos() - nanos >= 0) {
                return reading.committed();
            }
        }
        return null;
    }
}
