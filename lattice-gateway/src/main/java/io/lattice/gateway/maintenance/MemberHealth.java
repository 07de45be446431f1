package io.lattice.gateway.maintenance;

import com.google.common.collect.Maps;
import io.lattice.proto.command.ChangeMembers;
import io.lattice.proto.command.ClusterMember;
import io.lattice.raft.peer.MemberCondition;
import io.lattice.statemachine.keyspace.AgreedMembers;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Checks whether enough voters respond to this node for a membership change to be safe. The rules
/// are those of `mayAddMember` and `mayRemoveMember` in etcd's `server/etcdserver/server.go`, with
/// one difference. etcd requires each peer connection to be 5 s old. Lattice requires this node to
/// have had the Raft group open for 5 s, and it probes the members.
///
/// Only additions and removals are checked. If strict checking (etcd's `--strict-reconfig-check`)
/// is disabled, only a removal that would leave no intact store is refused.
final class MemberHealth {
    /// Timeout for a probe, which takes a member almost no work.
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long AGE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final MemberDirectory directory;
    private final boolean strict;
    private final long openedNanos = System.nanoTime();

    /// Creates the check. Must be called when the group is opened.
    ///
    /// @param strict false to skip the rules of etcd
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
        return switch (change.getChangeCase()) {
            case ADD -> allowsAdding(members);
            case REMOVE -> allowsRemoving(members, change.getRemove());
            case PROMOTE, UPDATE, CHANGE_NOT_SET -> CompletableFuture.completedFuture(true);
        };
    }

    private CompletableFuture<Boolean> allowsAdding(AgreedMembers members) {
        int voters = voters(members).size();
        return !strict || voters == 1
                ? CompletableFuture.completedFuture(true)
                : conditions(members)
                        .thenApply(
                                all -> isOld() && responding(all.values()) >= (voters + 1) / 2 + 1);
    }

    private CompletableFuture<Boolean> allowsRemoving(AgreedMembers members, long id) {
        Optional<ClusterMember> removed = members.find(id);
        if (removed.isEmpty() || removed.get().getLearner()) {
            return CompletableFuture.completedFuture(true);
        }
        String raftId = directory.raftIdOf(removed.get()).orElse("");
        int others = voters(members).size() - 1;
        return conditions(members)
                .thenApply(all -> {
                    Collection<MemberCondition> staying =
                            Maps.filterKeys(all, other -> !other.equals(raftId)).values();
                    // Removing a member that is already down does not reduce availability.
                    boolean keepsMajority =
                            !all.getOrDefault(raftId, MemberCondition.SILENT).responds()
                                    || (isOld() && responding(staying) >= 1 + others / 2);
                    return (!strict || keepsMajority) && !leavesOnlyDamage(staying);
                });
    }

    private static boolean leavesOnlyDamage(Collection<MemberCondition> staying) {
        return staying.stream().anyMatch(MemberCondition::isDamaged)
                && staying.stream().noneMatch(MemberCondition::canLead);
    }

    private static long responding(Collection<MemberCondition> conditions) {
        return conditions.stream().filter(MemberCondition::responds).count();
    }

    private boolean isOld() {
        return System.nanoTime() - openedNanos >= AGE_NANOS;
    }

    private CompletableFuture<Map<String, MemberCondition>> conditions(AgreedMembers members) {
        List<String> raftIds =
                voters(members).stream()
                        .map(directory::raftIdOf)
                        .flatMap(Optional::stream)
                        // A member that still fetches the data has no vote yet.
                        .filter(raftId -> directory.raft().view().isVoter(raftId))
                        .toList();
        return directory.raft().peers().conditions(raftIds, PATIENCE_NANOS);
    }

    private static List<ClusterMember> voters(AgreedMembers members) {
        return members.all().stream().filter(member -> !member.getLearner()).toList();
    }
}
