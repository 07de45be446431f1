package io.lattice.raft.write;

import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/// The voters of a Raft group. During a joint configuration there are two sets, and a quorum needs
/// a majority of each.
///
/// @param previous the voters of the old configuration; empty except during a joint configuration
public record Voters(List<String> current, List<String> previous) {
    /// Returns all voters without duplicates, in a fresh set that the caller may modify.
    public Set<String> all() {
        Set<String> all = new LinkedHashSet<>(current);
        all.addAll(previous);
        return all;
    }

    public boolean contains(String voter) {
        return current.contains(voter) || previous.contains(voter);
    }

    public boolean isMajority(Collection<String> confirmed) {
        return isMajorityOf(current, confirmed)
                && (previous.isEmpty() || isMajorityOf(previous, confirmed));
    }

    private static boolean isMajorityOf(List<String> voters, Collection<String> confirmed) {
        int count = 0;
        for (String voter : voters) {
            if (confirmed.contains(voter)) {
                count++;
            }
        }
        return count > voters.size() / 2;
    }
}
