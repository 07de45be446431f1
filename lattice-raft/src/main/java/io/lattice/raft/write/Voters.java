package io.lattice.raft.write;

import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/// The sets of voters of which each needs a majority.
///
/// @param previous empty but for a joint configuration
public record Voters(List<String> current, List<String> previous) {
    /// Each voter once, in a set of the caller's own.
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
