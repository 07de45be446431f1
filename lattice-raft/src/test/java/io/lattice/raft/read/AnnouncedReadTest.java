package io.lattice.raft.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.peer.ReadIndexRequest;
import io.lattice.raft.peer.FakePeers.Asked;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Reads while the leader has announced an entry that it has not committed.
class AnnouncedReadTest extends ReadIndexFixture {
    private static final long COMMITTED = 1_000;
    private static final long ANNOUNCED = 1_001;

    @BeforeEach
    void announce() {
        standing.commits(COMMITTED);
        standing.announces(Map.of("n2", ANNOUNCED, "n3", ANNOUNCED));
    }

    private void stall() {
        readIndex.tick(time.nanos());
        assertThat(peers.isQuiet()).as("a read that has just begun to wait").isTrue();
        time.pass(ApplyStall.PATIENCE_NANOS);
        readIndex.tick(time.nanos());
    }

    private void respond(boolean exact) {
        readIndex.respond(
                ReadIndexRequest.newBuilder().setRaftId("n2").setTerm(5).setExact(exact).build(),
                time.nanos() + SECOND,
                reply -> events.add("index " + reply.getIndex()));
    }

    @Test
    void theLeaderWaitsForAnEntryThatTheOtherFollowerMayHaveApplied() {
        read("a");
        peers.next("n2").term(5, COMMITTED);
        assertThat(events).isEmpty();

        applyWait.advance(ANNOUNCED);

        assertThat(events).containsExactly("a");
    }

    @Test
    void aFollowersIndexCoversTheEntryToo() {
        respond(false);

        assertThat(events).containsExactly("index " + ANNOUNCED);
    }

    @Test
    void readsGoOnWhileTheDisksOfBothFollowersHang() {
        read("a");
        peers.next("n2").term(5, COMMITTED);

        stall();
        peers.next("n2").term(5, COMMITTED);
        assertThat(events).isEmpty();
        peers.next("n3").term(5, COMMITTED);
        assertThat(events).containsExactly("a");

        read("b");
        peers.next("n2").term(5, COMMITTED);
        peers.next("n3").term(5, COMMITTED);
        assertThat(events).containsExactly("a", "b");
    }

    @Test
    void anExactIndexCoversWhatOneFollowerHasStored() {
        respond(true);

        peers.next("n2").term(5, COMMITTED);
        peers.next("n3").term(5, ANNOUNCED);

        assertThat(events).containsExactly("index " + ANNOUNCED);
    }

    @Test
    void anExactIndexDoesNotWaitForASilentFollowerOnceTheEntryIsCommitted() {
        respond(true);
        peers.next("n2").term(5, COMMITTED);
        hedge();
        assertThat(events).isEmpty();

        standing.commits(ANNOUNCED);
        hedge();

        assertThat(events).containsExactly("index " + ANNOUNCED);
    }

    @Test
    void anEntryThatAnIdleNewLeaderHasOverwrittenDoesNotHoldUpTheRead() {
        standing.follows("n2", 5);
        read("a");
        peers.next("n2").readIndex(ANNOUNCED + 5);
        standing.follows("n3", 6);

        stall();
        Asked again = peers.next("n3");
        assertThat(again.request().getReadIndex().getExact()).isTrue();
        again.readIndex(ANNOUNCED);
        assertThat(events).isEmpty();

        applyWait.advance(ANNOUNCED);
        assertThat(events).containsExactly("a");
    }

    @Test
    void aLowerIndexServesOnlyTheReadsThatPrecededTheQuestion() {
        applyWait.await(ANNOUNCED, 0, () -> events.add("before"), _ -> {});
        long mark = applyWait.mark();
        applyWait.await(ANNOUNCED, 0, () -> events.add("after"), _ -> {});

        applyWait.lower(mark, COMMITTED);

        assertThat(events).containsExactly("before");
    }
}
