package io.lattice.raft.leader;

import io.lattice.raft.ratis.Follower;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Monitors this node's member of one Raft group, and makes a leader that cannot do its work give
/// up leadership. It covers the cases that Ratis detects late or not at all:
///
/// - A majority of the voters is silent while writes keep the leader busy.
/// - A disk no longer completes writes, and the comparison of health has found no successor.
/// - Ratis no longer accepts entries.
/// - A follower gets no entries, because its appender thread has died or is mistaken about the
///   follower's log.
///
/// A leader that is the only voter does not give up leadership because of a slow disk, since it
/// would only elect itself again. On leaders and followers alike, the watchdog ends the process if
/// fsyncs, the storing of Ratis' term or the applying of entries hang for a minute.
///
/// Durations are sums of the intervals between checks, and each interval counts for at most half a
/// second. So the time during which the process was paused is not blamed on the disk. Runs on the
/// Raft ticker thread.
public final class Watchdog {
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long LOOK_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(500);

    /// The minimum interval between two attempts to give up leadership. The first attempt has
    /// succeeded or failed by then.
    static final Duration PAUSE = Duration.ofSeconds(5);

    /// How long the disk may make no progress before a leader gives up leadership.
    static final Duration DISK_SLOW = Duration.ofSeconds(5);

    /// How long the disk may make no progress before the process ends, because nothing that this
    /// node does can become durable. Tests set the property to avoid waiting for a minute.
    static final Duration DISK_HUNG =
            Duration.ofMillis(Long.getLong("lattice.disk-hung-ms", 60_000));

    /// The time after which a request that waits for the disk counts as dropped. If the disk had
    /// really hung for this long, the process would have ended.
    public static final Duration FORGOTTEN = DISK_HUNG.plusSeconds(5);

    /// How long Ratis may reject a leader's entries before the leader gives up leadership. Its
    /// permits for entries in flight have leaked, and the next term starts with fresh ones.
    static final Duration REFUSED = Duration.ofSeconds(5);

    /// How long a reachable follower may be sent nothing before its appender counts as dead. Long
    /// election timeouts extend this time. An appender backs off for up to 2 s after errors.
    static final Duration CUT_OFF = Duration.ofSeconds(8);

    /// How long a responsive follower may store none of the committed entries that it lacks. The
    /// leader may be unable to read the entries, or mistaken about the follower's log, and the next
    /// leader starts from scratch. A follower that reports a stalled disk is exempt. The time
    /// that the entries in flight take on a very slow link is added.
    static final Duration STUCK = Duration.ofSeconds(20);

    /// The minimum interval between two leadership transfers that are caused by a follower.
    static final Duration CUT_OFF_PAUSE = Duration.ofMinutes(1);

    /// The number of election timeouts after which a follower counts as silent.
    private static final int SILENCE_TIMEOUTS = 2;

    /// The number of election timeouts after which a follower counts as being sent nothing.
    private static final int CUT_OFF_TIMEOUTS = 3;

    /// The readings and actions of the local node that the watchdog needs. No method may block.
    interface Node {
        Vitals vitals();

        /// Returns whether another voter reports that its disk has stalled.
        boolean hasStalledDisk(String raftId);

        /// Gives up leadership, in the background.
        void handOver(String reason);

        /// Ends the process.
        void fatal(String what, Throwable cause);

        /// Asks whether a member runs.
        ///
        /// @param answer runs on any thread; if there is no response, it runs with false or not at all
        void askWhetherRunning(String raftId, Consumer<Boolean> answer);
    }

    private final Node node;
    private final String self;
    private final long silenceMsMax;
    private final long cutOffMs;
    private final Stall syncing = new Stall();
    private final Stall applying = new Stall();
    private final Map<String, Unsent> unsent = new HashMap<>();
    private final Map<String, Stall> storing = new HashMap<>();
    private long checkedNanos;
    private long termUnstoredNanos;
    private long ledTerm = -1;
    private long leadingNanos;
    private long pausedNanos = PAUSE.toNanos();
    private long cutOffPausedNanos = CUT_OFF_PAUSE.toNanos();

