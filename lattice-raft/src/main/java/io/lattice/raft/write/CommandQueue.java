package io.lattice.raft.write;

import io.lattice.proto.command.Command;
import io.lattice.proto.command.Proposal;
import io.lattice.statemachine.storage.KeyCodec;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Queues the commands of this node's clients until they are proposed to Raft, and schedules them
/// fairly between tenants. A tenant is the owner of one keyspace (an isolated set of keys). The
/// [Proposer] takes the commands out in batches.
///
/// The commands of one tenant leave in arrival order. Tenants are served by deficit round robin
/// over the bytes of their commands. A tenant's command therefore does not wait behind the whole
/// backlog of another tenant. The cluster's internal commands go first, as do commands that were
/// requeued after a failed proposal.
///
/// A batch takes longer the larger it is. While several tenants are active, each may therefore add
/// only a small amount to a batch, so that it does not delay the commands of the others.
///
/// The queue is bounded in commands and in bytes. When it is full, it still accepts commands from
/// tenants that have less than a small reserved amount queued, and refuses all others.
///
/// Not thread-safe: guarded by the proposer's lock.
final class CommandQueue {
    /// The number of bytes that a tenant is credited in each round of the round robin.
    private static final int QUANTUM_BYTES = 4 << 10;

    /// The fixed cost that is charged for each command in addition to its size.
    private static final int COMMAND_BYTES = 128;

    /// The limit on one tenant's commands in a batch while other tenants are active.
    private static final int SHARED_COMMANDS_MAX = 128;

    private static final int SHARED_BYTES_MAX = 256 << 10;

    /// A tenant may use one part in this many of the queue's capacity, however full the queue is.
    private static final int RESERVED_PART = 16;

    private static final int RESERVED_COMMANDS_MAX = 64;

    /// The number of batches without a command from a tenant after which it no longer counts as
    /// active.
    private static final int IDLE_BATCHES_MAX = 1_000;

    private final WriteSettings settings;

    /// The commands that go first: the cluster's internal commands, and commands that were
    /// requeued.
    private final ArrayDeque<Pending> first = new ArrayDeque<>();

    /// The active tenants, by keyspace.
    private final Map<Integer, Lane> lanes = new HashMap<>();

    /// The tenants with queued commands, in round-robin order, starting with the current one.
    private final ArrayDeque<Lane> turns = new ArrayDeque<>();

    private int size;
    private long bytes;
    private long batches;

    /// Whether [#first] may contain requeued commands.
    private boolean hasPutBack;

    /// A queued command, with its deadline and its caller's callback.
    ///
    /// @param deadlineNanos the deadline, as a System.nanoTime value
    record Pending(Command command, long deadlineNanos, Proposer.Completion completion) {
        private int bytes() {
            return command.getSerializedSize();
        }
    }

    /// The queued commands and the round-robin scheduling state of one tenant.
    private static final class Lane {
        private final ArrayDeque<Pending> waiting = new ArrayDeque<>();

        private long bytes;
        private long usedBatch;

        private long deficitBytes;
        private boolean inTurn;
        private int batchCommands;
        private long batchBytes;

        private Pending head() {
            return waiting.getFirst();
        }
    }

    CommandQueue(WriteSettings settings) {
        this.settings = settings;
    }

    /// Returns the limit on the encoded size of a batch. A single larger command still gets a batch
    /// of its own.
    long batchBytesMax() {
        return settings.batchBytesMax();
    }

    boolean isEmpty() {
        return size == 0;
    }

    int size() {
        return size;
    }

    /// Returns whether there is a next command and it fits into the given number of bytes.
    boolean firstFits(long bytesMax) {
        Pending next =
                !first.isEmpty()
                        ? first.getFirst()
                        : turns.isEmpty() ? null : turns.getFirst().head();
        return next != null && next.bytes() <= bytesMax;
    }

    /// Appends a command, or returns false if the queue is full.
    boolean add(Pending pending) {
        int keyspace = pending.command.getKeyspace();
        Lane lane = keyspace == KeyCodec.STORE_KEYSPACE ? null : lane(keyspace);
        if (isFull(pending, lane)) {
            return false;
        }
        if (lane == null) {
            first.addLast(pending);
        } else {
            if (lane.waiting.isEmpty()) {
                turns.addLast(lane);
            }
            lane.waiting.addLast(pending);
            lane.bytes += pending.bytes();
        }
        count(pending, 1);
        return true;
    }

    private Lane lane(int keyspace) {
        Lane lane = lanes.computeIfAbsent(keyspace, _ -> new Lane());
        lane.usedBatch = batches;
        return lane;
    }

    private boolean isFull(Pending pending, @Nullable Lane lane) {
        boolean full =
                size >= settings.queueCommandsMax()
                        || bytes + pending.bytes() > settings.queueBytesMax();
        if (!full || lane == null) {
            return full;
        }
        int reserved = Math.min(RESERVED_COMMANDS_MAX, settings.queueCommandsMax() / RESERVED_PART);
        return lane.waiting.size() >= reserved
                || lane.bytes + pending.bytes() > settings.queueBytesMax() / RESERVED_PART;
    }

    private void count(Pending pending, int sign) {
        size += sign;
        bytes += (long) sign * pending.bytes();
    }

