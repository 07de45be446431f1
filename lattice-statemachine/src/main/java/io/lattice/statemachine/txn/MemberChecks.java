package io.lattice.statemachine.txn;

import io.lattice.proto.command.ChangeMembers;
import io.lattice.proto.command.ClusterMember;
import io.lattice.statemachine.keyspace.AgreedMembers;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Validates cluster membership changes by the rules of etcd's `server/etcdserver/server.go` and
/// `api/membership/cluster.go`. Each check returns the etcd error, or null if the change is
/// allowed. The checks have no side effects.
///
/// @param members the members before the change
/// @param started tests, by node id, whether a node has started, that is, has published its member
///     information
public record MemberChecks(AgreedMembers members, Predicate<String> started) {
    /// etcd's default of `--max-learners`.
    private static final int LEARNERS_MAX = 1;

    /// Checks that the started voters form a quorum after the change. Adding or removing a learner
    /// always passes.
    public @Nullable Refusal checkStarted(ChangeMembers change) {
        boolean enough =
                switch (change.getChangeCase()) {
                    case ADD -> change.getAdd().getLearner() || mayAddVoter();
                    case REMOVE -> isLearner(change.getRemove()) || mayRemove(change.getRemove());
                    case PROMOTE -> isMajority(startedVoters() + 1, voters().size() + 1);
                    case UPDATE, CHANGE_NOT_SET -> true;
                };
        return enough ? null : Refusal.NOT_ENOUGH_STARTED_MEMBERS;
    }

    /// Checks that the change is valid for the current members: ids, peer URLs and learner rules.
    public @Nullable Refusal checkChange(ChangeMembers change) {
        return switch (change.getChangeCase()) {
            case ADD -> checkAdd(change.getAdd());
            case REMOVE -> checkExists(change.getRemove());
            case PROMOTE ->
                    members.find(change.getPromote()).isEmpty()
                            ? Refusal.MEMBER_NOT_FOUND
                            : isLearner(change.getPromote()) ? null : Refusal.MEMBER_NOT_LEARNER;
            case UPDATE -> {
                Refusal unknown = checkExists(change.getUpdate().getId());
                yield unknown != null ? unknown : checkUrls(change.getUpdate());
            }
            case CHANGE_NOT_SET ->
                    throw new IllegalStateException(
                            "the Raft log holds a change of members that this version of Lattice does not know, so this node needs a newer version");
        };
    }

    private @Nullable Refusal checkAdd(ClusterMember added) {
        if (members.find(added.getId()).isPresent()) {
            return Refusal.MEMBER_EXISTS;
        }
        Refusal taken = checkUrls(added);
        if (taken != null) {
            return taken;
        }
        long learners = members.all().stream().filter(ClusterMember::getLearner).count();
        return added.getLearner() && learners >= LEARNERS_MAX ? Refusal.TOO_MANY_LEARNERS : null;
    }

    private @Nullable Refusal checkExists(long id) {
        return members.find(id).isPresent() ? null : Refusal.MEMBER_NOT_FOUND;
    }

    /// No two members may have a URL in common.
    private @Nullable Refusal checkUrls(ClusterMember changed) {
        Set<String> others = new HashSet<>();
        members.without(changed.getId())
                .all()
                .forEach(other -> others.addAll(other.getPeerUrlsList()));
        return changed.getPeerUrlsList().stream().anyMatch(others::contains)
                ? Refusal.PEER_URL_EXISTS
                : null;
    }

    private boolean isLearner(long id) {
        Optional<ClusterMember> member = members.find(id);
        return member.isPresent() && member.get().getLearner();
    }

    private List<ClusterMember> voters() {
        return members.all().stream().filter(member -> !member.getLearner()).toList();
    }

    private boolean isStarted(ClusterMember member) {
        return !member.getNodeId().isEmpty() && started.test(member.getNodeId());
    }

    private long startedVoters() {
        return voters().stream().filter(this::isStarted).count();
    }

    /// Returns whether a voter may be added. A running single-node cluster may always add a second
    /// one.
    private boolean mayAddVoter() {
        long ready = startedVoters();
        int after = voters().size() + 1;
        return (ready == 1 && after == 2) || isMajority(ready, after);
    }

    private boolean mayRemove(long id) {
        List<ClusterMember> rest =
                voters().stream().filter(member -> member.getId() != id).toList();
        return isMajority(rest.stream().filter(this::isStarted).count(), rest.size());
    }

    private static boolean isMajority(long some, int all) {
        return some >= all / 2 + 1;
    }
}
