package io.lattice.raft.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.raft.peer.FakePeers;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class ReadIndexTest extends ReadIndexFixture {
    @Test
    void aReadIsServedWhenAMajorityIsStillInTheLeadersTerm() {
        read("a");
        assertThat(events).isEmpty();

        peers.of("n2").term(5);

        assertThat(events).containsExactly("a");
        assertThat(peers.isQuiet()).as("no more voters are asked than it needs").isTrue();
    }

    @Test
    void theOtherVotersAreAskedIfTheFirstIsSlow() {
        read("a");
        FakePeers.Asked slow = peers.next("n2");
        hedge();

        peers.next("n3").term(5);

        assertThat(events).containsExactly("a");
        slow.term(5);
        assertThat(events).containsExactly("a");
    }

    @Test
    void theVoterThatAnsweredLastIsAskedFirst() {
        read("a");
        hedge();
        peers.of("n3").term(5);
        peers.forget();

        read("b");

        peers.next("n3").term(5);
        assertThat(events).containsExactly("a", "b");
        assertThat(peers.isQuiet()).isTrue();
    }

    @Test
    void aRoundWaitsForAsManyReadsAsTheLastOneHad() {
        read("alone");
        FakePeers.Asked first = peers.next("n2");
        read("a");
        read("b");
        first.term(5);
        peers.next("n2").term(5);
        assertThat(events).containsExactly("alone", "a", "b");

        read("a again");
        assertThat(peers.isQuiet()).as("the other one may be back any moment").isTrue();
        read("b again");

        peers.next("n2").term(5);
        assertThat(events).endsWith("a again", "b again");
    }

    @Test
    void aReadWhoseCompanyStaysAwayIsServedWhenThePauseIsOver() {
        read("alone");
        FakePeers.Asked first = peers.next("n2");
        read("a");
        read("b");
        first.term(5);
        peers.next("n2").term(5);
        read("a again");

        assertThat(peers.isQuiet()).isTrue();
        assertThat(time.pauses()).isOne();
        time.endPause();

        peers.next("n2").term(5);
        assertThat(events).endsWith("a again");
    }

    @Test
    void readsThatArriveDuringARoundShareTheNextOne() {
        read("a");
        FakePeers.Asked first = peers.next();
        peers.forget();
        read("b");
        read("c");
        assertThat(peers.isQuiet()).as("one round is under way at a time").isTrue();

        first.term(5);
        assertThat(events).containsExactly("a");
        assertThat(peers.count()).as("a voter is asked once for both").isEqualTo(1);

        peers.of("n2").term(5);
        assertThat(events).containsExactly("a", "b", "c");
        assertThat(peers.isQuiet()).isTrue();
    }

    @Test
    void aReplyOfAnOldRoundNeverConfirmsANewerOne() {
        read("a");
        hedge();
        FakePeers.Asked early = peers.of("n2");
        FakePeers.Asked late = peers.of("n3");
        read("b");
        early.term(5);

        late.term(5);

        assertThat(events).containsExactly("a");
        peers.of("n2").term(5);
        assertThat(events).containsExactly("a", "b");
    }

    @Test
    void aLateReplyServesTheReadsOfItsRoundAndNoLaterOnes() {
        read("a");
        FakePeers.Asked late = peers.of("n2");
        read("b");
        tickLater();
        peers.forget();
        read("c");

        late.term(5);

        assertThat(events).containsExactly("a");
    }

    @Test
    void readsDoNotWaitForASlowRoundButGetOneOfTheirOwn() {
        read("a");
        FakePeers.Asked slow = peers.of("n2");
        read("b");
        tickLater();
        peers.forget();
        assertThat(events).isEmpty();

        read("c");
        tickLater();
        peers.of("n2").term(5);
        assertThat(events).containsExactly("c");

        slow.term(5);
        assertThat(events).containsExactly("c", "a");
    }

    @Test
    void aLateReplyServesNothingOnceTheLeaderIsSuperseded() {
        read("a");
        FakePeers.Asked late = peers.of("n2");
        standing.hearsOfTerm(6);
        tickLater();

        late.term(5);

        assertThat(events).isEmpty();
    }

    @Test
    void aVoterThatDidNotConfirmIsAskedAgain() {
        read("a");
        peers.of("n2").lost();
        peers.of("n3").term(0);
        assertThat(peers.isQuiet()).as("not at once").isTrue();

        tickLater();
        peers.of("n2").term(5);

        assertThat(events).containsExactly("a");
    }

    @Test
    void neitherALowerNorAHigherTermCounts() {
        read("a");

        peers.of("n2").term(0);
        peers.of("n3").term(6);

        assertThat(events).isEmpty();
    }

    @Test
    void aBrokenStreamConfirmsNothing() {
        read("a");

        peers.of("n2").lost();
        assertThat(events).isEmpty();

        peers.of("n3").term(5);
        assertThat(events).containsExactly("a");
    }

    @Test
    void theSameVoterCountsOnce() {
        standing.configures(List.of("n1", "n2", "n3", "n4", "n5"), List.of());
        read("a");
        hedge();
        FakePeers.Asked twice = peers.of("n2");

        twice.term(5);
        twice.term(5);
        assertThat(events).isEmpty();

        peers.of("n5").term(5);
        assertThat(events).containsExactly("a");
    }

    @Test
    void aJointConfigurationNeedsAMajorityOfBothHalves() {
        standing.configures(List.of("n1", "n2", "n3"), List.of("n1", "n4", "n5"));
        read("a");
        hedge();
        assertThat(peers.count()).isEqualTo(4);

        peers.of("n2").term(5);
        peers.of("n3").term(5);
        assertThat(events).as("only the new half").isEmpty();

        peers.of("n5").term(5);
        assertThat(events).containsExactly("a");
    }

    @Test
    void aLeaderThatIsNoVoterDoesNotCountItself() {
        standing.configures(List.of("n2", "n3", "n4"), List.of());
        read("a");

        peers.of("n2").term(5);
        assertThat(events).isEmpty();

        peers.of("n3").term(5);
        assertThat(events).containsExactly("a");
    }

    @Test
    void aLoneVoterAsksNobody() {
        standing.configures(List.of("n1"), List.of());

        read("a");
        read("b");

        assertThat(events).containsExactly("a", "b");
        assertThat(peers.isQuiet()).isTrue();
    }

    @Test
    void aLeaderSupersededBeforeTheRoundEndsServesNothing() {
        read("a");
        hedge();
        standing.hearsOfTerm(6);

        peers.of("n2").term(5);
        peers.of("n3").term(5);

        assertThat(events).isEmpty();
    }

    @Test
    void aTermThatChangesWhileTheRoleIsAskedForIsNotUsed() {
        standing.afterRole(() -> standing.follows("n2", 6));

        read("a");

        FakePeers.Asked asked = peers.next("n2");
        assertThat(asked.request().hasReadIndex()).as("asked as a follower").isTrue();
        assertThat(peers.isQuiet()).isTrue();
    }

    @Test
    void aReadWaitsUntilWhatWasCommittedWhenItsRoundBeganIsApplied() {
        ApplyWait behind = new ApplyWait();
        behind.advance(9);
        ReadIndex slow = new ReadIndex(standing, peers, distances, behind, time, events::add);
        slow.await(Long.MAX_VALUE / 2, () -> events.add("a"), failure -> events.add("failed"));
        standing.commits(12);

        peers.of("n2").term(5);
        assertThat(events).isEmpty();

        behind.advance(10);
        assertThat(events).containsExactly("a");
    }

    @Test
    void aReadThatIsNotAppliedInTimeFails() {
        ApplyWait behind = new ApplyWait();
        ReadIndex slow = new ReadIndex(standing, peers, distances, behind, time, events::add);
        long deadline = time.nanos() + SECOND;
        slow.await(deadline, () -> events.add("a"), failure -> events.add("a " + failure));
        peers.of("n2").term(5);

        behind.expire(deadline);

        assertThat(events).containsExactly("a TIMED_OUT");
    }

    @Test
    void readsFailAtTheirDeadlineAndNotBefore() {
        standing.follows(null, 5);
        long now = time.nanos();
        read("soon", now + SECOND);
        read("later", now + 20 * SECOND);

        readIndex.tick(now + SECOND / 2);
        assertThat(events).isEmpty();

        readIndex.tick(now + 2 * SECOND);
        readIndex.tick(now + 3 * SECOND);
        assertThat(events).containsExactly("soon TIMED_OUT");

        readIndex.tick(now + 21 * SECOND);
        assertThat(events).containsExactly("soon TIMED_OUT", "later TIMED_OUT");
    }

    @Test
    void aLeaderThatNobodyAnswersFailsItsReadsInTime() {
        long now = time.nanos();
        read("a", now + SECOND);
        read("b", now + SECOND);

        readIndex.tick(now + 2 * SECOND);
        readIndex.tick(now + 4 * SECOND);

        assertThat(events).containsExactly("a TIMED_OUT", "b TIMED_OUT");
    }

    @Test
    void stoppingFailsWhatWaitsAndWhatComes() {
        read("a");
        FakePeers.Asked asked = peers.of("n2");
        read("b");

        readIndex.stop();
        asked.term(5);
        read("c");

        assertThat(events).containsExactly("a STOPPED", "b STOPPED", "c STOPPED");
    }

    @Test
    void tooManyWaitingReadsAreRefused() {
        read("first");
        List<OptionalLong> confirmed = new ArrayList<>();
        for (int i = 0; i < 100_000; i++) {
            readIndex.confirmLeadership(time.nanos() + SECOND, confirmed::add);
        }

        read("beyond");

        assertThat(events).containsExactly("beyond TOO_MANY_REQUESTS");
        assertThat(confirmed).isEmpty();
    }
}