    /// Moves as many commands into a proposal as the limits allow, but at least one.
    List<Pending> takeInto(Proposal.Builder proposal, long bytesMax) {
        batches++;
        Taking taking = new Taking(proposal, bytesMax);
        while (!first.isEmpty() && taking.fits(first.getFirst())) {
            taking.take(first.removeFirst());
        }
        if (first.isEmpty()) {
            hasPutBack = false;
            takeInTurns(taking);
        }
        forgetIdle();
        return taking.taken;
    }

    private void takeInTurns(Taking taking) {
        boolean shared = lanes.size() > 1;
        List<Lane> satisfied = new ArrayList<>();
        turns.forEach(lane -> {
            lane.batchCommands = 0;
            lane.batchBytes = 0;
        });
        while (!turns.isEmpty()) {
            Lane lane = turns.getFirst();
            if (!lane.inTurn) {
                lane.inTurn = true;
                lane.deficitBytes += QUANTUM_BYTES;
            }
            while (!lane.waiting.isEmpty() && cost(lane) <= lane.deficitBytes) {
                if (!taking.fits(lane.head())) {
                    // This tenant's round continues in the next batch.
                    turns.addAll(satisfied);
                    return;
                }
                if (shared && hasItsShare(lane)) {
                    break;
                }
                lane.deficitBytes -= cost(lane);
                Pending next = lane.waiting.removeFirst();
                lane.bytes -= next.bytes();
                lane.batchCommands++;
                lane.batchBytes += next.bytes();

                taking.take(next);
            }
            turns.removeFirst();
            lane.inTurn = false;
            if (lane.waiting.isEmpty()) {
                lane.deficitBytes = 0;
            } else if (shared && hasItsShare(lane)) {
                lane.deficitBytes = 0;
                satisfied.add(lane);
            } else {
                turns.addLast(lane);
            }
        }
        turns.addAll(satisfied);
    }

    private static long cost(Lane lane) {
        return COMMAND_BYTES + (long) lane.head().bytes();
    }

    private static boolean hasItsShare(Lane lane) {
        return lane.batchCommands >= SHARED_COMMANDS_MAX
                || (lane.batchCommands > 0
                        && lane.batchBytes + lane.head().bytes() > SHARED_BYTES_MAX);
    }

    private void forgetIdle() {
        if (lanes.size() > 1) {
            lanes.values()
                    .removeIf(lane ->
                            lane.waiting.isEmpty() && batches - lane.usedBatch > IDLE_BATCHES_MAX);
        }
    }

    /// Collects the commands of one batch, up to its limits on count and size.
    private final class Taking {
        private final Proposal.Builder proposal;
        private final long bytesMax;
        private final List<Pending> taken =
                new ArrayList<>(Math.min(size, settings.batchCommandsMax()));
        private long takenBytes;

        Taking(Proposal.Builder proposal, long bytesMax) {
            this.proposal = proposal;
            this.bytesMax = bytesMax;
        }

        private boolean fits(Pending next) {
            return taken.isEmpty()
                    || (taken.size() < settings.batchCommandsMax()
                            && takenBytes + next.bytes() <= bytesMax);
        }

        private void take(Pending next) {
            count(next, -1);
            takenBytes += next.bytes();
            proposal.addCommands(next.command);
            taken.add(next);
        }
    }

    /// Requeues commands ahead of all that arrived later. Several proposals may be refused in turn.
    void putBack(List<Pending> taken) {
        taken.reversed().forEach(first::addFirst);
        if (hasPutBack) {
            List<Pending> all = new ArrayList<>(first);
            all.sort((a, b) -> Long.signum(a.deadlineNanos - b.deadlineNanos));
            first.clear();
            first.addAll(all);
        }
        hasPutBack = true;
        taken.forEach(pending -> count(pending, 1));
    }

    /// Removes and returns the commands whose deadline has passed. Checking the heads of the queues
    /// is enough: a requeued command may precede younger commands, but never follows them.
    List<Pending> removeLate(long nowNanos) {
        List<Pending> late = List.of();
        for (Pending next = pollLate(nowNanos); next != null; next = pollLate(nowNanos)) {
            if (late.isEmpty()) {
                late = new ArrayList<>();
            }
            late.add(next);
        }
        return late;
    }

    private @Nullable Pending pollLate(long nowNanos) {
        if (!first.isEmpty() && isLate(first.getFirst(), nowNanos)) {
            Pending late = first.removeFirst();
            count(late, -1);
            hasPutBack &= !first.isEmpty();
            return late;
        }
        Lane lane = laneWithLate(nowNanos);
        if (lane == null) {
            return null;
        }
        Pending late = lane.waiting.removeFirst();
        lane.bytes -= late.bytes();
        count(late, -1);
        if (lane.waiting.isEmpty()) {
            turns.remove(lane);
            lane.inTurn = false;
            lane.deficitBytes = 0;
        }
        return late;
    }

    private @Nullable Lane laneWithLate(long nowNanos) {
        for (Lane lane : turns) {
            if (isLate(lane.head(), nowNanos)) {
                return lane;
            }
        }
        return null;
    }

    private static boolean isLate(Pending pending, long nowNanos) {
        return nowNanos - pending.deadlineNanos >= 0;
    }

    /// Empties the queue.
    List<Pending> removeAll() {
        List<Pending> all = new ArrayList<>(first);
        turns.forEach(lane -> all.addAll(lane.waiting));
        first.clear();
        lanes.clear();
        turns.clear();

        hasPutBack = false;
        size = 0;
        bytes = 0;
        return all;
    }
}
