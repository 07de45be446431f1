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
/// The state is guarded by this object's monitor.
final class TickMeter {
    static final long INTERVAL_MS = 250;

    /// Limit on the leases and keys that one tick revokes, so that applying it does not delay other
    /// commands for long.
    static final int REVOKE_MAX = 2_000;

    /// Lower bound of the margin. The margin is how long a tick may take from measurement to apply,
    /// beyond the interval, before time goes uncounted.
    private static final long MARGIN_MS_MIN = 75;

    private static final long MARGIN_MS_MAX = 750;

    private long term = -1;
    private boolean measuring;
    private boolean more;
    private long baseNanos;
    private long slowestNanos;
    private @Nullable Measured inFlight;

    private record Measured(LeaseTick tick, long atNanos, boolean first, long allowanceMs) {}

    /// Returns the next tick, which must be proposed immediately, or null if none is due. For each
    /// returned tick, the caller must call exactly one of [#ticked], [#refused] and [#lost].
    ///
    /// @param leaderTerm the term in which this node is the leader, or -1
    /// @param needed whether there is any work that ticks advance
    synchronized @Nullable LeaseTick next(
            long nowNanos, long leaderTerm, boolean needed, LeaseClock clock) {
        if (inFlight != null) {
            return null;
        }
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
        LeaseTick tick =
                LeaseTick.newBuilder()
                        .setTerm(leaderTerm)
                        .setNumber(clock.ticks() + 1)
                        .setElapsedMs(elapsedMs)
                        .setAllowanceMs(INTERVAL_MS + marginMs())
                        .setRevokeMax(REVOKE_MAX)
                        .build();
        inFlight = new Measured(tick, atNanos, first, clock.allowanceMs());
        return tick;
    }

    /// Returns twice the recent tick latency, within bounds. Under load, leases then expire
    /// slightly later instead of the replicated clock slowing down.
    private long marginMs() {
        return Math.clamp(
                2 * TimeUnit.NANOSECONDS.toMillis(slowestNanos), MARGIN_MS_MIN, MARGIN_MS_MAX);
    }

    /// Records that the tick was applied on this node, at `nowNanos` or slightly earlier.
    synchronized void ticked(long nowNanos, LeaseTicked result) {
        Measured applied = inFlight;
        inFlight = null;
        measuring = applied != null && result.getCounted();
        more = result.getMore() || result.getSweeping();
        if (applied == null || !measuring) {
            return;
        }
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
        measuring &= inFlight != null && !inFlight.first;
        inFlight = null;
    }

    /// Records that the outcome of the tick is unknown.
    synchronized void lost() {
        inFlight = null;
        measuring = false;
    }
}
