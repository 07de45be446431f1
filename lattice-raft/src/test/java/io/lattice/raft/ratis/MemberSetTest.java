package io.lattice.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.apache.ratis.protocol.RaftPeer;
import org.junit.jupiter.api.Test;

class MemberSetTest {
    private static final RaftPeer FIRST = peer("n1~00000001", "one:2380");
    private static final RaftPeer FORMER = peer("n2~00000002", "two:2380");
    private static final RaftPeer SUCCESSOR = peer("n2~00000003", "two:2380");
    private static final MemberSet BEFORE = new MemberSet(List.of(FIRST, FORMER), List.of());

    private static RaftPeer peer(String id, String address) {
        return RaftPeer.newBuilder().setId(id).setAddress(address).build();
    }

    @Test
    void aVoterIsReplacedInTwoSteps() {
        MemberSet between = BEFORE.stepTowards(SUCCESSOR, false);

        assertThat(between.voters()).containsExactly(FIRST);
        assertThat(between.stepTowards(SUCCESSOR, false).voters())
                .containsExactly(FIRST, SUCCESSOR);
    }

    @Test
    void onlyTheLatestIdentityOfANodeGetsItsAddress() {
        MemberSet both = BEFORE.stepTowards(SUCCESSOR, true);

        MemberSet moved = both.at(Map.of("n2", "four:2380")).orElseThrow();

        assertThat(moved.voters())
                .extracting(RaftPeer::getAddress)
                .containsExactly("one:2380", "two:2380");
        assertThat(moved.listeners()).extracting(RaftPeer::getAddress).containsExactly("four:2380");
        assertThat(moved.at(Map.of("n2", "four:2380"))).isEmpty();
    }

    @Test
    void aListenerJoinsBesideItsFormerVoter() {
        assertThat(BEFORE.stepTowards(SUCCESSOR, true))
                .isEqualTo(new MemberSet(BEFORE.voters(), List.of(SUCCESSOR)));
    }
}
