package io.lattice.gateway.lease;

import io.lattice.proto.command.LeaseTick;
import io.lattice.proto.command.LeaseTicked;
import io.lattice.statemachine.keyspace.LeaseClock;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Decides when the leader proposes a lease tick and how much elapsed time the tick carries. A tick
/// is a Raft command that advances the replicated clock by which leases expire. All nanosecond
/// values come from the monotonic clock, so changes of the wall clock have no effect.
///
/// The replicated clock must never run ahead of real time. This guarantees that a lease that was
/// granted or renewed before a tick was applied, and that later ticks expire, has lived for at
/// least its TTL.
///
/// The following argument shows why. Let p be the time at which a tick was measured, and a the time
/// at which it was applied on this node. Leases that precede the tick in the log were applied by
/// time a. Their TTL counts from the previous tick plus an allowance X, which is extra time that
/// every lease gets on top of its TTL. Later ticks carry the time elapsed since this tick's base:
///
///     base = max(p, a - (X - e))
///
/// Here e <= X is the time that this tick carried. A lease that expires X + TTL after the previous
/// tick therefore expires no earlier than base + X + TTL - e, which is at least a + TTL. Usually
/// the base is p and no time is lost. If applying takes longer than the allowance, or the process
/// was paused, the excess is not counted. Leases then live that much longer, which is appropriate
/// because renewals were delayed too.
///
/// A newly elected leader cannot know what its predecessor measured. Its first tick carries no
/// time, and it measures from when that tick was applied. It does the same after a tick whose
/// outcome is unknown. Ticks are numbered, so only one of two ticks with the same number counts.
/// They also carry the term, so a tick from a superseded leader does not count.
///
/// The clock *rests* if no lease expires soon, and no entry has set a deadline since the last tick was
/// measured. The tick that ends a rest carries more than the allowance. That is safe because it precedes
/// every later deadline in the log: until it is applied, each entry that sets a deadline begins with a
/// copy of it ([#beforeDeadline]). No lease lies between the two ticks, so the base is simply p. A new
/// leader ends its predecessor's rest in the same way ([#begin]).
///
/// The state is guarded by this object's monitor.
final class TickMeter {
    static final long INTERVAL_MS = 250;

    /// The longest rest. It is well below [LeaseClock#CALM_MS], so no lease is due before it ends.
    static final long REST_MS = 2_000;

    /// Limit on the leases and keys that one tick revokes, so that applying it does not delay other
    /// commands for long.
    static final int REVOKE_MAX = 2_000;

    /// Lower bound of the margin. The margin is how long a tick may take from measurement to apply,
    /// beyond the interval, before time goes uncounted.
    private static final long MARGIN_MS_MIN = 75;

    private static final long MARGIN_MS_MAX = 750;

    private long term = -1;
    private long begunTerm = -1;
    private boolean measuring;
    private boolean more;
    private long baseNanos;
    private long slowestNanos;
    private @Nullable Measured inFlight;
    private boolean deadlineSet;

    /// The tick after which the clock rests, or null if it does not.
    private @Nullable LeaseTick restsAfter;

    /// The tick that has ended a rest, until it is known to be applied.
    private @Nullable LeaseTick catchUp;

    private boolean catchUpInFlight;

    private record Measured(LeaseTick tick, long atNanos, boolean first, long allowanceMs) {}

    synchronized boolean hasBegun(long leaderTerm) {
        return leaderTerm <= begunTerm;
    }

    /// Begins a term of this node's leadership, before its first tick and before its first deadline.
    ///
    /// @param restedMs the time since this node has applied the last tick if the clock rests, or else 0
    synchronized void begin(long nowNanos, long leaderTerm, LeaseClock clock, long restedMs) {
        if (hasBegun(leaderTerm)) {
            return;
        }
        begunTerm = leaderTerm;
        if (restedMs > 0 && inFlight == null && !catchUpInFlight) {
            term = leaderTerm;
            measuring = true;
            deadlineSet = false;
            restsAfter = null;
            catchUp = tick(clock.ticks() + 1, restedMs);
            baseNanos = nowNanos;
        }
    }

    /// Returns the next tick, which must be proposed immediately, or null if none is due. For each
    /// returned tick, the caller must call exactly one of [#ticked], [#refused] and [#lost].
    ///
    /// @param leaderTerm the term in which this node is the leader, or -1
    /// @param needed whether there is any work that ticks advance
    synchronized @Nullable LeaseTick next(
            long nowNanos, long leaderTerm, boolean needed, LeaseClock clock) {
        // The caller may have read its term before another thread began a later one.
        if (inFlight != null || catchUpInFlight || leaderTerm < term) {
            return null;
        }
        if (leaderTerm != term || !needed) {
            restsAfter = null;
        }
        if (catchUp != null && (leaderTerm != term || clock.ticks() >= catchUp.getNumber())) {
            catchUp = null;
        }
        if (restsAfter == null && catchUp == null) {
            return measure(nowNanos, leaderTerm, needed, clock);
        }
        long elapsedMs = TimeUnit.NANOSECONDS.toMillis(nowNanos - baseNanos);
        // A copy of the catch-up tick is usually on its way already.
        if (elapsedMs < (catchUp == null ? REST_MS : deadlineSet ? INTERVAL_MS : 0)) {
            return null;
        }
        endRest(nowNanos);
        catchUpInFlight = true;
        return catchUp;
    }

