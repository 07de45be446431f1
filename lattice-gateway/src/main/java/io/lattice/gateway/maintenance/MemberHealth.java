package io.lattice.gateway.maintenance;

import io.lattice.proto.command.ChangeMembers;
import io.lattice.proto.command.ClusterMember;
import io.lattice.statemachine.keyspace.AgreedMembers;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Checks whether enough voters respond to this node for a membership change to be safe. The rules
/// are those of `mayAddMember` and `mayRemoveMember` in etcd's `server/etcdserver/server.go`, with
/// one difference. etcd requires each peer connection to be 5 s old. Lattice requires this node to
/// have had the Raft group open for 5 s, and it probes the members.
///
/// Only additions and removals are checked. If strict checking (etcd's `--strict-reconfig-check`)
/// is disabled, every change is allowed.
final class MemberHealth {
    /// Timeout for a probe, which takes a member almost no work.
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long AGE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final MemberDirectory directory;
    private final boolean strict;
    private final long openedNanos = System.nanoTime();

    /// Creates the check. Must be called when the group is opened.
    ///
    /// @param strict false to treat every change as safe
    MemberHealth(MemberDirectory directory, boolean strict) {
        this.directory = directory;
        this.strict = strict;
    }

    /// Completes with whether a quorum responds, so that waiting for one makes sense. Never fails.
    CompletableFuture<Boolean> mayChange() {
        return strict
                ? directory.raft().peers().hasMajority(PATIENCE_NANOS)
                : CompletableFuture.completedFuture(true);
    }

    /// Completes with whether a change is safe, given the voters that currently respond. Never
    /// fails.
    CompletableFuture<Boolean> allows(AgreedMembers members, ChangeMembers change) {
        if (!strict) {
            return CompletableFuture.completedFuture(true);
        }
        return switch (change.getChangeCase()) {
            case ADD -> allowsAdding(members);
            case REMOVE -> allowsRemoving(members, change.getRemove());
            case PROMOTE, UPDATE, CHANGE_NOT_SET -> CompletableFuture.completedFuture(true);
        };
    }

    private CompletableFuture<Boolean> allowsAdding(AgreedMembers members) {
        int voters = voters(members).size();
        return voters == 1
                ? CompletableFuture.completedFuture(true)
                : answering(members)
                        .thenApply(all -> isOld() && all.size() >= (voters + 1) / 2 + 1);
    }

    private CompletableFuture<Boolean> allowsRemoving(AgreedMembers members, long id) {
        Optional<ClusterMember> removed = members.find(id);
        if (removed.isEmpty() || removed.get().getLearner()) {
            return CompletableFuture.completedFuture(true);
        }
        Optional<String> raftId = directory.raftIdOf(removed.get());
        int others = voters(members).size() - 1;
        return answering(members)
                .thenApply(all ->
                        // Removing a member that is already down does not reduce availability.
                        raftId.filter(all::contains).isEmpty()
                                || (isOld() && all.size() - 1 >= 1 + others / 2));
    }

    private boolean isOld() {
        return System.nanoTime() - openedNanos >= AGE_NANOS;
    }

    private CompletableFuture<Set<String>> answering(AgreedMembers members) {
        List<String> raftIds =
                voters(members).stream()
                        .map(directory::raftIdOf)
                        .flatMap(Optional::stream)
                        // A member that still fetches the data has no vote yet.
                        .filter(raftId -> directory.raft().view().isVoter(raftId))
                        .toList();
        return directory.raft().peers().answering(raftIds, PATIENCE_NANOS);
    }

    private static List<ClusterMember> voters(AgreedMembers members) {
        return members.all().stream().filter(member -> !member.getLearner()).toList();
    }
}
