package io.lattice.raft.write;

import io.lattice.proto.command.Command;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.proto.peer.StoredRequest;
import io.lattice.raft.peer.PeerSender;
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

/// Delays the responses to writes until all voters have the writes on disk, if the group uses
/// [Durability#SYNC]. In the other modes, responses are delivered immediately.
///
/// The writes are already committed and applied while their responses are held. If a voter is down,
/// the callers receive an error at their deadline, which says that not all voters have the write.
/// Lease renewals and expiry, logins, alarms, membership changes and other internal commands are
/// never delayed, and neither are refused commands. Lease grants and revocations count as writes.
///
/// The leader knows how much of the log each voter has stored. A follower asks the leader about the
/// lowest index that a caller waits for, with one request in flight at a time.
///
/// Thread-safe. Callbacks run on the apply thread, on the timer thread, or on the `completions`
/// executor.
public final class AllVotersAck {
    /// The value that a callback receives instead of an index when its deadline has passed.
    private static final long LATE = -1;

    /// The limit on the total size of held responses, which may contain previous values of keys.
    private static final long BYTES_MAX = 64 << 20;

    private final LeadershipView raft;
    private final PeerSender peers;
    private final Supplier<Durability> wanted;
    private final LongSupplier storedByAll;
    private final int heldMax;
    private final Executor completions;

    private final PriorityQueue<Held> held =
            new PriorityQueue<>(Comparator.comparingLong(Held::index)); // guarded by this

    /// The leader to which this node has a request in flight.
    private @Nullable String asked; // guarded by this

    private boolean stopped; // guarded by this

    /// The number of held responses.
    private volatile int waiting;

    /// The total size of the held responses.
    private final AtomicLong bytes = new AtomicLong();

    /// Whether a poll is already scheduled.
    private final AtomicBoolean polling = new AtomicBoolean();

    /// A response that is held until all voters have stored a log index.
    ///
    /// @param told receives the index that all voters have stored, or [#LATE]
    private record Held(long index, long deadlineNanos, LongConsumer told) {}

    /// Creates the instance for one group.
    ///
    /// @param wanted supplies the group's durability mode; called for each proposal
    /// @param storedByAll supplies the index up to which all voters have the log on disk, as known
    ///     to the leader
    /// @param heldMax the maximum number of held responses; further writes are refused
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

    /// Returns whether writes may be acknowledged before they are on disk.
    boolean areEarly() {
        return wanted.get() == Durability.ASYNC;
    }

    boolean isFull() {
        return waiting >= heldMax || bytes.get() >= BYTES_MAX;
    }

    /// Delivers the outcomes of a proposal's commands to their callers, immediately or later.
    void answer(long index, PendingProposal proposal, List<Outcome> outcomes) {
        if (wanted.get() != Durability.SYNC) {
            proposal.complete(outcomes);
            return;
        }
        proposal.forEachWaiting(
                outcomes,
                (pending, outcome) -> {
                    if (!(outcome instanceof Outcome.Refused) && isWrite(pending.command())) {
                        hold(index, pending.deadlineNanos(), pending.completion(), outcome);
                    } else {
                        pending.completion().done(outcome);
                    }
                });
        poll();
    }

    /// Holds one response. The command is not retained, because its value may be large.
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
            case PUT, DELETE_RANGE, TXN, COMPACT, LEASE_GRANT, LEASE_REVOKE, IMPORT_STEP -> true;
            case AUTH -> !command.getAuth().hasLogin();
            case RESIDENCE_STEP -> command.getResidenceStep().hasCopy();
            case LEASE_RENEW,
                    ADOPTION_STEP,
                    ALARM,
                    BACKUP_MARK,
                    PUBLISH_MEMBER,
                    CHANGE_MEMBERS,
                    RAISE_LEVEL,
                    LEASE_TICK,
                    OPERATION_NOT_SET ->
                    false;
        };
    }

    /// Waits on behalf of another node until all voters have stored the log up to an index. The
    /// callback receives the index that they have all stored, or 0 when the deadline passes.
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

    /// Signals that a voter may have stored more of the log. The calling thread may hold Ratis'
    /// locks.
    public void stored() {
        if (waiting > 0 && polling.compareAndSet(false, true)) {
            completions.execute(() -> {
                polling.set(false);
                poll();
            });
        }
    }

    /// Checks whether held responses can be released.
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

    /// Fails the held responses whose deadline has passed, and polls again.
    ///
    /// @return whether any response is still held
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

    /// Fails all held responses. Any response that would be held later fails immediately.
    void stop() {
        synchronized (this) {
            stopped = true;
        }
        giveUp(_ -> true);
    }
}