    /// Creates the watchdog of one group.
    ///
    /// @param self this node's Raft identity
    /// @param nowNanos the current time on the clock that [#tick] is called with
    public Watchdog(Node node, String self, Duration electionTimeoutMax, long nowNanos) {
        this.node = node;
        this.self = self;
        this.silenceMsMax = SILENCE_TIMEOUTS * electionTimeoutMax.toMillis();
        this.cutOffMs =
                Math.max(CUT_OFF.toMillis(), CUT_OFF_TIMEOUTS * electionTimeoutMax.toMillis());
        this.checkedNanos = nowNanos;
    }

    public void tick(long nowNanos) {
        if (nowNanos - checkedNanos < INTERVAL_NANOS) {
            return;
        }
        long elapsed = Math.min(nowNanos - checkedNanos, LOOK_NANOS_MAX);
        checkedNanos = nowNanos;
        Vitals vitals = node.vitals();
        Vitals.Log log = vitals.log();
        long syncingNanos = syncing.observe(log.flushed(), log.last() <= log.flushed(), elapsed);
        long applyingNanos =
                applying.observe(
                        // A single entry may take long.
                        log.applied() + vitals.workedMs(),
                        log.committed() <= log.applied(),
                        elapsed);
        termUnstoredNanos = vitals.termStored() ? 0 : termUnstoredNanos + elapsed;
        if (!endsProcess(syncingNanos, applyingNanos)) {
            lead(vitals, syncingNanos, applyingNanos, elapsed);
        }
    }

    private boolean endsProcess(long syncingNanos, long applyingNanos) {
        long hung = DISK_HUNG.toNanos();
        if (syncingNanos >= hung) {
            node.fatal(
                    "the Raft log's disk hangs", since("an fsync has been running", syncingNanos));
        } else if (applyingNanos >= hung) {
            node.fatal(
                    "applying committed entries to the store is stuck",
                    since("no progress", applyingNanos));
        } else if (termUnstoredNanos >= hung) {
            node.fatal(
                    "cannot write a new term to the Raft log's disk",
                    since("the term has remained unsaved", termUnstoredNanos));
        } else {
            return false;
        }
        return true;
    }

    private static Throwable since(String what, long nanos) {
        return new IllegalStateException(
                what + " for " + TimeUnit.NANOSECONDS.toSeconds(nanos) + " s");
    }

    private void lead(Vitals vitals, long syncingNanos, long applyingNanos, long elapsed) {
        pausedNanos += elapsed;
        cutOffPausedNanos += elapsed;
        if (!vitals.leads()) {
            ledTerm = -1;
            unsent.clear();
            storing.clear();
            return;
        }
        leadingNanos = vitals.term() == ledTerm ? leadingNanos + elapsed : 0;
        ledTerm = vitals.term();
        String cutOff = cutOffFollower(vitals, elapsed);
        String stuck = stuckFollower(vitals, elapsed);
        if (pausedNanos < PAUSE.toNanos()) {
            return;
        }
        String reason = unfit(vitals, syncingNanos, applyingNanos);
        if (reason == null
                && (cutOff != null || stuck != null)
                && cutOffPausedNanos >= CUT_OFF_PAUSE.toNanos()) {
            cutOffPausedNanos = 0;
            reason =
                    cutOff != null
                            ? cutOff + " is reachable, but replication to it has stopped"
                            : stuck + " responds, but has stopped storing log entries";
        }
        if (reason != null) {
            pausedNanos = 0;
            unsent.clear();
            storing.clear();
            node.handOver(reason);
        }
    }

