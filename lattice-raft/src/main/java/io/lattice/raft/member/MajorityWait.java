package io.lattice.raft.member;

import io.lattice.raft.member.GroupSettings.PeerAddress;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// How long a majority of the voters that could found a group waits for the others. Used by one thread.
final class MajorityWait {
    /// Nodes that are started together should found the log together, and one that has data may be restarting.
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /// Since when nobody is missing but silent voters, fewer than half.
    private @Nullable Long sinceNanos;

    /// Whether a majority has waited long enough. Whoever answers and doesn't agree is waited for, and so is a listener.
    ///
    /// @param self the node that asks, which would found the group
    /// @param agreeing other nodes that would
    /// @param silent nodes that give no answer
    boolean isOver(
            GroupSettings wanted,
            String self,
            Collection<String> agreeing,
            Collection<String> silent) {
        Set<String> there = new HashSet<>(agreeing);
        there.add(self);
        List<String> voters = wanted.voters();
        long present = voters.stream().filter(there::contains).count();
        boolean onlySilentVotersMissing =
                wanted.members().stream()
                        .map(PeerAddress::nodeId)
                        .filter(node -> !there.contains(node))
                        .allMatch(node -> voters.contains(node) && silent.contains(node));
        if (!wanted.fixed() || present <= voters.size() / 2 || !onlySilentVotersMissing) {
            sinceNanos = null;
            return false;
        }
        long now = System.nanoTime();
        Long since = sinceNanos;
        if (since == null) {
            sinceNanos = now;
            return false;
        }
        return now - since >= PATIENCE_NANOS;
    }
}
