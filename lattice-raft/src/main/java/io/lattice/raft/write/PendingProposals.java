package io.lattice.raft.write;

import io.lattice.proto.command.Command;
import io.lattice.proto.command.Proposal;
import io.lattice.raft.write.CommandQueue.Clients;
import io.lattice.raft.write.CommandQueue.Pending;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Builds this node's proposals (batches of commands) from the command queue. It tracks them by
/// sequence number while they are in flight or their outcome is unknown, so that the callers get
/// their results when a proposal is applied on this node. Not thread-safe: guarded by the
/// proposer's lock.
final class PendingProposals {
    private final CommandQueue waiting;
    private final Map<Long, PendingProposal> bySequence = new HashMap<>();
    private final long origin;
    private long lastSequence;
    private BooleanSupplier syncLater = () -> false;

    /// Creates an empty registry.
    ///
    /// @param origin the random id of this process
    PendingProposals(CommandQueue waiting, long origin) {
        this.waiting = waiting;
        this.origin = origin;
    }

    /// Sets the supplier that decides whether proposals may be acknowledged before they are
    /// fsynced.
    void syncLater(BooleanSupplier allowed) {
        syncLater = allowed;
    }

    long origin() {
        return origin;
    }

    /// Returns the queue from which proposals are built.
    CommandQueue waiting() {
        return waiting;
    }

    /// Builds and registers a proposal of up to `bytesMax` bytes, but with at least one command.
    PendingProposal take(Clients clients, long bytesMax) {
        Proposal.Builder proposal =
                Proposal.newBuilder().setOrigin(origin).setSequence(++lastSequence);
        long now = System.nanoTime();
        List<Pending> taken = waiting.takeInto(proposal, clients, bytesMax, now);
        taken.forEach(pending -> pending.writer().proposed().accept(now));
        proposal.setSyncLater(
                syncLater.getAsBoolean() && taken.stream().noneMatch(PendingProposals::needsSync));
        PendingProposal own = new PendingProposal(proposal.build(), taken, clients);
        bySequence.put(own.sequence(), own);
        return own;
    }

    /// Returns whether something outside the cluster relies on a command, so that a power cut must
    /// not take it back.
    private static boolean needsSync(Pending pending) {
        Command command = pending.command();
        return command.hasBackupMark()
                || command.hasImportStep()
                || command.hasAdoptionStep()
                || command.hasResidenceStep()
                // The cluster's own catalog has the only negative keyspace.
                || command.getKeyspace() < 0;
    }

    /// Unregisters a proposal and requeues its commands ahead of those that arrived later.
    void putBack(PendingProposal own) {
        remove(own.sequence());
        waiting.putBack(own.waiting());
    }

    /// Returns whether a proposal is still registered, which means that its callers have received
    /// no result yet.
    boolean isRegistered(PendingProposal own) {
        return bySequence.containsKey(own.sequence());
    }

    /// Returns the proposed commands whose deadline has passed. The caller must fail them.
    List<Pending> removeLate(long nowNanos) {
        List<Pending> late = new ArrayList<>();
        bySequence.values().forEach(own -> late.addAll(own.removeLate(nowNanos)));
        return late;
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
