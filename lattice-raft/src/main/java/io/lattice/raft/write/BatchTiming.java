package io.lattice.raft.write;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Decides when the [Proposer] may send its next batch of writes. On the leader the batch becomes a
/// log entry, and on a follower it is forwarded to the leader.
///
/// While few commands are in flight, latency comes first: a batch waits neither for more commands nor
/// for an earlier batch. Many commands in flight mean that the processors or the disks are the limit.
/// Batches then go one at a time unless [Overlap] allows more, and wait for returning clients ([BatchPacer]).
/// Between distant members, commands that are travelling do not count, because they occupy neither.
/// Batches that are kept short ([Backlogs]) do not wait for clients.
///
/// Not thread-safe: guarded by the proposer's lock.
final class BatchTiming {
    /// The delay before a proposal that was definitely not appended is retried.
    static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /// The number of commands in flight from which the node counts as busy.
    static final int BUSY_COMMANDS = 8;

    /// A follower stores one request at a time, so a third entry would only queue up at a near one.
    static final int LIGHT_ENTRIES_MAX = 2;

    /// A batch of this age may be stuck. Commands that stay queued behind it survive a change of the leader.
    static final long OVERDUE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final Backlogs backlogs;
    private final BatchPacer batches;
    private final Overlap entries = new Overlap();
    private final Overlap proposals = new Overlap();
    private LongSupplier roundTripNanos = () -> 0;
    private long retryNanos;

    /// The kind of the batch that has ended last.
    private Overlap latest = entries;

    /// The most commands that were in flight lately. It falls by one with each batch that has fewer.
    private int load;

    /// Creates the timing of one proposer.
    ///
    /// @param waitNanosMax the longest wait for more commands
    BatchTiming(Backlogs backlogs, long waitNanosMax, long nowNanos) {
        this.backlogs = backlogs;
        this.batches = new BatchPacer(waitNanosMax);
        this.retryNanos = nowNanos;
    }

    /// Sets the source of the time that a batch spends in the network.
    void measureDistanceBy(LongSupplier nanos) {
        roundTripNanos = nanos;
    }

    /// Returns the least time between the starts of two entries, or [Overlap#NEVER].
    ///
    /// @param ageNanos the age of the oldest entry in flight
    long entrySpacing(int inFlight, long ageNanos) {
        long travel = roundTripNanos.getAsLong();
        return inFlight < LIGHT_ENTRIES_MAX + entries.roomToTravel(travel)
                        && overlapsAtOnce(ageNanos)
                ? 0
                : entries.spacing(travel);
    }

    /// Returns the least time between the starts of two forwarded proposals, or [Overlap#NEVER].
    ///
    /// @param ageNanos the age of the oldest proposal in flight
    long proposalSpacing(long ageNanos) {
        return overlapsAtOnce(ageNanos) ? 0 : proposals.proposalSpacing();
    }

    private boolean overlapsAtOnce(long ageNanos) {
        long travel = roundTripNanos.getAsLong();
        long overdue =
                Overlap.isFar(travel)
                        ? Math.max(travel + OVERDUE_NANOS, 2 * latest.averageNanos())
                        : OVERDUE_NANOS;
        return load < BUSY_COMMANDS && ageNanos < overdue;
    }

    /// Records that a batch was sent.
    ///
    /// @param inFlight the number of commands in all batches in flight
    void began(int commands, int inFlight) {
        int working = latest.notTravelling(inFlight, roundTripNanos.getAsLong());
        load = Math.clamp(working, load - 1, 2 * BUSY_COMMANDS);
        batches.began(commands);
    }

    /// Records that a submitted entry was applied.
    void entryEnded(long beganNanos, long nowNanos) {
        ended(entries, beganNanos, nowNanos);
    }

    /// Records that a forwarded proposal was applied.
    void proposalEnded(long beganNanos, long nowNanos) {
        ended(proposals, beganNanos, nowNanos);
    }

    private void ended(Overlap overlap, long beganNanos, long nowNanos) {
        latest = overlap;
        overlap.ended(nowNanos - beganNanos);
        batches.ended(nowNanos);
        backlogs.batchEnded(beganNanos, nowNanos);
    }

    /// Records that a batch has failed, which briefly suspends sending.
    void retryLater(long nowNanos) {
        retryNanos = nowNanos + RETRY_NANOS;
    }

    /// Returns how many more nanoseconds a batch of this many commands should wait; 0 if it may be sent.
    long nanosToWait(int commands, long nowNanos) {
        boolean gathers = load >= BUSY_COMMANDS && !backlogs.keepsEntriesShort(nowNanos);
        long forCompany = gathers ? batches.nanosToWait(commands, nowNanos) : 0;
        return Math.max(forCompany, retryNanos - nowNanos);
    }
}
