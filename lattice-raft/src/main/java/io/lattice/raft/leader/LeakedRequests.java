package io.lattice.raft.leader;

import io.lattice.raft.internals.RatisInternals;
import io.lattice.raft.ratis.RaftView;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Resets Ratis' count of requests in flight on a follower when that count has leaked, so that the
/// follower can stand for election again.
///
/// Ratis counts a leader's requests until they finish, so that a slow disk is not mistaken for a
/// silent leader. A follower with a request in flight never starts an election. But some requests
/// never finish: appends that Ratis drops when it installs a snapshot, and snapshot chunks that it
/// rejects (`FollowerState`, Ratis 3.3.0). If that follower's log is longer than the others' logs,
/// they cannot win its vote either. The group then has no leader although a majority is up.
///
/// Used by the Raft ticker thread only.
public final class LeakedRequests {
    private static final Logger LOG = LoggerFactory.getLogger(LeakedRequests.class);

    private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final RaftView view;
    private final long silenceMsMax;
    private long lookedNanos = System.nanoTime();

    /// The counter that the previous check found leaked. Two checks must agree, because a process
    /// that was paused sees a long silence and hears from the leader a moment later.
    private @Nullable AtomicInteger leaked;

    /// Creates the check for one group.
    ///
    /// @param silenceMax the longest time that a request may take; an older request has finished or
    ///     never will
    public LeakedRequests(RaftView view, Duration silenceMax) {
        this.view = view;
        this.silenceMsMax = silenceMax.toMillis();
    }

    /// Checks for a leak, at most once per second. The group must be open.
    public void tick(long nowNanos) {
        if (nowNanos - lookedNanos < POLL_NANOS) {
            return;
        }
        lookedNanos = nowNanos;
        AtomicInteger found = find();
        if (found != null && found.equals(leaked)) {
            LOG.warn(
                    "{} has lost contact with the leader, and {} of the leader's requests never finished. It stops waiting for them, so that it can start an election."
                            + " No action is needed unless `lattice status` keeps showing no"
                            + " leader.",
                    view.memberId(),
                    found.getAndSet(0));
        }
        leaked = found;
    }

    /// Returns the counter of requests in flight if it counts a request that cannot still be
    /// running. Returns null otherwise.
    private @Nullable AtomicInteger find() {
        Object state = RatisInternals.FOLLOWER.get(RatisInternals.ROLE.get(view.division())).get();
        if (state == null
                || RatisInternals.LAST_REQUEST.get(state).elapsedTimeMs() <= silenceMsMax) {
            return null;
        }
        AtomicInteger inFlight = RatisInternals.REQUESTS_IN_FLIGHT.get(state);
        return inFlight.get() != 0 ? inFlight : null;
    }
}
