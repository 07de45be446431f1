package io.lattice.server.backup.shipping;

import io.lattice.proto.peer.BackupNode;
import java.time.Duration;
import java.util.Comparator;
import java.util.SortedMap;

/// What the backup needs to know about the rest of its cluster. Thread-safe.
public interface BackupCluster {

    /// The responses of the nodes that vote in any group.
    ///
    /// @param self the id of this node, which is asked too
    /// @param byNode the responses that came in time
    /// @param asked the number of voters
    record Voters(String self, SortedMap<String, BackupNode> byNode, int asked) {

        boolean isMajority() {
            return byNode.size() > asked / 2;
        }

        Duration longestRetention() {
            return byNode.values().stream()
                    .map(node -> Duration.ofMillis(node.getRetentionMs()))
                    .max(Comparator.naturalOrder())
                    .orElse(Duration.ZERO);
        }
    }

    /// Asks all voters. This blocks for a few seconds at most.
    ///
    /// @param witness the path of an object that they should find in their folders, or empty
    Voters askVoters(String witness) throws InterruptedException;

    /// Returns whether any group has a tenant with this name.
    boolean hasTenant(String name);
}
