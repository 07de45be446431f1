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

/// Applies the commands that concern cluster members: changes to the member list, the attributes
/// that a member publishes about itself, and raising the cluster's feature level (the set of
/// commands and formats that all members support). Only the apply thread uses this class.
final class MemberOperations {
    private MemberOperations() {}

    /// Applies a membership change. The response contains the member list after the change.
    ///
    /// @param revision the revision to report in the outcome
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
            // Another machine may later reuse the node's name.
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

    /// Returns the member with its peer URLs replaced. The member keeps its recorded Raft address
    /// if that address is still among the URLs.
    private static ClusterMember moved(ClusterMember.Builder member, List<String> peerUrls) {
        member.clearPeerUrls().addAllPeerUrls(peerUrls);
        boolean stays = AgreedMembers.addressesOf(member.build()).contains(member.getRaftAddress());
        return stays ? member.build() : member.clearRaftAddress().build();
    }

    private static ClusterMember.Builder changed(AgreedMembers members, long id) {
        return members.find(id).orElseThrow().toBuilder();
    }

    /// Stores the attributes that a node publishes. If a member was added with the node's peer URL
    /// and has no node yet, this binds the member to the node.
    static void publish(EntryBatch batch, PublishMember member) {
        batch.publish(member);
        AgreedMembers agreed = batch.agreedMembers();
        agreed.placeOf(member.getNodeId(), member.getRaftId(), member.getRaftAddress())
                .filter(place -> place.getNodeId().isEmpty())
                .ifPresent(place -> batch.agree(agreed.with(taken(place, member))));
    }

    /// Raises the feature level that later writes may use. The level never decreases.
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
