package io.lattice.raft.write;

import io.lattice.proto.command.Command;
import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.command.Proposal;
import io.lattice.raft.write.CommandQueue.Clients;
import io.lattice.raft.write.ForwardedQueue.Forwarded;
import io.lattice.statemachine.raft.BatchMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// A log entry that the leader has submitted to Raft and not yet applied, with the proposals that
/// it contains. A proposal is a batch of client commands from one node. The leader combines its own
/// proposal and those forwarded by followers into one entry. Not thread-safe: guarded by the
/// proposer's lock.
///
/// @param own this node's proposal in the entry; null if there is none
/// @param forwarded the other nodes' proposals in the entry that have not received a response yet
/// @param clients whose commands the entry could take
record EntryInFlight(
        BatchMessage message,
        Clients clients,
        @Nullable PendingProposal own,
        List<Forwarded> forwarded,
        long beganNanos) {
    /// A full entry still takes this much from the leader's light clients ([Backlogs]), and this much from
    /// those of the followers, so that they do not wait behind large values.
    private static final int LIGHT_BYTES_MAX = 64 << 10;

    /// Builds the next entry from the queued work, with at least one proposal, and registers this
    /// node's own proposal.
    ///
    /// @param term the term in which this node leads, and in which the proposals were accepted
    /// @param second the time for the entry, or 0
    /// @param ownFirst whether this node's commands take priority if not everything fits
    /// @param clients whose commands to take. For the light ones, [#hasLight] must hold
    static EntryInFlight take(
            ForwardedQueue forwarded,
            PendingProposals proposals,
            long term,
            long second,
            EntryPrelude prelude,
            boolean ownFirst,
            Clients clients,
            long now) {
        CommandQueue waiting = proposals.waiting();
        long room = waiting.batchBytesMax();
        CommandBatch.Builder batch = CommandBatch.newBuilder().setSecond(second);
        PendingProposal own = null;
        List<Forwarded> taken = new ArrayList<>();
        if (clients == Clients.ALL) {
            if (ownFirst && !waiting.isEmpty()) {
                own = proposals.take(Clients.ALL, room);
                room -= own.proposal.getSerializedSize();
            }
            taken.addAll(forwarded.takeInto(batch, room, own == null));
            room -= taken.stream().mapToLong(Forwarded::bytes).sum();
            if (own == null
                    && !waiting.isEmpty()
                    && (taken.isEmpty() || waiting.firstFits(Clients.ALL, room, now))) {
                own = proposals.take(Clients.ALL, room);
            }
        }
        if (own == null && hasLight(waiting, now)) {
            own = proposals.take(Clients.LIGHT, LIGHT_BYTES_MAX);
        }
        taken.addAll(forwarded.takeLightInto(batch, LIGHT_BYTES_MAX));
        if (own != null) {
            // This node's proposal goes first. It contains the lease ticks, and everything that
            // precedes a tick is written immediately, however much it changes.
            batch.addProposals(0, own.proposal);
        }
        batch.setSyncLater(batch.getProposalsList().stream().allMatch(Proposal::getSyncLater));
        Command first = prelude.before(term, batch.getProposalsList());
        if (first != null) {
            batch.addProposals(0, Proposal.newBuilder().addCommands(first));
        }
        return new EntryInFlight(new BatchMessage(batch.build(), term), clients, own, taken, now);
    }

    /// Returns whether a light client of any node has a small command waiting.
    static boolean hasLight(ForwardedQueue forwarded, CommandQueue waiting, long nowNanos) {
        return forwarded.hasLight(LIGHT_BYTES_MAX) || hasLight(waiting, nowNanos);
    }

    private static boolean hasLight(CommandQueue waiting, long nowNanos) {
        return waiting.backlogs().protects(nowNanos)
                && waiting.firstFits(Clients.LIGHT, LIGHT_BYTES_MAX, nowNanos);
    }

    int bytes() {
        return message.getContent().size();
    }

    /// Returns the number of commands in the entry.
    int commands() {
        return message.batch().getProposalsList().stream()
                .mapToInt(Proposal::getCommandsCount)
                .sum();
    }

    /// Removes and returns the forwarded proposals that should get their response at this point.
    /// The others get it later.
    List<Forwarded> takeForwarded(Predicate<Forwarded> now) {
        List<Forwarded> taken = new ArrayList<>();
        forwarded.removeIf(f -> now.test(f) && taken.add(f));
        return taken;
    }

    /// Removes and returns all forwarded proposals that have not received a response yet.
    List<Forwarded> takeForwarded() {
        return takeForwarded(_ -> true);
    }

    /// Returns whether the given batch is this entry. An origin (a proposing process) uses each
    /// sequence number only once, so the last proposal identifies the entry. The first may be a prelude.
    boolean is(CommandBatch batch) {
        Proposal mine = message.batch().getProposalsList().getLast();
        Proposal theirs = batch.getProposalsList().getLast();
        return mine.getOrigin() == theirs.getOrigin() && mine.getSequence() == theirs.getSequence();
    }
}
