package io.lattice.raft.write;

import io.lattice.proto.command.Command;
import io.lattice.proto.command.Proposal;
import io.lattice.raft.fairness.FairQueue;
import io.lattice.raft.fairness.FairQueue.Lane;
import io.lattice.statemachine.storage.KeyCodec;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/// Queues the commands of this node's clients until they are proposed to Raft. The [Proposer] takes
/// them out in batches.
///
/// Tenants and their clients take turns ([FairQueue]), so a command does not wait behind the backlog
/// of another client. The cluster's internal commands and lease renewals go first, as do commands
/// that were requeued after a failed proposal. A command that nobody waits for any more is left out.
///
/// A batch takes longer the larger it is. A tenant may therefore add only a small amount to a batch
/// while other tenants are active, and so may a client while [Backlogs] keeps entries short.
///
/// The queue is bounded in commands and in bytes. When it is full, it still accepts commands from
/// those that have less than a small reserved amount queued, and refuses all others. It never refuses
/// a lease tick or a batch of renewals, whose senders keep only one in flight.
///
/// Not thread-safe: guarded by the proposer's lock.
final class CommandQueue {
    /// The cost of a command's call, apart from its operations and its bytes.
    private static final int CALL_UNITS = 32;

    private static final int BYTES_PER_UNIT = 44;

    /// The cost that is credited in each round of the round robin: about ten small puts.
    private static final int QUANTUM_UNITS = 512;

    /// A tenant or a client may use one part in this many of the queue's capacity when it is full.
    private static final int RESERVED_PART = 16;

    private static final int RESERVED_COMMANDS_MAX = 64;

    /// A batch is nearly empty with one part in this many of its bytes.
    private static final int NEARLY_EMPTY_PART = 16;

    /// The number of batches without a command from a tenant after which it no longer counts as
    /// active.
    private static final int IDLE_BATCHES_MAX = 1_000;

    /// Clients rarely give up this soon, so it is not worth asking whether they still wait.
    private static final long FRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final WriteSettings settings;
    private final Backlogs backlogs;
    private final ArrayDeque<Pending> first = new ArrayDeque<>();
    private final FairQueue<Pending> lanes = new FairQueue<>(QUANTUM_UNITS, Pending::cost);

    /// The commands that a batch has left out, until [#removeAbandoned] returns them.
    private final List<Pending> abandoned = new ArrayList<>();

    private long bytes;
    private long batches;

    // The tenant of the latest command, and the batches until which it and any other tenant are
    // active.
    private int latestTenant;
    private long latestActiveUntil;
    private long otherActiveUntil;

    /// A queued command, with its deadline and its caller's callback.
    ///
    /// @param cost the work that the command causes on its way, in the units of [Writer#workUnits]
    /// @param deadlineNanos the deadline, as a System.nanoTime value
    record Pending(
            Command command,
            Writer writer,
            long cost,
            long deadlineNanos,
            Proposer.Completion completion) {
        Pending(
                Command command,
                Writer writer,
                long deadlineNanos,
                Proposer.Completion completion) {
            this(command, writer, costOf(command, writer), deadlineNanos, completion);
        }

        private static long costOf(Command command, Writer writer) {
            return CALL_UNITS + command.getSerializedSize() / BYTES_PER_UNIT + writer.workUnits();
        }

        private int bytes() {
            return command.getSerializedSize();
        }
    }

    /// Says whose commands a batch may take.
    enum Clients {
        ALL,
        /// Those that are not heavy, see [Backlogs].
        LIGHT
    }

    CommandQueue(WriteSettings settings, Backlogs backlogs) {
        this.settings = settings;
        this.backlogs = backlogs;
    }

    Backlogs backlogs() {
        return backlogs;
    }

    /// Returns the limit on the encoded size of a batch. A single larger command still gets a batch
    /// of its own.
    long batchBytesMax() {
        return settings.batchBytesMax();
    }

    boolean isEmpty() {
        return size() == 0;
    }

