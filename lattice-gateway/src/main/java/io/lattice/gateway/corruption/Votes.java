package io.lattice.gateway.corruption;

import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The hashes that the members of a Raft group reported for the same data. As in etcd, a hash is
/// considered correct if a majority of all members reported it. Members that did not respond count
/// toward the total.
///
/// @param members the total number of members
/// @param hashes the hash from each member that provided one, by Raft ID
record Votes(int members, Map<String, Integer> hashes) {
    /// Returns whether all reported hashes are equal.
    boolean agree() {
        return new HashSet<>(hashes.values()).size() <= 1;
    }

    /// Returns whether a member reported the majority's hash.
    boolean isRight(String member) {
        Integer right = ofMajority();
        return right != null && right.equals(hashes.get(member));
    }

    /// Returns the members whose hash differs from the majority's. Returns none if there is no
    /// majority, because it is then unknown which members are wrong.
    Set<String> odd() {
        Integer right = ofMajority();
        return right == null
                ? Set.of()
                : hashes.entrySet().stream()
                        .filter(vote -> !Objects.equals(vote.getValue(), right))
                        .map(Map.Entry::getKey)
                        .collect(Collectors.toUnmodifiableSet());
    }

    private @Nullable Integer ofMajority() {
        return hashes.values().stream()
                .collect(Collectors.groupingBy(hash -> hash, Collectors.counting()))
                .entrySet()
                .stream()
                .filter(votes -> votes.getValue() > members / 2)
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(null);
    }
}
