package io.lattice.raft.write;

import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.command.Proposal;
import io.lattice.proto.peer.ForwardReply;
import io.lattice.statemachine.apply.LogPosition;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;

/// Queues the proposals (batches of client commands) that followers have forwarded to the leader,
/// in arrival order, until they are included in a log entry. Proposals accumulate here while
/// an entry is in flight, and the next entry can combine several of them. Only the proposals of
/// light clients ([Backlogs]) may overtake others. Not thread-safe: guarded by the proposer's lock.
public final class ForwardedQueue {
    /// The queue's capacity. Each node has only a few proposals in flight, so it is never reached
    /// in practice.
    private static final int MAX = 1_024;

    private final ArrayDeque<Numbered> waiting = new ArrayDeque<>();
    private int commands;

    /// The total number of proposals that were added.
    private long came;

    private record Numbered(long number, Forwarded forwarded) {}

    /// A proposal that a follower has forwarded to the leader, with the callback for the leader's
    /// response.
    ///
    /// @param term the term in which the proposal was sent, and in which this node led when it
    ///     arrived
    /// @param from the follower's Raft identity
    /// @param callback runs once
    public record Forwarded(
            Proposal proposal, long term, String from, Consumer<ForwardReply> callback) {

        int bytes() {
            return proposal.getSerializedSize();
        }

        private boolean isLight() {
            return proposal.getProtects() && proposal.getHeavyClientsCount() == 0;
        }

        void answer(ForwardReply.Result result) {
            callback.accept(reply(result));
        }

        /// Responds to the follower that the proposal is committed.
        ///
        /// @param position the entry's position if the follower is known to have it on disk;
        ///     otherwise [LogPosition#NONE]
        void answerCommitted(LogPosition position) {
            callback.accept(
                    ForwardReply.newBuilder()
                            .setResult(ForwardReply.Result.COMMITTED)
                            .setTerm(position.term())
                            .setIndex(Math.max(0, position.index()))
                            .build());
        }

        public static ForwardReply reply(ForwardReply.Result result) {
            return ForwardReply.newBuilder().setResult(result).build();
        }
    }

    boolean isFull() {
        return waiting.size() >= MAX;
    }

    /// Returns the total number of commands in the queued proposals.
    int commands() {
        return commands;
    }

    /// Returns a mark that stands for all proposals added so far.
    long mark() {
        return came;
    }

    /// Returns whether all proposals that were added before a mark have left the queue.
    boolean hasPassed(long mark) {
        return waiting.isEmpty() || waiting.getFirst().number >= mark;
    }

    void add(Forwarded forwarded) {
        waiting.addLast(new Numbered(came++, forwarded));
        commands += forwarded.proposal.getCommandsCount();
    }

    /// Moves as many proposals from the head of the queue into a batch as the size limit allows.
    ///
    /// @param anyway whether the first proposal is included even if it exceeds the limit
    List<Forwarded> takeInto(CommandBatch.Builder batch, long bytesMax, boolean anyway) {
        List<Forwarded> taken = new ArrayList<>();
        long bytes = 0;
        while (!waiting.isEmpty()
                && ((anyway && taken.isEmpty())
                        || bytes + waiting.getFirst().forwarded.bytes() <= bytesMax)) {
            Forwarded next = removeFirst();
            bytes += next.bytes();
            batch.addProposals(next.proposal);
            taken.add(next);
        }
        return taken;
    }

    /// Returns whether [#takeLightInto] would take a proposal.
    boolean hasLight(long bytesMax) {
        for (Numbered next : waiting) {
            if (next.forwarded.isLight()) {
                return next.forwarded.bytes() <= bytesMax;
            }
        }
        return false;
    }

    /// Moves the proposals of light clients into a batch, up to the first that exceeds the size limit.
    List<Forwarded> takeLightInto(CommandBatch.Builder batch, long bytesMax) {
        List<Forwarded> taken = new ArrayList<>();
        long bytes = 0;
        for (Iterator<Numbered> all = waiting.iterator(); all.hasNext(); ) {
            Forwarded next = all.next().forwarded;
            if (next.isLight()) {
                bytes += next.bytes();
                if (bytes > bytesMax) {
                    break;
                }
                all.remove();
                commands -= next.proposal.getCommandsCount();
                batch.addProposals(next.proposal);
                taken.add(next);
            }
        }
        return taken;
    }

    /// Removes and returns the proposals that were sent in earlier terms.
    List<Forwarded> removeBefore(long term) {
        List<Forwarded> removed = new ArrayList<>();
        while (!waiting.isEmpty() && waiting.getFirst().forwarded.term < term) {
            removed.add(removeFirst());
        }
        return removed;
    }

    private Forwarded removeFirst() {
        Forwarded first = waiting.removeFirst().forwarded;
        commands -= first.proposal.getCommandsCount();

        return first;
    }
}
