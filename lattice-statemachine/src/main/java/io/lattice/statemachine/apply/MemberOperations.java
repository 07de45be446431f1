package io.lattice.statemachine.apply;

import io.lattice.proto.command.ChangeMembers;
import io.lattice.proto.command.ClusterMember;
import io.lattice.proto.command.PublishMember;
import io.lattice.statemachine.keyspace.AgreedMembers;
import io.lattice.statemachine.mvcc.EntryBatch;
import io.lattice.statemachine.mvcc.StoreMetadata;
import io.lattice.statemachine.txn.MemberChecks;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import java.util.List;

/// Keeps who the members are and what they tell about themselves. Apply thread only.
final class MemberOperations {
    private MemberOperations() {}

    /// Changes the members; the response holds those after the change.
    ///
    /// @param revision to answer with
    static Outcome change(EntryBatch batch, ChangeMembers change, long revision) {
        AgreedMembers before =
                batch.agreedMembers().isEmpty()
                        ? new AgreedMembers(change.getFoundingList())
                        : batch.agreedMembers();
        MemberChecks checks = new MemberChecks(before, batch.members()::containsKey);
        Refusal refusal = checks.checkStarted(change);
        if (refusal == null) {
            refusal = checks.checkChange(change);
        }
        if (refusal != null) {
            return new Outcome.Refused(refusal);
        }
        AgreedMembers after = after(before, change);
        if (change.hasRemove()) {
            // Another machine may get the node's name.
            before.find(change.getRemove())
                    .ifPresent(removed -> batch.unpublish(removed.getNodeId()));
        }
        batch.agree(after);
        return new Outcome.Applied(after.encode(), revision);
    }

    private static AgreedMembers after(AgreedMembers before, ChangeMembers change) {
        return switch (change.getChangeCase()) {
            case ADD -> before.with(change.getAdd());
            case REMOVE -> before.without(change.getRemove());
            case PROMOTE ->
                    before.with(changed(before, change.getPromote()).setLearner(false).build());
            case UPDATE ->
                    before.with(
                            moved(
                                    changed(before, change.getUpdate().getId()),
                                    change.getUpdate().getPeerUrlsList()));
            case CHANGE_NOT_SET -> before;
        };
    }

    /// A node that was at one of the others of its URLs stays there if it may.
    private static ClusterMember moved(ClusterMember.Builder member, List<String> peerUrls) {
        member.clearPeerUrls().addAllPeerUrls(peerUrls);
        boolean stays = AgreedMembers.addressesOf(member.build()).contains(member.getRaftAddress());
        return stays ? member.build() : member.clearRaftAddress().build();
    }

    private static ClusterMember.Builder changed(AgreedMembers members, long id) {
        return members.find(id).orElseThrow().toBuilder();
    }

    /// Keeps what a member says about itself. One that was added by its peer URL has a node from now on.
    static void publish(EntryBatch batch, PublishMember member) {
        batch.publish(member);
        AgreedMembers agreed = batch.agreedMembers();
        agreed.placeOf(member.getNodeId(), member.getRaftId(), member.getRaftAddress())
                .filter(place -> place.getNodeId().isEmpty())
                .ifPresent(place -> batch.agree(agreed.with(taken(place, member))));
    }

    /// From now on what is written may be of a feature level. It never goes down.
    static void raiseLevel(EntryBatch batch, int level) {
        StoreMetadata.requireKnown(level);
        if (level > batch.featureLevel()) {
            batch.raiseLevel(level);
        }
    }

    private static ClusterMember taken(ClusterMember place, PublishMember by) {
        ClusterMember.Builder taken = place.toBuilder().setNodeId(by.getNodeId()).clearFormer();
        return by.getRaftAddress().equalsIgnoreCase(AgreedMembers.addressOf(place))
                ? taken.build()
                : taken.setRaftAddress(by.getRaftAddress()).build();
    }
}
