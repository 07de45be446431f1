package io.lattice.raft.member;

import io.lattice.raft.member.GroupSettings.PeerAddress;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Times how long a majority of voters that is ready to found (bootstrap) a Raft group waits for
/// the remaining voters. After 5 s, the majority may found the group without them. That applies
/// only if the voters are [fixed][GroupSettings#fixed] and every missing member is a voter that
/// does not respond. Otherwise, or if founding must be [unanimous][GroupSettings#unanimous], the
/// wait has no time limit. Used by one thread.
final class MajorityWait {
    /// How long the majority waits. Nodes that are started together should found the log together,
    /// and a node that has data may be restarting.
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /// The time since which the only missing nodes have been a minority of unresponsive voters;
    /// null if that is not the case.
    private @Nullable Long sinceNanos;

    private final boolean restored;

    /// Creates the wait.
    ///
    /// @param restored whether the log starts from a restored state. Unanimity keeps empty nodes from
    ///     replacing a cluster by accident, whereas an operator has restored these nodes to do so
    MajorityWait(boolean restored) {
        this.restored = restored;
    }

    /// Returns whether a majority has waited long enough to found the group without the others. The
    /// wait never ends while a node responds but disagrees, or while a listener (a non-voting
    /// member) is missing.
    ///
    /// @param self this node, which is ready to found the group
    /// @param agreeing the other nodes that are ready to found it
    /// @param silent the nodes that do not respond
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
        if (!wanted.fixed()
                || (wanted.unanimous() && !restored)
                || present <= voters.size() / 2
                || !onlySilentVotersMissing) {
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
