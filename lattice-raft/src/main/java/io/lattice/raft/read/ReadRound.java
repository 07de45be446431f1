package io.lattice.raft.read;

import io.lattice.raft.write.Voters;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// One attempt to confirm leadership for the reads in it. A reply reaches the round that it was asked for and
/// no other, so an old reply never confirms a newer round.
final class ReadRound {
    List<WaitingRead> waiters; // guarded by the fence's lock until done
    final long beganNanos;
    final Set<String> confirmed = new HashSet<>();
    volatile boolean done;

    /// Whom a follower has asked, and who hasn't declined.
    volatile @Nullable String leader;

    /// In which this node leads; 0 on a follower.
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

    /// True for the confirmation that completes a majority, once.
    synchronized boolean confirm(String voter) {
        Voters asked = voters;
        if (asked == null || asked.isMajority(confirmed)) {
            return false;
        }
        confirmed.add(voter);
        return asked.isMajority(confirmed);
    }

    /// Voters that make a majority together with the asking one, the quickest among them; the others are the
    /// [#rest()].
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

    /// The voters that weren't asked yet, once.
    synchronized List<String> rest() {
        List<String> rest = unasked;
        unasked = List.of();
        return rest;
    }

    /// A voter didn't confirm the term: it has another one, or couldn't be asked.
    synchronized void refuse(String voter) {
        if (refused.isEmpty()) {
            refused = new ArrayList<>();
        }
        refused.add(voter);
    }

    /// The voters to be asked by now: those that weren't yet, and again those that didn't confirm.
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
