package io.lattice.raft.member;

import io.lattice.proto.peer.ProbeReply;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/// What a group's log begins with on this node: nothing, or a state that was restored. A log has one beginning, so nodes found it only together
/// with those that have the same.
///
/// @param name of the restored state, the same on all nodes that restored the same; empty if there is none
record Origin(String name) {
    static final Origin NOTHING = new Origin("");

    boolean isRestored() {
        return !name.isEmpty();
    }

    /// Why this node can't found a group with another one; empty if it can.
    Optional<String> conflict(String node, ProbeReply probe, String group) {
        Origin other = new Origin(probe.getRestored());
        return equals(other)
                ? Optional.empty()
                : Optional.of(
                        "%s would begin group %s with %s, this node with %s: waiting until both have restored the same snapshot"
                                .formatted(node, group, other, this));
    }

    /// Why this node can't join a group that others have founded; empty if it can. Joining it would lose what was restored, unless the group began with
    /// that.
    Optional<String> conflict(Map<String, ProbeReply> founded, String group, Path directory) {
        boolean fits =
                !isRestored()
                        || founded.isEmpty()
                        || founded.values().stream().anyMatch(it -> it.getRestored().equals(name));
        return fits
                ? Optional.empty()
                : Optional.of(
                        "group %s exists on %s and didn't begin with what was restored here: to use the snapshot, stop those nodes and restore it on them, too; to join them without it, move %s aside"
                                .formatted(group, founded.keySet(), directory));
    }

    /// Returns what the log adds while this node waits for others to found a group.
    String advice() {
        return isRestored()
                ? ". A restored snapshot is waiting here: restore it on the other nodes too and start them, or, to serve it alone, start once with --force-new-cluster or name only this node in --initial-cluster (cluster.peers)"
                : "";
    }

    @Override
    public String toString() {
        return isRestored() ? "the restored snapshot " + name : "nothing";
    }
}
