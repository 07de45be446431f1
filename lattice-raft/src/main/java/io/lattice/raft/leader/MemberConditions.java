package io.lattice.raft.leader;

import io.lattice.raft.peer.MemberCondition;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.ratis.RaftView;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// Finds out the conditions of a group's members. Thread-safe; never blocks.
///
/// @param damaged tests whether this node knows that a member's store is damaged. That covers this node itself, and
///     members whose versions mention damage only in their health reports
public record MemberConditions(RaftView view, PeerSender peers, Predicate<String> damaged) {
    /// Asks members, which may include this node, and returns their conditions by Raft identity.
    ///
    /// @param timeoutNanos the time after which a member counts as silent
    /// @return a future that never fails
    public CompletableFuture<Map<String, MemberCondition>> ask(
            Collection<String> raftIds, long timeoutNanos) {
        Map<String, CompletableFuture<MemberCondition>> asked = new HashMap<>();
        raftIds.forEach(raftId -> asked.put(raftId, ask(raftId, timeoutNanos)));
        return CompletableFuture.allOf(asked.values().toArray(CompletableFuture<?>[]::new))
                .thenApply(_ ->
                        asked.entrySet().stream()
                                .collect(
                                        Collectors.toMap(
                                                Map.Entry::getKey, it -> it.getValue().join())));
    }

    private CompletableFuture<MemberCondition> ask(String raftId, long timeoutNanos) {
        boolean voter = view.isOpen() && view.isVoter(raftId);
        CompletableFuture<MemberCondition> said = new CompletableFuture<>();
        if (raftId.equals(view.raftId())) {
            said.complete(new MemberCondition(true, view.mayConfirm(), true));
        } else {
            peers.askForCondition(raftId, said::complete);
        }
        return said.completeOnTimeout(MemberCondition.SILENT, timeoutNanos, TimeUnit.NANOSECONDS)
                .thenApply(own ->
                        new MemberCondition(
                                own.responds(),
                                own.votes() && voter,
                                own.intact() && !damaged.test(raftId)));
    }
}
