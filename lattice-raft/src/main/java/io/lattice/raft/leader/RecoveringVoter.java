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

/// Keeps a node that may have forgotten entries from helping to elect a leader without them: its machine lost power, and it had
/// confirmed entries before they were synced. Some may be committed, by a majority that counted this node, and applied
/// elsewhere.
///
/// It votes and stands for election again:
///
/// - without reserve when its log is committed up to where a leader's ended after this node came back. Whatever counts of what it has
///   forgotten is in there.
/// - before that, for a candidate whose log reaches as far as the longest of all voters. That has all committed entries that are
///   left anywhere. Each voter has to say twice where its log ends, and the same both times, so that all of it was true at
///   one instant. Else an entry could be on its way from one to another, and be on neither when it is asked.
///
/// So while there is no leader, a voter that is away is waited for: it may be the only one that has an entry which others have applied.
///
/// Ticked by the Raft ticker; thread-safe.
public final class RecoveringVoter {
    private static final Logger LOG = LoggerFactory.getLogger(RecoveringVoter.class);

    /// Between the beginnings of two rounds of questions.
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /// After which a round in which somebody is silent is begun anew.
    private static final long ROUND_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);

    private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final Comparator<LogEnd> LENGTH =
            Comparator.comparingLong(LogEnd::getTerm).thenComparingLong(LogEnd::getIndex);

    /// What this class sees of the node. Nothing here may wait.
    interface Node {
        /// This node's Raft identity.
        String self();

        Voters voters();

        long term();

        long committedIndex();

        /// Where this node's log ends; null while it stores what a leader sent.
        @Nullable LogEnd end();

        /// Asks another voter the same.
        ///
        /// @param answer runs on any thread, with null if there is no answer
        void askEnd(String raftId, Consumer<@Nullable LogEnd> answer);

        /// The log lacks nothing any more. Called once.
        void recovered();
    }

    private final Node node;
    private volatile boolean recovering;

    // Guarded by this.
    private Round round = new Round(Set.of());
    private long beganNanos;
    private long reportedNanos;

    /// What the voters said in the last round in which all did.
    private Map<String, LogEnd> before = Map.of();

    /// The end of the longest log, once all agree.
    private @Nullable LogEnd longest;

    /// Where a leader's log ended, the first time: under load it always ends after what is committed here. Long.MAX_VALUE if there was
    /// no leader.
    private long wanted = Long.MAX_VALUE;

    /// Answers to one question, by who gave them.
    private static final class Round {
        private final Set<String> silent;
        private final Map<String, LogEnd> ends = new HashMap<>();

        Round(Set<String> asked) {
            this.silent = new TreeSet<>(asked);
        }
    }

    /// @param recovering whether this node may have forgotten entries
    /// @param nowNanos of the clock that [#tick] is called with
    RecoveringVoter(Node node, boolean recovering, long nowNanos) {
        this.node = node;
        this.recovering = recovering;
        this.beganNanos = nowNanos - PAUSE_NANOS;
        this.reportedNanos = nowNanos;
    }

    /// Whether this node may help to elect a candidate, which may be itself.
    ///
    /// @param term of the last entry in the candidate's log
    /// @param index of that entry
    public boolean maySupport(long term, long index) {
        if (!recovering) {
            return true;
        }
        LogEnd candidate = LogEnd.newBuilder().setTerm(term).setIndex(index).build();
        synchronized (this) {
            return longest != null && LENGTH.compare(candidate, longest) >= 0;
        }
    }

    /// Looks how far the recovery is, if there is one.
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

    /// All voters but those that never were there.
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
                    "this machine lost power, and this node may have forgotten writes: without a leader it waits for all voters; silent: {}",
                    round.silent);
        }
    }
}
