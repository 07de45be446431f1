package io.lattice.gateway.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.command.ChangeMembers;
import io.lattice.proto.command.ClusterMember;
import io.lattice.statemachine.keyspace.AgreedMembers;
import java.util.List;
import org.junit.jupiter.api.Test;

/// The first change of the members arrives while n2 replaces a lost disk, and n3 joins.
class FoundingMembersTest {
    private static final AgreedMembers PRESENT =
            new AgreedMembers(
                    List.of(voter(1, "n1"), voter(2, "n2"), learner(3, "n2"), learner(4, "n3")));

    private static ClusterMember voter(long id, String node) {
        return ClusterMember.newBuilder().setId(id).setNodeId(node).build();
    }

    private static ClusterMember learner(long id, String node) {
        return voter(id, node).toBuilder().setLearner(true).build();
    }

    @Test
    void eachJoiningNodeIsRecordedOnceAndAsAVoter() {
        assertThat(
                        FoundingMembers.of(PRESENT, ChangeMembers.newBuilder().setAdd(voter(5, "")))
                                .all())
                .containsExactly(voter(1, "n1"), voter(3, "n2"), voter(4, "n3"));
    }

    @Test
    void theFormerIdentityCanBeRemoved() {
        assertThat(FoundingMembers.of(PRESENT, ChangeMembers.newBuilder().setRemove(2)).all())
                .containsExactly(voter(1, "n1"), voter(2, "n2"), voter(3, "n2"), voter(4, "n3"));
    }

    @Test
    void aJoiningNodeCanBePromoted() {
        assertThat(FoundingMembers.of(PRESENT, ChangeMembers.newBuilder().setPromote(4)).all())
                .containsExactly(voter(1, "n1"), voter(3, "n2"), learner(4, "n3"));
    }
}
