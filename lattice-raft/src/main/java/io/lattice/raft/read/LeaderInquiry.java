package io.lattice.raft.read;

import io.lattice.proto.peer.PeerReply;
import io.lattice.raft.write.Voters;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Finds a read index on the leader. It records the [CoveringIndex], asks other voters for their terms, and waits until
/// a majority, including this node, has responded with the leader's term. It first asks only as many voters as it needs, and
/// the rest if these do not respond soon.
///
/// An exact inquiry asks all voters. It also waits until each follower has said whether it has stored the announced entries,
/// or until those are committed.
final class LeaderInquiry implements Inquiry {
    private final Members members;
    private final ReadRound round;
    private final long term;
    private final CoveringIndex covering;
    private final Voters voters;
    private final List<String> first;

    // Guarded by this.
    private final Set<String> confirmed = new HashSet<>();
    private final Map<String, Long> stored = new HashMap<>();
    private final List<String> unasked = new ArrayList<>();
    private final List<String> refused = new ArrayList<>();
    private long dueNanos;

    /// @param term the term in which this node was a ready leader after the round's reads had arrived
    LeaderInquiry(Members members, ReadRound round, long term) {
        this.members = members;
        this.round = round;
        this.term = term;
        this.covering = CoveringIndex.of(members.raft(), term);
        this.voters = members.raft().voters();
        confirmed.add(members.raft().raftId());
        this.first = round.exact ? members.others(voters) : members.completing(voters, confirmed);
        this.dueNanos = round.beganNanos + members.patienceNanos(first);
        unasked.addAll(voters.all());
        unasked.removeAll(confirmed);
        unasked.removeAll(first);
    }

    @Override
    public void begin() {
        ask(first);
        finishIfProven();
    }

    private void ask(List<String> asked) {
        for (String voter : asked) {
            members.askForTerm(voter, reply -> onTerm(voter, reply));
        }
    }

    private void onTerm(String voter, @Nullable PeerReply reply) {
        if (round.done) {
            return;
        }
        if (reply == null || reply.getTerm().getTerm() != term) {
            // If the voter has a higher term, this node will soon adopt it, which ends the round.
            List<String> rest;
            synchronized (this) {
                refused.add(voter);
                rest = drain(unasked);
            }
            ask(rest);
            return;
        }
        synchronized (this) {
            confirmed.add(voter);
            stored.put(voter, reply.getTerm().getStored());
        }
        finishIfProven();
    }

    private void finishIfProven() {
        long index;
        synchronized (this) {
            index = covering.given(stored);
            boolean doubtful =
                    round.exact
                            && index > members.raft().committedIndex()
                            && !confirmed.containsAll(voters.all());
            if (doubtful || !voters.isMajority(confirmed)) {
                return;
            }
            if (!round.exact && !confirmed.containsAll(first)) {
                first.stream().filter(voter -> !confirmed.contains(voter)).forEach(members::avoid);
            }
        }
        if (!isOver()) {
            round.confirm(index);
        }
    }

    @Override
    public void tick(long nowNanos) {
        List<String> due = new ArrayList<>();
        synchronized (this) {
            if (nowNanos - dueNanos >= 0) {
                dueNanos = nowNanos + ReadIndex.PATIENCE_NANOS;
                due.addAll(drain(unasked));
                due.addAll(drain(refused));
            }
        }
        ask(due);
        finishIfProven();
    }

    private static List<String> drain(List<String> from) {
        List<String> all = List.copyOf(from);
        from.clear();
        return all;
    }

    @Override
    public boolean isOver() {
        return members.raft().term() != term;
    }
}
