package io.lattice.raft.leader;

import io.lattice.proto.peer.LogEnd;
import io.lattice.raft.peer.RaftId;
import io.lattice.raft.write.Voters;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps a node that may have lost log entries from helping to elect a leader that lacks them. This
/// happens when the node acknowledged entries before it fsynced them, which the `ASYNC` durability
/// mode allows, and its machine then lost power. Some of those entries may have been committed by a
/// majority that included this node, and applied on other nodes.
///
/// The node votes and stands for election again in two cases:
///
/// - It does so without restriction once its commit index reaches the end that a leader's log had
///   after this node restarted. That range contains every lost entry that matters.
/// - Before that, it supports only a candidate whose log is as up to date as the longest log among
///   all voters. That log has all committed entries that survive anywhere. Every voter must report
///   the same end of its log in two successive rounds, which proves that all reports were true at
///   one instant. Otherwise an entry could be in transit between two voters and appear in neither
///   report.
///
/// So while there is no leader, this node waits for every voter that is down. That voter may hold
/// the only copy of an entry that other nodes have applied.
///
/// The Raft ticker thread drives this class. Thread-safe.
public final class RecoveringVoter {
    private static final Logger LOG = LoggerFactory.getLogger(RecoveringVoter.class);

    /// The minimum interval between the starts of two rounds of queries.
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /// The timeout after which a round with a silent voter is restarted.
    private static final long ROUND_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);

    private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final Comparator<LogEnd> LENGTH =
            Comparator.comparingLong(LogEnd::getTerm).thenComparingLong(LogEnd::getIndex);

    /// The state and operations of the local node that the recovery needs. No method may block.
    interface Node {
        /// Returns this node's Raft identity.
        String self();

        Voters voters();

        long term();

        long committedIndex();

        /// Returns the end of this node's log, or null while data from a leader is being stored.
        @Nullable LogEnd end();

        /// Asks another voter for the end of its log.
        ///
        /// @param answer runs on any thread, with null if there is no response
        void askEnd(String raftId, Consumer<@Nullable LogEnd> answer);

        /// Reports that the log no longer lacks any entries. Called once.
        void recovered();
    }

    private final Node node;
    private volatile boolean recovering;

    // Guarded by this.
    private Round round = new Round(Set.of());
    private long beganNanos;
    private long reportedNanos;

    /// The log ends reported in the last round in which all voters responded.
    private Map<String, LogEnd> before = Map.of();

    /// The end of the longest log, once two rounds have agreed.
    private @Nullable LogEnd longest;

    /// The commit index that ends the recovery: the first log end that a leader reported. Later
    /// reports do not raise it, because under load a leader's log is always ahead of this node's
    /// commit index. Long.MAX_VALUE until a leader has responded.
    private long wanted = Long.MAX_VALUE;

    /// One round of queries for the voters' log ends, with the responses by voter.
    private static final class Round {
        private final Set<String> silent;
        private final Map<String, LogEnd> ends = new HashMap<>();

        Round(Set<String> asked) {
            this.silent = new TreeSet<>(asked);
        }
    }

    /// Creates the recovery for one group.
    ///
    /// @param recovering whether this node may have lost entries
    /// @param nowNanos the current time on the clock that [#tick] is called with
    RecoveringVoter(Node node, boolean recovering, long nowNanos) {
        this.node = node;
        this.recovering = recovering;
        this.beganNanos = nowNanos - PAUSE_NANOS;
        this.reportedNanos = nowNanos;
    }

    /// Returns whether this node may help to elect a candidate, which may be itself.
    ///
    /// @param term the term of the last entry in the candidate's log
    /// @param index the index of that entry
    public boolean maySupport(long term, long index) {
        if (!recovering) {
            return true;
        }
        LogEnd candidate = LogEnd.newBuilder().setTerm(term).setIndex(index).build();
        synchronized (this) {
            return longest != null && LENGTH.compare(candidate, longest) >= 0;
        }
    }

    /// Advances the recovery, if one is in progress.
    public void tick(long nowNanos) {
        if (!recovering) {
            return;
        }
        long committed = node.committedIndex();
        Round begun;
        synchronized (this) {
            if (committed >= wanted) {
                recovering = false;
                begun = null;
            } else {
                long elapsed = nowNanos - beganNanos;
                if (elapsed < PAUSE_NANOS
                        || (!round.silent.isEmpty() && elapsed < ROUND_NANOS_MAX)) {
                    return;
                }
                report(nowNanos);
                beganNanos = nowNanos;
                begun = new Round(asked());
                round = begun;
            }
        }
        if (begun == null) {
            node.recovered();
        } else {
            ask(begun);
        }
    }

    /// Returns all voters except the placeholders for nodes that have never started.
    private Set<String> asked() {
        Set<String> asked = node.voters().all();
        asked.removeIf(RaftId::isAbsent);
        return asked;
    }

    private void ask(Round begun) {
        for (String voter : Set.copyOf(begun.silent)) {
            if (voter.equals(node.self())) {
                answered(begun, voter, node.end());
            } else {
                node.askEnd(voter, end -> answered(begun, voter, end));
            }
        }
    }

    private synchronized void answered(Round of, String voter, @Nullable LogEnd end) {
        if (of != round || end == null || !of.silent.remove(voter)) {
            return;
        }
        of.ends.put(voter, end);
        if (end.getLeads() > 0 && end.getLeads() >= node.term()) {
            wanted = Math.min(wanted, end.getIndex());
        }
        if (of.silent.isEmpty()) {
            if (of.ends.equals(before)) {
                longest = of.ends.values().stream().max(LENGTH).orElseThrow();
            }
            before = of.ends;
        }
    }

    private void report(long nowNanos) {
        if (nowNanos - reportedNanos >= REPORT_NANOS) {
            reportedNanos = nowNanos;
            LOG.warn(
                    "this machine lost power, so this node may have lost recent writes. There is no leader, and it will not vote until all other voters respond. Start the voters that have not responded: {}.",
                    round.silent);
        }
    }
}
