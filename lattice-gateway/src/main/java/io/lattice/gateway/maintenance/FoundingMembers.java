package io.lattice.gateway.maintenance;

import io.lattice.proto.command.ChangeMembersOrBuilder;
import io.lattice.proto.command.ClusterMember;
import io.lattice.statemachine.keyspace.AgreedMembers;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Derives the first agreed member list from the Raft configuration.
///
/// Before that list exists, the configuration files name only voters. A listener in Raft is therefore a
/// node that is still fetching the data, and must not be recorded as a learner.
final class FoundingMembers {
    private FoundingMembers() {}

    /// Returns the members to which the first change applies. A member that it removes or promotes stays as
    /// the client has seen it.
    ///
    /// @param present the members of the Raft configuration, which lists a node twice while it replaces a lost disk
    static AgreedMembers of(AgreedMembers present, ChangeMembersOrBuilder change) {
        Map<String, ClusterMember> byNode = new HashMap<>();
        List<ClusterMember> founding = new ArrayList<>();
        for (ClusterMember member : present.all()) {
            if (member.getId() == change.getRemove()) {
                founding.add(member);
            } else if (member.getLearner()) {
                byNode.put(
                        member.getNodeId(),
                        member.toBuilder()
                                .setLearner(member.getId() == change.getPromote())
                                .build());
            } else {
                byNode.putIfAbsent(member.getNodeId(), member);
            }
        }
        founding.addAll(byNode.values());
        return new AgreedMembers(founding);
    }
}
