package io.lattice.raft.write;

import io.lattice.proto.command.Proposal;
import io.lattice.raft.write.CommandQueue.Pending;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Makes this node's proposals of what waits, and keeps those that are under way or undecided, by sequence number. Not thread-safe: the
/// proposer guards it.
final class PendingProposals {
    private final CommandQueue waiting;
    private final Map<Long, PendingProposal> bySequence = new HashMap<>();
    private final long origin;
    private long lastSequence;
    private BooleanSupplier syncLater = () -> false;

    /// @param origin random for each process
    PendingProposals(CommandQueue waiting, long origin) {
        this.waiting = waiting;
        this.origin = origin;
    }

    /// Sets what says whether proposals may be confirmed before they are synced.
    void syncLater(BooleanSupplier allowed) {
        syncLater = allowed;
    }

    long origin() {
        return origin;
    }

    /// What proposals are made of.
    CommandQueue waiting() {
        return waiting;
    }

    /// Makes a proposal that fills a batch, if so much waits, and registers it.
    PendingProposal take() {
        return take(waiting.batchBytesMax());
    }

    /// Makes a proposal of what waits, at least of one command, and registers it.
    PendingProposal take(long bytesMax) {
        Proposal.Builder proposal =
                Proposal.newBuilder()
                        .setOrigin(origin)
                        .setSequence(++lastSequence)
                        .setSyncLater(syncLater.getAsBoolean());
        boolean hurried = waiting.isHurried();
        List<Pending> taken = waiting.takeInto(proposal, bytesMax);
        PendingProposal own =
                new PendingProposal(proposal.build(), taken, waiting.takeEarly(), hurried);
        bySequence.put(own.sequence(), own);
        return own;
    }

    /// Queues a proposal's commands again, before all others, as they came first.
    void putBack(PendingProposal own) {
        remove(own.sequence());
        waiting.putBack(own.pendings);
    }

    /// Whether its callers haven't been told anything yet.
    boolean isRegistered(PendingProposal own) {
        return bySequence.containsKey(own.sequence());
    }

    boolean isEmpty() {
        return bySequence.isEmpty();
    }

    @Nullable PendingProposal remove(long sequence) {
        return bySequence.remove(sequence);
    }

    List<PendingProposal> removeIf(Predicate<PendingProposal> which) {
        List<PendingProposal> removed = new ArrayList<>();
        for (Iterator<PendingProposal> i = bySequence.values().iterator(); i.hasNext(); ) {
            PendingProposal own = i.next();
            if (which.test(own)) {
                i.remove();
                removed.add(own);
            }
        }
        return removed;
    }
}
