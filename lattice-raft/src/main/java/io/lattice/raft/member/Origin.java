package io.lattice.raft.member;

import io.lattice.proto.peer.ProbeReply;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/// The initial state of a Raft group's log on this node: either empty, or restored from a snapshot.
/// A log has only one initial state, so nodes found (bootstrap) a group together only if their
/// origins are equal.
///
/// @param name the name of the restored state, equal on all nodes that restored the same snapshot;
///     empty if nothing was restored
record Origin(String name) {
    static final Origin NOTHING = new Origin("");

    boolean isRestored() {
        return !name.isEmpty();
    }

    /// Returns the reason why this node cannot found a group with another node; empty if it can.
    Optional<String> conflict(String node, ProbeReply probe, String group) {
        Origin other = new Origin(probe.getRestored());
        return equals(other)
                ? Optional.empty()
                : Optional.of(
                        "%s would begin group %s with %s, this node with %s: waiting until both have restored the same snapshot"
                                .formatted(node, group, other, this));
    }

    /// Returns the reason why this node cannot join a group that others have founded; empty if it
    /// can. Joining would lose the restored state, unless the group started from that same state.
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

    /// Returns the advice to append to the log message while this node waits for others to found a
    /// group.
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
