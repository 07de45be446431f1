package io.lattice.raft.leader;

import io.lattice.raft.internals.RatisInternals;
import io.lattice.raft.ratis.RaftView;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Lets a follower stand for election that Ratis takes for busy.
///
/// Ratis counts a leader's requests until they are done, so that a slow disk isn't taken for a silent leader, and a follower with one under
/// way never stands. But some are never done: appends that it drops when it takes up a snapshot, and parts of a snapshot that it
/// refuses (`FollowerState`, Ratis 3.3.0). If that follower's log reaches further than the others', they can't be elected
/// without it either, and nobody leads though a majority is there.
///
/// Belongs to the Raft ticker.
public final class LeakedRequests {
    private static final Logger LOG = LoggerFactory.getLogger(LeakedRequests.class);

    private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final RaftView view;
    private final long silenceMsMax;
    private long lookedNanos = System.nanoTime();

    /// What the last look found. A process that was paused finds the leader silent for long, and hears it a moment later.
    private @Nullable AtomicInteger leaked;

    /// @param silenceMax how long a request may take; whatever a leader has sent longer ago is done or never will be
    public LeakedRequests(RaftView view, Duration silenceMax) {
        this.view = view;
        this.silenceMsMax = silenceMax.toMillis();
    }

    /// Looks once a second. The group is open.
    public void tick(long nowNanos) {
        if (nowNanos - lookedNanos < POLL_NANOS) {
            return;
        }
        lookedNanos = nowNanos;
        AtomicInteger found = find();
        if (found != null && found.equals(leaked)) {
            LOG.warn(
                    "{} hears no leader, and has waited in vain for the end of {} requests: it may stand for election",
                    view.memberId(),
                    found.getAndSet(0));
        }
        leaked = found;
    }

    /// The count of requests under way if it has one that is surely none.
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
