package io.lattice.raft.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.raft.peer.FakePeers;
import org.junit.jupiter.api.Test;

/// Where another node leads.
class FollowerReadIndexTest extends ReadIndexFixture {
    @Test
    void aFollowersLateAnswerServesTheReadsThatAskedForIt() {
        standing.follows("n2", 5);
        read("a");
        FakePeers.Asked late = peers.next("n2");
        read("b");
        tickLater();
        FakePeers.Asked next = peers.next("n2");

        late.readIndex(33);
        assertThat(events).containsExactly("a");

        next.readIndex(34);
        assertThat(events).containsExactly("a", "b");
    }

    @Test
    void aLeaderThatLacksACommittedEntryConfirmsNoRead() {
        standing.follows("n2", 5);
        read("a");

        peers.next("n2").readIndex(9);

        assertThat(events)
                .containsExactly(
                        "the leader has committed up to entry 9, and this node up to entry 10");
    }

    @Test
    void aFollowerDoesNotWaitForAFormerLeader() {
        standing.follows("n2", 5);
        read("a");
        peers.next("n2");
        standing.follows("n3", 6);

        tickLater();
        peers.next("n3").readIndex(35);

        assertThat(events).containsExactly("a");
    }

    @Test
    void aSupersededLeadersReadsGoOnAsAFollowers() {
        read("a");
        peers.of("n2").term(6);
        peers.of("n3").term(6);
        standing.follows("n3", 6);

        tickLater();
        peers.next("n3").readIndex(40);

        assertThat(events).containsExactly("a");
    }

    @Test
    void aFollowerAsksTheLeaderAndWaitsUntilItHasAppliedThatMuch() {
        ApplyWait behind = new ApplyWait();
        ReadIndex follower = new ReadIndex(standing, peers, distances, behind, time, events::add);
        standing.follows("n2", 5);
        follower.await(Long.MAX_VALUE / 2, () -> events.add("a"), failure -> events.add("failed"));

        peers.next("n2").readIndex(33);
        behind.advance(32);
        assertThat(events).isEmpty();

        behind.advance(33);
        assertThat(events).containsExactly("a");
    }

    @Test
    void aFollowersReadsThatArriveLaterNeedAnIndexOfTheirOwn() {
        standing.follows("n2", 5);
        read("a");
        FakePeers.Asked first = peers.next("n2");
        read("b");

        first.readIndex(33);

        assertThat(events).containsExactly("a");
        peers.next("n2").readIndex(34);
        assertThat(events).containsExactly("a", "b");
    }

    @Test
    void aFollowerWhoseLeaderCanNotConfirmAsksAgain() {
        standing.follows("n2", 5);
        read("a");
        peers.next("n2").notLeader();
        assertThat(events).isEmpty();
        standing.follows("n3", 6);

        tickLater();
        peers.next("n3").readIndex(35);

        assertThat(events).containsExactly("a");
    }

    @Test
    void aReadWithoutALeaderWaitsForOne() {
        standing.follows(null, 5);
        read("a");
        assertThat(peers.isQuiet()).isTrue();
        standing.follows("n3", 6);

        tickLater();
        peers.next("n3").readIndex(35);

        assertThat(events).containsExactly("a");
    }

    @Test
    void theLeaderConfirmsItselfToAFollower() {
        confirmLeadership("for n2");

        peers.of("n2").term(5);

        assertThat(events).containsExactly("for n2 10");
    }

    @Test
    void aFollowerDoesNotConfirmForAnother() {
        standing.follows("n2", 5);

        confirmLeadership("for n3");

        assertThat(events).containsExactly("for n3 none");
    }

    @Test
    void aSupersededLeaderDoesNotConfirm() {
        confirmLeadership("for n2");
        read("own");
        peers.of("n2").term(6);
        peers.of("n3").term(6);
        standing.follows("n3", 6);

        tickLater();

        assertThat(events).containsExactly("for n2 none");
    }
}
