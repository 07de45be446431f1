package io.lattice.raft.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.command.ClusterMember;
import io.lattice.proto.peer.JoinRequest;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.ratis.MemberSet;
import io.lattice.statemachine.keyspace.AgreedMembers;
import java.util.List;
import java.util.UUID;
import org.apache.ratis.protocol.RaftPeer;
import org.junit.jupiter.api.Test;

class AgreedPlaceTest {
    private static final AgreedMembers AGREED =
            new AgreedMembers(
                    List.of(member(1, "n1", false), member(2, "", true), member(3, "n3", false)));

    private static ClusterMember member(int id, String nodeId, boolean learner) {
        return ClusterMember.newBuilder()
                .setId(id)
                .addPeerUrls("https://host" + id + ":2380")
                .setNodeId(nodeId)
                .setLearner(learner)
                .build();
    }

    private static JoinRequest request(String nodeId, String address) {
        return JoinRequest.newBuilder().setRaftId(nodeId + "~1234").setAddress(address).build();
    }

    private static AgreedPlace place(String nodeId, String address) {
        return place(AGREED, request(nodeId, address));
    }

    private static AgreedPlace place(AgreedMembers agreed, JoinRequest request) {
        return AgreedPlace.of(agreed, request, new GroupSettings("g1", new UUID(1, 2), List.of()));
    }

    @Test
    void aNewNodeIsTheMemberThatWasAddedWithItsAddress() {
        AgreedPlace place = place("anything", "host2:2380");

        assertThat(place.refusal()).isEmpty();
        assertThat(place.request().getListener()).isTrue();
        assertThat(place.group().listeners())
                .containsExactly(new PeerAddress("anything", "host2", 2380));
        assertThat(place.group().peers()).isEmpty();
    }

    @Test
    void aMachineIsTheSameByNameAndByNumber() {
        ClusterMember added =
                ClusterMember.newBuilder()
                        .setId(4)
                        .addPeerUrls("http://elsewhere.invalid:2380")
                        .addPeerUrls("http://127.0.0.1:2380")
                        .build();
        AgreedMembers agreed = AGREED.with(added);

        String address = AgreedPlace.addedAs(agreed, "localhost:2380");

        assertThat(place(agreed, request("n4", address)).group().peers())
                .containsExactly(new PeerAddress("n4", "127.0.0.1", 2380));
        assertThat(AgreedPlace.addedAs(agreed, "localhost:2381")).isEqualTo("localhost:2381");
    }

    @Test
    void aNodeThatLostItsDiskIsTheMemberThatItWas() {
        AgreedPlace place = place("n3", "host3:2380");

        assertThat(place.refusal()).isEmpty();
        assertThat(place.group().peers()).containsExactly(new PeerAddress("n3", "host3", 2380));
    }

    @Test
    void aFormerIdentityIsRemovedIfAnotherMachineHasItsName() {
        RaftPeer latest = RaftPeer.newBuilder().setId("n3~5678").setAddress("host3:2380").build();
        MemberSet members = new MemberSet(List.of(latest), List.of());

        assertThat(AgreedPlace.isRemoved(AGREED, members, "n3~1234", "old:2380")).isTrue();
        assertThat(AgreedPlace.isRemoved(AGREED, members, "n3~1234", "")).isTrue();
        assertThat(AgreedPlace.isRemoved(AGREED, members, "n3~1234", "host3:2380")).isFalse();
        assertThat(AgreedPlace.isRemoved(AGREED, members, "n1~1234", "")).isFalse();
    }

    @Test
    void whoWasNotAddedHasNoPlace() {
        assertThat(place("n4", "host4:2380").refusal())
                .contains("n4 at host4:2380", "[n1=host1:2380, (not started)=host2:2380, n3=");
    }

    @Test
    void aNewNodeNeedsANameOfItsOwn() {
        assertThat(place("n1", "host2:2380").refusal())
                .contains("n1 already belongs to the member at host1:2380");
    }
}
