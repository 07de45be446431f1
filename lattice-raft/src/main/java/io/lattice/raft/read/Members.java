package io.lattice.raft.read;

import io.lattice.proto.peer.PeerReply;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.proto.peer.ReadIndexRequest;
import io.lattice.proto.peer.TermRequest;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.write.Distances;
import io.lattice.raft.write.LeadershipView;
import io.lattice.raft.write.Pauses;
import io.lattice.raft.write.Voters;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Chooses the members that an [Inquiry] asks, and sends its requests. Thread-safe.
final class Members {
    /// How long a voter that has refused or was late is asked last.
    private static final long AVOIDED_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final LeadershipView raft;
    private final PeerSender peers;
    private final Distances distances;
    private final Pauses clock;
    private final Map<String, Long> avoidedUntil = new ConcurrentHashMap<>();

    Members(LeadershipView raft, PeerSender peers, Distances distances, Pauses clock) {
        this.raft = raft;
        this.peers = peers;
        this.distances = distances;
        this.clock = clock;
    }

    LeadershipView raft() {
        return raft;
    }

    long nanos() {
        return clock.nanos();
    }

    /// Returns the other voters, beginning with those that should respond soonest.
    List<String> others(Voters voters) {
        SequencedSet<String> ordered = new LinkedHashSet<>(distances.nearestFirst());
        ordered.addAll(voters.current());
        ordered.addAll(voters.previous());
        avoidedUntil.values().removeIf(until -> clock.nanos() - until >= 0);
        avoidedUntil.keySet().forEach(ordered::addLast);
        ordered.removeIf(voter -> voter.equals(raft.raftId()) || !voters.contains(voter));
        return List.copyOf(ordered);
    }

    /// Returns just enough other voters to form a majority with the given members.
    List<String> completing(Voters voters, Set<String> given) {
        if (voters.isMajority(given)) {
            return List.of();
        }
        Set<String> majority = new HashSet<>(given);
        List<String> added = new ArrayList<>();
        for (String voter : others(voters)) {
            if (!voters.isMajority(majority) && majority.add(voter)) {
                added.add(voter);
            }
        }
        return added;
    }

    /// Returns the time after which the response of any of these voters is late.
    long patienceNanos(List<String> asked) {
        return distances.nanosToFurthest(asked) + ReadIndex.HEDGE_NANOS;
    }

    /// Records that a voter has refused or was late.
    void avoid(String voter) {
        avoidedUntil.put(voter, clock.nanos() + AVOIDED_NANOS);
    }

    void askForTerm(String voter, Consumer<@Nullable PeerReply> callback) {
        peers.send(
                voter,
                PeerRequest.newBuilder().setTerm(TermRequest.newBuilder().setRaftId(voter)),
                callback);
    }

    void askForIndex(
            String leader,
            ReadIndexRequest.Builder request,
            Consumer<@Nullable PeerReply> callback) {
        peers.send(leader, PeerRequest.newBuilder().setReadIndex(request), callback);
    }
}
