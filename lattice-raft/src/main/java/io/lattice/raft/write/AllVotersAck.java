package io.lattice.raft.write;

import io.lattice.proto.command.Command;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.proto.peer.StoredRequest;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.write.CommandQueue.Pending;
import io.lattice.statemachine.txn.Outcome;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Holds back what callers are told of their writes until all voters have them on disk, where [Durability#SYNC] is wanted. The writes are
/// committed and in force by then; if a voter is away their callers learn, when their time is up, that it lacks them. What the
/// cluster does for itself is never held back, so leases and changes of members go on.
///
/// The leader knows what each voter has. Another node asks it, once at a time, for the first index that somebody waits for.
///
/// Thread-safe. Callers are told on the applying thread, on the ticker, or on `completions`.
public final class AllVotersAck {
    /// What is told when time is up.
    private static final long LATE = -1;

    /// Of answers that are held back, and may have former values.
    private static final long BYTES_MAX = 64 << 20;

    private final LeadershipView raft;
    private final PeerSender peers;
    private final Supplier<Durability> wanted;
    private final LongSupplier storedByAll;
    private final int heldMax;
    private final Executor completions;

    private final PriorityQueue<Held> held =
            new PriorityQueue<>(Comparator.comparingLong(Held::index)); // guarded by this

    /// The leader that has a question of this node.
    private @Nullable String asked; // guarded by this

    private boolean stopped; // guarded by this

    /// Answers that are held back.
    private volatile int waiting;

    /// What they take.
    private final AtomicLong bytes = new AtomicLong();

    /// Whether somebody is about to look.
    private final AtomicBoolean polling = new AtomicBoolean();

    /// @param told of the index that all voters have, or of [#LATE]
    private record Held(long index, long deadlineNanos, LongConsumer told) {}

    /// @param wanted what the group has; asked for each proposal
    /// @param storedByAll index up to which all voters have the log on disk, as the leader knows
    /// @param heldMax answers that may be held back; beyond that writes are refused
    public AllVotersAck(
            LeadershipView raft,
            PeerSender peers,
            Supplier<Durability> wanted,
            LongSupplier storedByAll,
            int heldMax,
            Executor completions) {
        this.raft = raft;
        this.peers = peers;
        this.wanted = wanted;
        this.storedByAll = storedByAll;
        this.heldMax = heldMax;
        this.completions = completions;
    }

    /// Whether callers are told before their writes are on disk.
    boolean areEarly() {
        return wanted.get() == Durability.ASYNC;
    }

    boolean isFull() {
        return waiting >= heldMax || bytes.get() >= BYTES_MAX;
    }

    /// Tells a proposal's callers what became of their commands, at once or later.
    void answer(long index, PendingProposal proposal, List<Outcome> outcomes) {
        if (wanted.get() != Durability.SYNC) {
            proposal.complete(outcomes);
            return;
        }
        for (int i = 0; i < outcomes.size(); i++) {
            Pending pending = proposal.pendings.get(i);
            Outcome outcome = outcomes.get(i);
            if (!(outcome instanceof Outcome.Refused) && isWrite(pending.command())) {
                hold(index, pending.deadlineNanos(), pending.completion(), outcome);
            } else {
                pending.completion().done(outcome);
            }
        }
        poll();
    }

    /// Doesn't keep the command, whose value may be large.
    private void hold(
            long index, long deadlineNanos, Proposer.Completion completion, Outcome outcome) {
        long size =
                outcome instanceof Outcome.Applied(var response, _)
                        ? response.getSerializedSize()
                        : 0;
        bytes.addAndGet(size);
        hold(
                new Held(
                        index,
                        deadlineNanos,
                        stored -> {
                            bytes.addAndGet(-size);
                            if (stored == LATE) {
                                completion.failed(ProposalFailure.NOT_ON_ALL_VOTERS);
                            } else {
                                completion.done(outcome);
                            }
                        }));
    }

    private static boolean isWrite(Command command) {
        return switch (command.getOperationCase()) {
            case PUT, DELETE_RANGE, TXN, COMPACT, LEASE_GRANT, LEASE_REVOKE -> true;
            case AUTH -> !command.getAuth().hasLogin();
            case LEASE_RENEW,
                    ALARM,
                    PUBLISH_MEMBER,
                    CHANGE_MEMBERS,
                    RAISE_LEVEL,
                    LEASE_TICK,
                    OPERATION_NOT_SET ->
                    false;
        };
    }

    /// Tells another node when all voters have the log up to an index, or 0 when time is up.
    public void await(long index, long deadlineNanos, LongConsumer told) {
        hold(new Held(index, deadlineNanos, stored -> told.accept(Math.max(stored, 0))));
        poll();
    }

    private void hold(Held answer) {
        synchronized (this) {
            if (!stopped) {
                held.add(answer);
                waiting = held.size();
                return;
            }
        }
        answer.told().accept(LATE);
    }

    /// A voter may have stored more. On a thread that may hold Ratis' locks.
    public void stored() {
        if (waiting > 0 && polling.compareAndSet(false, true)) {
            completions.execute(() -> {
                polling.set(false);
                poll();
            });
        }
    }

    /// Looks whether answers can be given now.
    void poll() {
        if (waiting == 0) {
            return;
        }
        String leader = raft.leader();
        if (leader == null) {
            return;
        }
        if (leader.equals(raft.raftId())) {
            release(storedByAll.getAsLong());
        } else {
            ask(leader);
        }
    }

    private void ask(String leader) {
        long index;
        synchronized (this) {
            Held first = held.peek();
            if (first == null || leader.equals(asked)) {
                return;
            }
            asked = leader;
            index = first.index();
        }
        peers.send(
                leader,
                PeerRequest.newBuilder().setStored(StoredRequest.newBuilder().setIndex(index)),
                reply -> {
                    synchronized (this) {
                        if (leader.equals(asked)) {
                            asked = null;
                        }
                    }
                    long stored = reply == null ? 0 : reply.getStored().getIndex();
                    if (stored >= index) {
                        completions.execute(() -> {
                            release(stored);
                            poll();
                        });
                    }
                });
    }

    private void release(long stored) {
        List<Held> released = new ArrayList<>();
        synchronized (this) {
            for (Held first = held.peek();
                    first != null && first.index() <= stored;
                    first = held.peek()) {
                released.add(held.remove());
            }
            waiting = held.size();
        }
        released.forEach(answer -> answer.told().accept(stored));
    }

    /// Ends what has waited too long, and looks again.
    ///
    /// @return whether anything waits
    boolean tick(long nowNanos) {
        if (waiting == 0) {
            return false;
        }
        giveUp(answer -> nowNanos - answer.deadlineNanos() >= 0);
        poll();
        return waiting > 0;
    }

    private void giveUp(Predicate<Held> which) {
        List<Held> late = new ArrayList<>();
        synchronized (this) {
            held.removeIf(answer -> which.test(answer) && late.add(answer));
            waiting = held.size();
        }
        late.forEach(answer -> answer.told().accept(LATE));
    }

    /// Ends all that waits, and holds nothing back any more.
    void stop() {
        synchronized (this) {
            stopped = true;
        }
        giveUp(_ -> true);
    }
}
