package io.lattice.raft.read;

import io.lattice.proto.peer.PeerReply;
import io.lattice.proto.peer.ReadIndexRequest;
import io.lattice.raft.write.LeadershipView;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Finds a read index on a follower or a learner, in one round trip. The request to the leader carries this node's term, and so
/// is its confirmation. If the two are no majority, this node names further voters as *witnesses*, and asks for their terms
/// while it asks the leader. Only the leader decides what a majority is. If a witness refuses or is late, this node asks the
/// leader to run a round of its own.
final class FollowerInquiry implements Inquiry {
    private static final long NONE = -1;

    private final Members members;
    private final ReadRound round;
    private final String leader;
    private final Consumer<String> diverged;
    private final long known;
    private final long term;
    private final boolean confirms;
    private volatile boolean declined;

    // Guarded by this.
    private final Set<String> awaited = new HashSet<>();
    private long conditionalIndex = NONE;

    /// The witnesses are late once their own round trip and the leader's response are well past.
    private long dueNanos;

    private boolean askedForRound;

    /// Creates the inquiry, after the round's reads have arrived.
    ///
    /// @param diverged receives the evidence if the leader lacks an entry that this node has committed
    FollowerInquiry(Members members, ReadRound round, String leader, Consumer<String> diverged) {
        this.members = members;
        this.round = round;
        this.leader = leader;
        this.diverged = diverged;
        // In this order, the leader of the term has all that is known. A deposed leader may not.
        this.known = members.raft().committedIndex();
        this.confirms = members.raft().mayConfirm();
        this.term = members.raft().term();
    }

    @Override
    public void begin() {
        LeadershipView raft = members.raft();
        List<String> witnesses =
                members.completing(
                        raft.voters(), confirms ? Set.of(leader, raft.raftId()) : Set.of(leader));
        synchronized (this) {
            awaited.addAll(witnesses);
            dueNanos = round.beganNanos + members.patienceNanos(witnesses);
        }
        askLeader(witnesses);
        for (String witness : witnesses) {
            members.askForTerm(witness, reply -> onTerm(witness, reply));
        }
    }

    private void askLeader(List<String> witnesses) {
        ReadIndexRequest.Builder request =
                ReadIndexRequest.newBuilder()
                        .setTerm(term)
                        .setRaftId(confirms ? members.raft().raftId() : "")
                        .addAllWitnesses(witnesses)
                        .setExact(round.exact);
        members.askForIndex(leader, request, this::onIndex);
    }

    private void onIndex(@Nullable PeerReply reply) {
        if (reply == null || !reply.getReadIndex().getConfirmed()) {
            declined = true;
            return;
        }
        long index = reply.getReadIndex().getIndex();
        synchronized (this) {
            if (reply.getReadIndex().getConditional() && !awaited.isEmpty()) {
                conditionalIndex = index;
                dueNanos += Math.max(0, members.nanos() + ReadIndex.HEDGE_NANOS - dueNanos);
                return;
            }
        }
        finish(index);
    }

    private void onTerm(String witness, @Nullable PeerReply reply) {
        if (reply == null || reply.getTerm().getTerm() != term) {
            giveUpWitnesses(List.of(witness));
            return;
        }
        long index;
        synchronized (this) {
            awaited.remove(witness);
            index = awaited.isEmpty() ? conditionalIndex : NONE;
        }
        if (index != NONE) {
            finish(index);
        }
    }

    private void finish(long index) {
        if (index < known) {
            diverged.accept(
                    "the leader has committed up to entry %d, and this node up to entry %d"
                            .formatted(index, known));
        } else {
            round.confirm(index);
        }
    }

    @Override
    public void tick(long nowNanos) {
        List<String> late;
        synchronized (this) {
            boolean due = conditionalIndex != NONE && !askedForRound && nowNanos - dueNanos >= 0;
            late = due ? List.copyOf(awaited) : List.of();
        }
        if (!late.isEmpty()) {
            giveUpWitnesses(late);
        }
    }

    private void giveUpWitnesses(List<String> failed) {
        failed.forEach(members::avoid);
        synchronized (this) {
            if (askedForRound || round.done) {
                return;
            }
            askedForRound = true;
        }
        askLeader(List.of());
    }

    @Override
    public boolean isOver() {
        String current = members.raft().leader();
        return declined || (current != null && !current.equals(leader));
    }
}
