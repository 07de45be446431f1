package io.lattice.raft.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.peer.PeerReply;
import io.lattice.proto.peer.StoredReply;
import io.lattice.raft.peer.FakePeers;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/// When a node tells that all voters have an entry.
class AllVotersAckTest {
    private static final long LATER = Long.MAX_VALUE / 4;

    private final FakeLeadershipView standing = new FakeLeadershipView();
    private final FakePeers peers = new FakePeers();
    private final AtomicLong storedByAll = new AtomicLong(10);
    private final List<String> told = new ArrayList<>();
    private final AllVotersAck answers =
            new AllVotersAck(
                    standing, peers, () -> Durability.SYNC, storedByAll::get, 3, Runnable::run);

    private void await(long index) {
        answers.await(index, LATER, stored -> told.add(index + " by " + stored));
    }

    private static PeerReply stored(long index) {
        return PeerReply.newBuilder().setStored(StoredReply.newBuilder().setIndex(index)).build();
    }

    @Test
    void theLeaderTellsWhenTheLastVoterHasIt() {
        await(10);
        await(12);
        await(11);
        assertThat(told).containsExactly("10 by 10");

        storedByAll.set(11);
        answers.poll();
        assertThat(told).containsExactly("10 by 10", "11 by 11");

        storedByAll.set(20);
        answers.poll();
        assertThat(told).containsExactly("10 by 10", "11 by 11", "12 by 20");
        assertThat(answers.tick(0)).isFalse();
    }

    @Test
    void aFollowerAsksTheLeaderForTheFirstIndexOnceAtATime() {
        standing.follows("n2", 6);
        await(12);
        await(13);

        FakePeers.Asked first = peers.next("n2");
        assertThat(first.request().getStored().getIndex()).isEqualTo(12);
        assertThat(peers.isQuiet()).isTrue();
        first.callback().accept(stored(12));
        assertThat(told).containsExactly("12 by 12");

        FakePeers.Asked second = peers.next("n2");
        assertThat(second.request().getStored().getIndex()).isEqualTo(13);
        second.callback().accept(stored(15));
        assertThat(told).containsExactly("12 by 12", "13 by 15");
        assertThat(peers.isQuiet()).isTrue();
    }

    @Test
    void aQuestionThatWasLostOrNotUnderstoodIsAskedAgain() {
        standing.follows("n2", 6);
        await(12);

        peers.next("n2").lost();
        assertThat(peers.isQuiet()).isTrue();
        assertThat(answers.tick(0)).isTrue();
        // An older node.
        peers.next("n2").callback().accept(PeerReply.getDefaultInstance());
        assertThat(answers.tick(0)).isTrue();
        peers.next("n2").callback().accept(stored(12));

        assertThat(told).containsExactly("12 by 12");
    }

    @Test
    void anotherLeaderIsAskedAtOnce() {
        standing.follows("n2", 6);
        await(12);
        FakePeers.Asked former = peers.next("n2");

        standing.follows("n3", 7);
        answers.poll();
        FakePeers.Asked newer = peers.next("n3");
        former.callback().accept(null);
        answers.poll();

        assertThat(peers.isQuiet()).as("n3 is still asked").isTrue();
        newer.callback().accept(stored(12));
        assertThat(told).containsExactly("12 by 12");
    }

    @Test
    void whoWaitsTooLongIsToldSo() {
        answers.await(12, 100, stored -> told.add("late " + stored));
        await(13);

        assertThat(answers.tick(99)).isTrue();
        assertThat(told).isEmpty();
        assertThat(answers.tick(100)).isTrue();
        assertThat(told).containsExactly("late 0");

        answers.stop();
        assertThat(told).containsExactly("late 0", "13 by 0");
        assertThat(answers.tick(200)).isFalse();
    }

    @Test
    void whatIsHeldBackIsBounded() {
        await(12);
        await(13);
        assertThat(answers.isFull()).isFalse();
        await(14);
        assertThat(answers.isFull()).isTrue();
    }
}
