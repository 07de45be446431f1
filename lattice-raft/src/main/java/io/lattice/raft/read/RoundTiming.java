package io.lattice.raft.read;

import io.lattice.raft.write.BatchPacer;
import io.lattice.raft.write.Distances;
import io.lattice.raft.write.Overlap;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/// Decides when the next round of reads begins. Between near members, one round is in flight at a time, and waits for
/// returning clients ([BatchPacer]). Between distant members, rounds overlap: a few reads get their rounds at once, and
/// many get spaced ones ([Overlap]).
///
/// Not thread-safe: guarded by the lock of [ReadIndex].
final class RoundTiming {
    /// The number of reads from which overlapping rounds are spaced.
    static final int BUSY_READS = 8;

    static final int ROUNDS_MAX = 16;

    /// The longest time for which reads wait for further reads to share their round.
    private static final long COMPANY_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(8);

    private final Distances distances;
    private final BatchPacer pacer = new BatchPacer(COMPANY_NANOS_MAX);
    private final Overlap overlap = new Overlap();

    RoundTiming(Distances distances) {
        this.distances = distances;
    }

    /// Returns how long the waiting reads should wait for their round, or [Overlap#NEVER] if a round has to end first.
    long nanosToWait(int waiting, Deque<ReadRound> underWay, long nowNanos) {
        long travel = distances.travelNanos();
        if (!Overlap.isFar(travel)) {
            return underWay.isEmpty() ? pacer.nanosToWait(waiting, nowNanos) : Overlap.NEVER;
        }
        if (underWay.size() >= ROUNDS_MAX) {
            return Overlap.NEVER;
        }
        int reads = waiting;
        for (ReadRound round : underWay) {
            reads += round.waiters.size();
        }
        return underWay.isEmpty() || reads < BUSY_READS
                ? 0
                : Overlap.nanosToWait(
                        overlap.spacing(travel), underWay.getLast().beganNanos, nowNanos);
    }

    void began(int reads) {
        pacer.began(reads);
    }

    void confirmed(ReadRound round, long nowNanos) {
        pacer.ended(nowNanos);
        overlap.ended(nowNanos - round.beganNanos);
    }
}
