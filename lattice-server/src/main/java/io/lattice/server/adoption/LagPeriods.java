package io.lattice.server.adoption;

import io.lattice.proto.store.ClockSetback;
import io.lattice.statemachine.mvcc.ClockSetbacks;
import java.util.ArrayList;
import java.util.List;

/// Finds the periods in which a copy was behind its etcd. etcd's changes carry no time, so they get that of their
/// arrival. A restore to a time in such a period would lack changes, and is refused like one in a [ClockSetback].
final class LagPeriods {

    /// The largest lag at which a change still gets a usable time.
    static final long TOLERANCE_SECONDS = 5;

    /// How far a lasting period is recorded in advance. It is extended when half of that is left.
    private static final long ADVANCE_SECONDS = 120;

    private LagPeriods() {}

    /// Returns the setbacks with the newest period begun, extended or ended.
    ///
    /// @param before the time up to which the copy was complete at the last update
    /// @param current the time up to which it is complete now
    /// @param changed when its newest change arrived
    static List<ClockSetback> updated(
            List<ClockSetback> setbacks, long before, long current, long changed, long now) {
        ClockSetback recent =
                setbacks.reversed().stream()
                        .filter(found -> found.getLagging() && found.getLastSecond() >= before)
                        .findFirst()
                        .orElse(null);
        long recordedUntil = recent == null ? 0 : recent.getLastSecond();
        boolean lags = now - current > TOLERANCE_SECONDS;
        boolean hasEnded = now - before > TOLERANCE_SECONDS || recordedUntil > now;
        if (lags ? recordedUntil >= now + ADVANCE_SECONDS / 2 : !hasEnded) {
            return setbacks;
        }
        long first = recent == null ? before + 1 : recent.getFirstSecond();
        List<ClockSetback> updated = new ArrayList<>(setbacks);
        updated.remove(recent);
        // If etcd turns out to have been idle, the period has hidden nothing.
        if (lags || changed >= first) {
            updated.add(
                    ClockSetback.newBuilder()
                            .setLagging(true)
                            .setFirstSecond(first)
                            .setLastSecond(lags ? now + ADVANCE_SECONDS : now)
                            .build());
        }
        return ClockSetbacks.bounded(updated);
    }
}
