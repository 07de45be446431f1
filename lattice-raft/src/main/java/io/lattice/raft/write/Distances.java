package io.lattice.raft.write;

import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.ToLongFunction;

/// Knows how far the other members of a group are from this one. The distances decide only when and where requests are
/// sent, and never what is safe. Thread-safe.
public final class Distances {
    private final LeadershipView raft;
    private final ToLongFunction<String> roundTrips;
    private volatile long travelNanos;
    private volatile List<Voter> reached = List.of();
    private volatile List<String> nearestFirst = List.of();

    /// @param roundTrips returns the round-trip time to a member in nanoseconds, or 0 if it is unknown or unreachable
    public Distances(LeadershipView raft, ToLongFunction<String> roundTrips) {
        this.raft = raft;
        this.roundTrips = roundTrips;
    }

    private record Voter(String raftId, long nanos) {}

    /// Reads the round-trip times again. Called a few times a second while the group is open.
    public void refresh() {
        Voters voters = raft.voters();
        reached =
                voters.all().stream()
                        .filter(voter -> !voter.equals(raft.raftId()))
                        .map(voter -> new Voter(voter, roundTrips.applyAsLong(voter)))
                        .filter(voter -> voter.nanos > 0)
                        .sorted(Comparator.comparingLong(Voter::nanos))
                        .toList();
        nearestFirst = reached.stream().map(Voter::raftId).toList();
        String leader = raft.leader();
        travelNanos =
                leader == null || leader.equals(raft.raftId())
                        ? nanosToMajority(voters)
                        : roundTrips.applyAsLong(leader);
    }

    private long nanosToMajority(Voters voters) {
        Set<String> majority = new HashSet<>(Set.of(raft.raftId()));
        long nanos = 0;
        for (int i = 0; i < reached.size() && !voters.isMajority(majority); i++) {
            majority.add(reached.get(i).raftId);
            nanos = reached.get(i).nanos;
        }
        return nanos;
    }

    /// Returns the least time that a read or a write of this node spends in the network, or 0 if that is unknown. That is the
    /// round trip to the leader, or on the leader, to the voter that completes a majority.
    public long travelNanos() {
        return travelNanos;
    }

    /// Returns the longest round-trip time to any of some members, or 0 if none is known.
    public long nanosToFurthest(List<String> members) {
        long nanos = 0;
        for (Voter voter : reached) {
            nanos = members.contains(voter.raftId) ? voter.nanos : nanos;
        }
        return nanos;
    }

    /// Returns the other voters that can be reached, beginning with the nearest.
    public List<String> nearestFirst() {
        return nearestFirst;
    }
}
