package io.lattice.raft.read;

import io.lattice.raft.peer.FakePeers;
import io.lattice.raft.write.Distances;
import io.lattice.raft.write.FakeLeadershipView;
import io.lattice.raft.write.FrozenTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;

/// A [ReadIndex] between peers that answer when a test says so.
abstract class ReadIndexFixture {
    static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    final FakeLeadershipView standing = new FakeLeadershipView();
    final FakePeers peers = new FakePeers();
    final ApplyWait applyWait = new ApplyWait();
    final FrozenTime time = new FrozenTime();
    final List<String> events = new ArrayList<>();
    final Map<String, Long> roundTrips = new HashMap<>();
    final Distances distances = new Distances(standing, peer -> roundTrips.getOrDefault(peer, 0L));
    final ReadIndex readIndex =
            new ReadIndex(standing, peers, distances, applyWait, time, events::add);

    @BeforeEach
    void everythingIsApplied() {
        applyWait.advance(1_000);
    }

    void read(String name) {
        read(name, time.nanos() + 1_000 * SECOND);
    }

    void read(String name, long deadlineNanos) {
        readIndex.await(
                deadlineNanos, () -> events.add(name), failure -> events.add(name + " " + failure));
    }

    void confirmLeadership(String name) {
        readIndex.confirmLeadership(
                time.nanos() + 10 * SECOND,
                index -> events.add(name + " " + (index.isPresent() ? index.getAsLong() : "none")));
    }

    /// Lets a round's patience run out.
    void tickLater() {
        readIndex.tick(time.nanos() + SECOND);
    }

    /// Lets the voters that a round didn't need at first be asked.
    void hedge() {
        readIndex.tick(time.nanos() + TimeUnit.MILLISECONDS.toNanos(20));
    }
}
