package io.lattice.raft.read;

import io.lattice.proto.peer.PeerRequest;
import io.lattice.proto.peer.ReadIndexRequest;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.write.LeadershipView;
import io.lattice.raft.write.Pauses;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;

/// Moves the start index of a watch created on a follower back to the moment when the client
/// requested the watch.
///
/// A watch without a start revision begins after a read index, as a linearizable read does. The
/// follower's read index is the leader's commit index at the time when the read index request
/// reached the leader. If that request was delayed, the index includes writes that the client sent
/// after its watch, and the watch would miss them. The follower therefore sends a second request
/// that says how long ago the watch arrived, and the leader responds from its [CommitHistory]. The
/// latency of the second request only makes the resulting index larger.
///
/// The correction is best effort. The watch keeps its read index if it arrived more than 100 ms
/// ago, if too many corrections are in flight, or if the leader is unknown or does not confirm. No
/// correction is needed if the follower already knew that index to be committed when the watch
/// arrived.
///
/// Thread-safe.
final class StartCorrection {
    /// The maximum number of corrections in flight. Further watches keep their read index, so that
    /// a burst of watches causes no additional requests.
    private static final int IN_FLIGHT_MAX = 4;

    /// The maximum age of a watch that is corrected. The leader's history reaches back only a few
    /// entries, and two clocks agree only over a short time.
    private static final long AGE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(100);

    private final LeadershipView raft;
    private final PeerSender peers;
    private final Pauses clock;
    private final Semaphore inFlight = new Semaphore(IN_FLIGHT_MAX);

    StartCorrection(LeadershipView raft, PeerSender peers, Pauses clock) {
        this.raft = raft;
        this.peers = peers;
        this.clock = clock;
    }

    /// Returns the callback for the read index of a watch that has just arrived.
    ///
    /// @param arrivalNanos a time by which the client's request had arrived
    /// @param start is given the corrected index, or the read index if that cannot be improved
    LongConsumer onArrival(long arrivalNanos, LongConsumer start) {
        long known = raft.committedIndex();
        return index -> {
            String leader = raft.leader();
            long ageNanos = clock.nanos() - arrivalNanos;
            if (index <= known
                    || ageNanos > AGE_NANOS_MAX
                    || leader == null
                    || leader.equals(raft.raftId())
                    || !inFlight.tryAcquire()) {
                start.accept(index);
                return;
            }
            peers.send(
                    leader,
                    PeerRequest.newBuilder()
                            .setReadIndex(ReadIndexRequest.newBuilder().setAgeNanos(ageNanos)),
                    reply -> {
                        inFlight.release();
                        start.accept(
                                reply != null && reply.getReadIndex().getConfirmed()
                                        ? Math.clamp(reply.getReadIndex().getIndex(), known, index)
                                        : index);
                    });
        };
    }
}
