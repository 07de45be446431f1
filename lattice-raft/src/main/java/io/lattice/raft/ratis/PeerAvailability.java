package io.lattice.raft.ratis;

import com.google.common.base.Throwables;
import io.grpc.Status;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Logs one line when a follower of this node stops responding and one when it responds again,
/// however many Raft groups the two nodes share. Used by the Raft ticker thread only.
final class PeerAvailability {
    private static final Logger LOG = LoggerFactory.getLogger(PeerAvailability.class);

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final Supplier<List<LogAppenders>> groups;
    private final long electionTimeoutMs;
    private final Set<String> lost = new HashSet<>();
    private long polledNanos = System.nanoTime();

    PeerAvailability(Supplier<List<LogAppenders>> groups, Duration electionTimeoutMax) {
        this.groups = groups;
        this.electionTimeoutMs = electionTimeoutMax.toMillis();
    }

    /// Returns the reason of a failed call in one line, such as "Connection refused".
    static String describe(Status status) {
        Throwable cause = status.getCause();
        String reason =
                cause == null
                        ? status.getDescription()
                        : Throwables.getRootCause(cause).getMessage();
        return reason == null ? status.getCode().toString() : reason;
    }

    void tick(long nowNanos) {
        long elapsedNanos = nowNanos - polledNanos;
        if (elapsedNanos < POLL_NANOS) {
            return;
        }
        polledNanos = nowNanos;
        if (TimeUnit.NANOSECONDS.toMillis(elapsedNanos - POLL_NANOS) > electionTimeoutMs) {
            // This process was paused, so the silence was its own.
            return;
        }
        Map<String, PushingAppender> heardLast = new HashMap<>();
        for (LogAppenders group : groups.get()) {
            for (PushingAppender appender : group.all()) {
                if (appender.isRunning()) {
                    heardLast.merge(
                            appender.getFollowerId().toString(),
                            appender,
                            (a, b) -> a.silenceMs() <= b.silenceMs() ? a : b);
                }
            }
        }
        lost.retainAll(heardLast.keySet());
        heardLast.forEach(this::report);
    }

    /// A new appender begins as if its follower had been silent for one election timeout, which is
    /// between the two thresholds.
    private void report(String peer, PushingAppender appender) {
        long silenceMs = appender.silenceMs();
        if (silenceMs > 2 * electionTimeoutMs && lost.add(peer)) {
            LOG.warn(
                    "lost peer {} at {}: {} (this node keeps trying to reach it; unless it was stopped on purpose, check that node and the network)",
                    peer,
                    appender.getFollower().getPeer().getAddress(),
                    appender.trouble());
        } else if (silenceMs < electionTimeoutMs / 2 && lost.remove(peer)) {
            LOG.info("peer {} is back", peer);
        }
    }
}