    int size() {
        return first.size() + lanes.size();
    }

    /// Returns whether these clients have a next command, and it fits into the given number of bytes.
    boolean firstFits(Clients clients, long bytesMax, long nowNanos) {
        if (!first.isEmpty()) {
            return first.getFirst().bytes() <= bytesMax;
        }
        Lane<Pending> lane = lanes.next(mayGo(clients, nowNanos));
        return lane != null && lane.peek().bytes() <= bytesMax;
    }

    /// Appends a command, or returns false if the queue is full.
    boolean add(Pending pending, long nowNanos) {
        Command command = pending.command;
        boolean keepsLeases = keepsLeases(command);
        if (!keepsLeases && isFull(pending)) {
            return false;
        }
        bytes += pending.bytes();
        if (keepsLeases || command.getKeyspace() == KeyCodec.STORE_KEYSPACE) {
            first.addLast(pending);
            return true;
        }
        noteTenant(command.getKeyspace());
        Lane<Pending> lane = lanes.add(command.getKeyspace(), pending.writer.client(), pending);
        if (hasBacklog(lane)) {
            backlogs.noteBacklog(lane.id(), nowNanos);
        } else {
            backlogs.noteRequest(lane.id(), nowNanos);
        }
        return true;
    }

    /// Returns whether a command is a lease tick or a batch of renewals, which no bound refuses.
    static boolean keepsLeases(Command command) {
        return command.hasLeaseTick() || command.hasLeaseRenew();
    }

    private boolean hasBacklog(Lane<Pending> lane) {
        return lane.size() > 1 && lane.waitingCost() > backlogs.share();
    }

    private void noteTenant(int keyspace) {
        if (keyspace != latestTenant) {
            latestTenant = keyspace;
            otherActiveUntil = latestActiveUntil;
        }
        latestActiveUntil = batches + IDLE_BATCHES_MAX;
    }

    private boolean isFull(Pending pending) {
        if (!exceeds(1, pending)) {
            return false;
        }
        int keyspace = pending.command.getKeyspace();
        int commandsMax =
                Math.min(RESERVED_COMMANDS_MAX, settings.queueCommandsMax() / RESERVED_PART);
        long costMax = settings.queueBytesMax() / RESERVED_PART / BYTES_PER_UNIT;
        if (commandsMax == 0 || pending.bytes() > settings.queueBytesMax() / RESERVED_PART) {
            return true;
        }
        return keyspace == KeyCodec.STORE_KEYSPACE
                ? exceeds(2, pending)
                : !lanes.hasReserve(
                        keyspace,
                        pending.writer.client(),
                        lane ->
                                lane.size() < commandsMax
                                        && lane.waitingCost() + pending.cost <= costMax,
                        exceeds(2, pending));
    }

    /// Returns whether a further command would exceed a multiple of the capacity.
    private boolean exceeds(long times, Pending pending) {
        return size() >= times * settings.queueCommandsMax()
                || bytes + pending.bytes() > times * settings.queueBytesMax();
    }

    private Predicate<Lane<Pending>> mayGo(Clients clients, long nowNanos) {
        long tenantMax = batches < otherActiveUntil ? Backlogs.SHARE_MIN : Long.MAX_VALUE;
        long clientMax =
                backlogs.keepsEntriesShort(nowNanos)
                        ? backlogs.batchShare(nowNanos)
                        : Long.MAX_VALUE;
        return lane ->
                lane.isTenant()
                        ? lane.activeCost() < tenantMax
                        : lane.activeCost() < clientMax
                                && (clients == Clients.ALL
                                        || !backlogs.isHeavy(lane.id(), nowNanos));
    }

