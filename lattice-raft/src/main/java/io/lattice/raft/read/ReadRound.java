package io.lattice.raft.read;

import io.lattice.raft.write.Voters;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// One round of the read index protocol: an attempt to confirm leadership for a batch of reads. A
/// response is delivered only to the round that requested it, so an old response never confirms a
/// later round.
final class ReadRound {
    List<WaitingRead> waiters; // guarded by ReadIndex's lock until done
    final long beganNanos;
    final Set<String> confirmed = new HashSet<>();
    volatile boolean done;

    /// The leader that this follower has asked; null if it has asked none, or if the leader has
    /// declined.
    volatile @Nullable String leader;

    /// The commit index that this follower knew before it asked.
    volatile long known;

    /// The term in which this node leads; 0 on a follower.
    volatile long term;

    // Written before the term.
    long committed;
    @Nullable Voters voters;

    // Guarded by this.
    List<String> unasked = List.of();
    List<String> refused = List.of();
    long dueNanos;

    ReadRound(List<WaitingRead> waiters, long beganNanos) {
        this.waiters = waiters;
        this.beganNanos = beganNanos;
        this.dueNanos = beganNanos + ReadIndex.HEDGE_NANOS;
    }

    /// Records a voter's confirmation. Returns true only for the one that completes a majority.
    synchronized boolean confirm(String voter) {
        Voters asked = voters;
        if (asked == null || asked.isMajority(confirmed)) {
            return false;
        }
        confirmed.add(voter);
        return asked.isMajority(confirmed);
    }

    /// Returns just enough voters to form a majority with this node, starting with the quickest.
    /// The other voters become the [#rest()].
    synchronized List<String> enoughOf(String self, String quickest) {
        Voters asked = voters;
        if (asked == null) {
            return List.of();
        }
        Set<String> ordered = new LinkedHashSet<>();
        ordered.add(quickest);
        ordered.addAll(asked.current());
        ordered.addAll(asked.previous());
        ordered.removeIf(voter -> voter.equals(self) || !asked.contains(voter));
        Set<String> majority = new HashSet<>(confirmed);
        List<String> first = new ArrayList<>();
        List<String> others = new ArrayList<>();
        for (String voter : ordered) {
            (asked.isMajority(majority) ? others : first).add(voter);
            majority.add(voter);
        }
        unasked = others;
        return first;
    }

    /// Returns the voters that have not been asked yet. Each voter is returned only once.
    synchronized List<String> rest() {
        List<String> rest = unasked;
        unasked = List.of();
        return rest;
    }

    /// Records that a voter did not confirm the term, because it has another term or was
    /// unreachable.
    synchronized void refuse(String voter) {
        if (refused.isEmpty()) {
            refused = new ArrayList<>();
        }
        refused.add(voter);
    }

    /// Returns the voters that are due to be asked: those not asked yet, and those that did not
    /// confirm.
    synchronized List<String> due(long nowNanos) {
        if (nowNanos - dueNanos < 0) {
            return List.of();
        }
        dueNanos = nowNanos + ReadIndex.PATIENCE_NANOS;
        List<String> due = new ArrayList<>(rest());
        due.addAll(refused);
        refused = List.of();
        return due;
    }

    List<WaitingRead> removeIf(Predicate<WaitingRead> which) {
        List<WaitingRead> removed = new ArrayList<>();
        List<WaitingRead> kept = new ArrayList<>(waiters.size());
        for (WaitingRead waiter : waiters) {
            (which.test(waiter) ? removed : kept).add(waiter);
        }
        waiters = kept;
        return removed;
    }
}