    /// Returns the reason why this node should not lead, or null.
    private @Nullable String unfit(Vitals vitals, long syncingNanos, long applyingNanos) {
        // A lone voter would only elect itself again.
        boolean others = !vitals.voters().isMajority(Set.of(self));
        if (others && syncingNanos >= DISK_SLOW.toNanos() && !mostDisksStall(vitals)) {
            return "the log has not been synced for " + millis(syncingNanos);
        }
        if (others && applyingNanos >= DISK_SLOW.toNanos()) {
            return "no committed entry was applied for " + millis(applyingNanos);
        }
        // Large entries that are still on their way also use up Ratis' capacity.
        long transferNanos =
                vitals.followers().stream().mapToLong(Follower::transferNanos).max().orElse(0);
        if (vitals.refusedNanos() >= REFUSED.toNanos() + transferNanos) {
            return "the Raft library (Ratis) has refused every new entry for "
                    + millis(vitals.refusedNanos());
        }
        if (TimeUnit.NANOSECONDS.toMillis(leadingNanos) >= silenceMsMax
                && !vitals.voters().isMajority(heard(vitals))) {
            return "this node has lost contact with a majority of the voters";
        }
        return null;
    }

    /// Returns whether no other leader could commit either.
    private boolean mostDisksStall(Vitals vitals) {
        Set<String> working = vitals.voters().all();
        boolean othersStall = working.removeIf(node::hasStalledDisk);
        working.remove(self);
        return othersStall && !vitals.voters().isMajority(working);
    }

    private static String millis(long nanos) {
        return TimeUnit.NANOSECONDS.toMillis(nanos) + " ms";
    }

    private Set<String> heard(Vitals vitals) {
        Set<String> heard = new HashSet<>();
        heard.add(self);
        for (Follower follower : vitals.followers()) {
            if (follower.heardMs() <= silenceMsMax) {
                heard.add(follower.raftId());
            }
        }
        return heard;
    }

    /// Returns a member that has been sent nothing for too long although it was reachable all the
    /// time, or null.
    private @Nullable String cutOffFollower(Vitals vitals, long elapsed) {
        String found = null;
        for (Follower follower : vitals.followers()) {
            String id = follower.raftId();
            if (follower.sentMs() <= silenceMsMax || !vitals.isMember(id) || leadingNanos == 0) {
                unsent.remove(id);
                continue;
            }
            Unsent seen = unsent.computeIfAbsent(id, _ -> new Unsent());
            seen.observe(elapsed);
            if (follower.sentMs() >= cutOffMs
                    && TimeUnit.NANOSECONDS.toMillis(seen.reachableNanos) >= cutOffMs) {
                found = id;
            }
            node.askWhetherRunning(
                    id,
                    runs -> {
                        if (runs) {
                            seen.answered.set(true);
                        }
                    });
        }
        return found;
    }

    /// Returns a member that responds but makes no progress on the committed entries, or null.
    private @Nullable String stuckFollower(Vitals vitals, long elapsed) {
        String found = null;
        for (Follower follower : vitals.followers()) {
            String id = follower.raftId();
            boolean idle =
                    follower.matchIndex() >= vitals.log().committed()
                            || follower.heardMs() > silenceMsMax
                            || takesSnapshot(follower, vitals)
                            || node.hasStalledDisk(id)
                            || !vitals.isMember(id)
                            || leadingNanos == 0;
            long nanos =
                    storing.computeIfAbsent(id, _ -> new Stall())
                            .observe(follower.matchIndex(), idle, elapsed);
            if (nanos >= STUCK.toNanos() + follower.transferNanos()) {
                found = id;
            }
        }
        return found;
    }

    private static boolean takesSnapshot(Follower follower, Vitals vitals) {
        return follower.nextIndex() < vitals.log().start();
    }

    /// Tracks how long a follower that is sent nothing has been reachable.
    private static final class Unsent {
        private static final long ANSWER_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);

        private final AtomicBoolean answered = new AtomicBoolean();
        private long reachableNanos;
        private long unansweredNanos;

        void observe(long elapsed) {
            unansweredNanos = answered.getAndSet(false) ? 0 : unansweredNanos + elapsed;
            reachableNanos = unansweredNanos > ANSWER_NANOS_MAX ? 0 : reachableNanos + elapsed;
        }
    }
}