    /// Records that the leader is about to append an entry that may set a deadline. Returns the tick with
    /// which that entry must begin, or null.
    synchronized @Nullable LeaseTick beforeDeadline(long nowNanos) {
        endRest(nowNanos);
        deadlineSet = true;
        return catchUp;
    }

    /// Makes a tick due at once if the clock rests.
    synchronized void endRest(long nowNanos) {
        if (restsAfter == null) {
            return;
        }
        long passedMs = Math.max(0, TimeUnit.NANOSECONDS.toMillis(nowNanos - baseNanos));
        catchUp = tick(restsAfter.getNumber() + 1, Math.min(passedMs, REST_MS + INTERVAL_MS));
        baseNanos += TimeUnit.MILLISECONDS.toNanos(passedMs);
        restsAfter = null;
    }

    /// Returns how much longer the clock rests unless an entry sets a deadline, or 0 if it does not rest.
    synchronized long restLeftNanos(long nowNanos) {
        return restsAfter == null
                ? 0
                : Math.max(0, baseNanos + TimeUnit.MILLISECONDS.toNanos(REST_MS) - nowNanos);
    }

    private @Nullable LeaseTick measure(
            long nowNanos, long leaderTerm, boolean needed, LeaseClock clock) {
        if (leaderTerm < 0 || !needed) {
            measuring = false;
            return null;
        }
        boolean first = !measuring || term != leaderTerm;
        long elapsedMs = 0;
        long atNanos = nowNanos;
        if (!first) {
            elapsedMs = TimeUnit.NANOSECONDS.toMillis(nowNanos - baseNanos);
            if (elapsedMs < INTERVAL_MS && !more) {
                return null;
            }
            if (elapsedMs > clock.allowanceMs()) {
                elapsedMs = clock.allowanceMs();
            } else {
                // The remaining fraction of a millisecond goes to the next tick.
                atNanos = baseNanos + TimeUnit.MILLISECONDS.toNanos(elapsedMs);
            }
        }
        term = leaderTerm;
        deadlineSet = false;
        LeaseTick tick = tick(clock.ticks() + 1, elapsedMs);
        inFlight = new Measured(tick, atNanos, first, clock.allowanceMs());
        return tick;
    }

    private LeaseTick tick(long number, long elapsedMs) {
        return LeaseTick.newBuilder()
                .setTerm(term)
                .setNumber(number)
                .setElapsedMs(elapsedMs)
                .setAllowanceMs(INTERVAL_MS + marginMs())
                .setRevokeMax(REVOKE_MAX)
                .build();
    }

    /// Returns twice the recent tick latency, within bounds. Under load, leases then expire
    /// slightly later instead of the replicated clock slowing down.
    private long marginMs() {
        return Math.clamp(
                2 * TimeUnit.NANOSECONDS.toMillis(slowestNanos), MARGIN_MS_MIN, MARGIN_MS_MAX);
    }

    /// Records that the tick was applied on this node, at `nowNanos` or slightly earlier.
    synchronized void ticked(long nowNanos, LeaseTicked result) {
        more = result.getMore() || result.getSweeping();
        boolean mayRest = result.getCounted() && result.getCalm() && !more && !deadlineSet;
        Measured applied = inFlight;
        inFlight = null;
        if (applied == null) {
            catchUpInFlight = false;
            if (mayRest) {
                restsAfter = catchUp;
                catchUp = null;
            }
            return;
        }
        measuring = result.getCounted();
        if (!measuring) {
            return;
        }
        restsAfter = mayRest ? applied.tick : null;
        long tookNanos =
                Math.min(nowNanos - applied.atNanos, TimeUnit.MILLISECONDS.toNanos(MARGIN_MS_MAX));
        slowestNanos = Math.max(tookNanos, slowestNanos - slowestNanos / 8);
        long spareMs = applied.allowanceMs - applied.tick.getElapsedMs();
        baseNanos =
                applied.first
                        ? nowNanos
                        : Math.max(
                                applied.atNanos, nowNanos - TimeUnit.MILLISECONDS.toNanos(spareMs));
    }

    /// Records that the tick is definitely not in the log. The next tick carries its time, up to
    /// the allowance.
    synchronized void refused() {
        measuring &= inFlight == null || !inFlight.first;
        catchUpInFlight = false;
        inFlight = null;
    }

    /// Records that the outcome of the tick is unknown.
    synchronized void lost() {
        catchUpInFlight = false;
        inFlight = null;
        measuring = false;
    }
}