    /// Moves as many commands of these clients into a proposal as the limits allow, but at least one.
    /// They must have one. The proposal also gets the hints of [Backlogs].
    List<Pending> takeInto(
            Proposal.Builder proposal, Clients clients, long bytesMax, long nowNanos) {
        Taking taking = new Taking(proposal, bytesMax);
        while (!first.isEmpty() && taking.fits(first.getFirst())) {
            taking.add(first.removeFirst());
        }
        if (first.isEmpty()) {
            takeInTurns(taking, mayGo(clients, nowNanos), nowNanos);
        }
        batches++;
        backlogs.hint(proposal, taking.heavy, nowNanos);
        return taking.taken;
    }

    private void takeInTurns(Taking taking, Predicate<Lane<Pending>> mayGo, long nowNanos) {
        List<Lane<Pending>> served = new ArrayList<>();
        for (Lane<Pending> lane = lanes.next(mayGo); lane != null; lane = lanes.next(mayGo)) {
            // A batch must not stay empty, so it takes the last command of a lane in any case.
            if (isUnwanted(lane.peek(), nowNanos) && (!taking.taken.isEmpty() || lane.size() > 1)) {
                abandoned.add(lanes.drop(lane));
                continue;
            }
            if (!taking.fits(lane.peek()) && !(served.isEmpty() && taking.isNearlyEmpty())) {
                break;
            }
            if (lane.activeCost() == 0) {
                served.add(lane);
                if (hasBacklog(lane)) {
                    taking.heavy.add(lane.id());
                }
            }
            taking.add(lanes.take(lane));
        }
        served.forEach(lane -> lanes.finish(lane, lane.activeCost()));
    }

    private boolean isUnwanted(Pending pending, long nowNanos) {
        long queuedNanos = nowNanos - pending.deadlineNanos + settings.requestTimeout().toNanos();
        return queuedNanos > FRESH_NANOS && !pending.writer.waits().getAsBoolean();
    }

    /// Collects the commands of one batch, up to its limits on count and size.
    private final class Taking {
        private final Proposal.Builder proposal;
        private final long bytesMax;
        private final List<Pending> taken = new ArrayList<>();
        private final List<Integer> heavy = new ArrayList<>();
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

        /// Returns whether the batch may still take a command of any size. Otherwise, steady renewals
        /// would keep the largest commands out of every batch.
        private boolean isNearlyEmpty() {
            return bytesMax >= settings.batchBytesMax()
                    && taken.size() < settings.batchCommandsMax()
                    && takenBytes <= bytesMax / NEARLY_EMPTY_PART;
        }

        private void add(Pending next) {
            bytes -= next.bytes();
            takenBytes += next.bytes();
            proposal.addCommands(next.command);
            taken.add(next);
        }
    }

    /// Requeues commands ahead of all that arrived later. Several proposals may be refused in turn.
    void putBack(List<Pending> taken) {
        List<Pending> all = new ArrayList<>(taken);
        all.addAll(first);
        all.sort((a, b) -> Long.signum(a.deadlineNanos - b.deadlineNanos));
        first.clear();
        first.addAll(all);
        taken.forEach(pending -> bytes += pending.bytes());
    }

    /// Removes and returns commands whose deadline has passed, or that nobody waits for. Only the heads
    /// of the lanes are checked. That finds every late command, because a requeued command may precede
    /// younger commands, but never follows them. Other abandoned commands count until they are reached.
    List<Pending> removeAbandoned(long nowNanos) {
        Predicate<Pending> isAbandoned =
                pending -> nowNanos - pending.deadlineNanos >= 0 || isUnwanted(pending, nowNanos);
        List<Pending> removed = new ArrayList<>(abandoned);
        abandoned.clear();
        while (!first.isEmpty() && isAbandoned.test(first.getFirst())) {
            removed.add(first.removeFirst());
        }
        removed.addAll(lanes.dropWhile(isAbandoned));
        removed.forEach(pending -> bytes -= pending.bytes());
        return removed;
    }

    /// Empties the queue.
    List<Pending> removeAll() {
        List<Pending> all = new ArrayList<>(first);
        all.addAll(lanes.dropWhile(_ -> true));
        all.addAll(abandoned);
        first.clear();
        abandoned.clear();
        bytes = 0;
        return all;
    }
}
