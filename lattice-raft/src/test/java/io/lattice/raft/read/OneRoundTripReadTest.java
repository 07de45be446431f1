package io.lattice.raft.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.peer.ReadIndexRequest;
import io.lattice.raft.peer.FakePeers.Asked;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/// A follower's request confirms the leader, and between distant members a read does not wait for an earlier round.
class OneRoundTripReadTest extends ReadIndexFixture {
    private static final long MS = SECOND / 1_000;
    private static final List<String> FIVE = List.of("n1", "n2", "n3", "n4", "n5");

    private void respondTo(String raftId, long term, String... witnesses) {
        readIndex.respond(
                ReadIndexRequest.newBuilder()
                        .setRaftId(raftId)
                        .setTerm(term)
                        .addAllWitnesses(List.of(witnesses))
                        .build(),
                time.nanos() + SECOND,
                reply ->
                        events.add(
                                (reply.getConditional() ? "conditional " : "") + reply.getIndex()));
    }

    private void followAmongFive() {
        standing.configures(FIVE, List.of());
        standing.follows("n2", 5);
    }

    private void beDistant() {
        roundTrips.putAll(Map.of("n2", 30 * MS, "n3", 30 * MS));
        distances.refresh();
    }

    @Test
    void aVoterInTheLeadersTermGetsItsIndexAtOnce() {
        respondTo("n2", 5);

        assertThat(events).containsExactly("10");
        assertThat(peers.isQuiet()).isTrue();
    }

    @Test
    void anyOtherRequestNeedsARound() {
        respondTo("n2", 4);
        respondTo("n2", 6);
        respondTo("", 5);
        respondTo("learner", 5);
        respondTo("n1", 5, "n1");
        standing.configures(List.of("n1", "n4", "n5"), List.of("n1", "n2", "n3"));
        respondTo("n2", 5);

        assertThat(events).isEmpty();
        assertThat(peers.isQuiet()).isFalse();
    }

    @Test
    void aLeaderThatIsDeposedWhileItRespondsConfirmsNothing() {
        standing.afterRole(() -> standing.hearsOfTerm(6));

        respondTo("n2", 5);

        assertThat(events).doesNotContain("10");
    }

    @Test
    void witnessesMakeTheIndexConditional() {
        respondTo("learner", 5, "n3");
        standing.configures(FIVE, List.of());
        respondTo("n2", 5, "n4");
        respondTo("n2", 5, "n2");

        assertThat(events).containsExactly("conditional 10", "conditional 10");
    }

    @Test
    void aFollowerSendsItsTermAndItsName() {
        standing.follows("n2", 7);

        read("a");

        assertThat(peers.next("n2").request().getReadIndex())
                .isEqualTo(ReadIndexRequest.newBuilder().setTerm(7).setRaftId("n1").build());
        assertThat(peers.isQuiet()).isTrue();
    }

    @Test
    void aNodeThatMayHaveForgottenATermNamesAWitnessInsteadOfItself() {
        standing.follows("n2", 7);
        standing.forgets();

        read("a");

        assertThat(peers.next("n2").request().getReadIndex())
                .isEqualTo(ReadIndexRequest.newBuilder().setTerm(7).addWitnesses("n3").build());
    }

    @Test
    void aConditionalIndexWaitsForTheNearestWitness() {
        followAmongFive();
        roundTrips.putAll(Map.of("n3", 9 * MS, "n4", 2 * MS));
        distances.refresh();
        read("a");

        peers.next("n2").conditionalIndex(33);
        assertThat(events).isEmpty();

        peers.next("n4").term(5);
        assertThat(events).containsExactly("a");
    }

    @Test
    void aWitnessWithAnotherTermVoidsTheIndexAndIsNotAskedNextTime() {
        followAmongFive();
        read("a");
        Asked leader = peers.next("n2");

        peers.next("n3").term(6);
        leader.conditionalIndex(33);
        assertThat(events).isEmpty();

        Asked again = peers.next("n2");
        assertThat(again.request().getReadIndex().getWitnessesList()).isEmpty();
        again.readIndex(34);
        assertThat(events).containsExactly("a");

        read("b");
        assertThat(peers.next("n2").request().getReadIndex().getWitnessesList())
                .containsExactly("n4");
    }

    @Test
    void aLateWitnessIsNotWaitedFor() {
        followAmongFive();
        read("a");
        peers.next("n2").conditionalIndex(33);
        peers.next("n3");

        hedge();
        peers.next("n2").readIndex(34);

        assertThat(events).containsExactly("a");
    }

    @Test
    void aDistantWitnessGetsItsRoundTrip() {
        followAmongFive();
        roundTrips.putAll(Map.of("n2", MS, "n3", 70 * MS, "n4", 30 * MS));
        distances.refresh();
        read("a");
        peers.next("n2").conditionalIndex(33);

        hedge();
        peers.next("n4").term(5);

        assertThat(events).containsExactly("a");
        assertThat(peers.isQuiet()).isTrue();
    }

    @Test
    void theLeaderReturnsToItsNearestVoter() {
        roundTrips.putAll(Map.of("n2", 4 * MS, "n3", MS));
        distances.refresh();
        read("a");
        peers.next("n3").lost();
        peers.next("n2").term(5);
        read("b");
        peers.next("n2").term(5);

        time.pass(6 * SECOND);
        read("c");
        peers.next("n3").term(5);

        assertThat(events).containsExactly("a", "b", "c");
    }

    @Test
    void eachOfAFewReadsGetsItsOwnRoundAtOnce() {
        beDistant();
        read("a");
        Asked first = peers.next("n2");
        read("b");
        Asked second = peers.next("n2");

        first.term(5);
        assertThat(events).containsExactly("a");

        second.term(5);
        assertThat(events).containsExactly("a", "b");
    }

    @Test
    void manyReadsShareSpacedRoundsUpToALimit() {
        beDistant();
        read("first");
        time.pass(32 * MS);
        peers.next("n2").term(5);

        for (int i = 0; i < 100; i++) {
            read("at once");
        }
        assertThat(peers.count()).isEqualTo(RoundTiming.BUSY_READS - 1);

        for (int i = 0; i < 100; i++) {
            time.pass(4 * MS);
            read("spaced");
        }
        assertThat(peers.count()).isEqualTo(RoundTiming.ROUNDS_MAX);
    }
}
