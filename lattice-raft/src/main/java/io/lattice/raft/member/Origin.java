package io.lattice.raft.member;

import io.lattice.proto.peer.EtcdLogSummary;
import io.lattice.proto.peer.ProbeReply;
import io.lattice.statemachine.backup.EtcdOrigin;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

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

    /// Returns the details of a state that was taken over from etcd; empty for any other state.
    Optional<EtcdOrigin> etcd() {
        return EtcdOrigin.parse(name);
    }

    /// Returns whether this state was taken over from etcd, and a member that is still taking over
    /// lacks some of its entries or has arrived at another state.
    boolean excludes(EtcdLogSummary log) {
        boolean differs = !log.getConverted().isEmpty() && !log.getConverted().equals(name);
        return etcd().filter(it -> differs || !EtcdLogs.holds(log, it.end())).isPresent();
    }

    /// Returns whether a node has the same data of etcd as this one, but in another variant.
    boolean isVariantOf(ProbeReply probe) {
        return !probe.getRestored().equals(name)
                && etcd().flatMap(own ->
                                EtcdOrigin.parse(probe.getRestored()).filter(own::hasSameData))
                        .isPresent();
    }

    /// Returns whether this node loses no restored state if it joins the log of another node.
    boolean isKeptBy(ProbeReply probe) {
        return !isRestored() || probe.getRestored().equals(name) || isVariantOf(probe);
    }

    /// Returns the cluster id that clients see for a log that starts with this state.
    long publicId(UUID group, List<String> founders, Collection<ProbeReply> others) {
        return etcd().map(EtcdOrigin::clusterId)
                .orElseGet(() -> PublicIds.ofNewLog(group, founders, others));
    }

    /// Returns the reason why this node cannot found a group with another node; empty if it can.
    Optional<String> conflict(String node, ProbeReply probe, String group) {
        Origin other = new Origin(probe.getRestored());
        return equals(other)
                ? Optional.empty()
                : Optional.of(
                        "%s would bootstrap group %s with %s, but this node with %s. %s"
                                .formatted(
                                        node,
                                        group,
                                        other,
                                        this,
                                        etcd().isPresent()
                                                ? "Their data differ. Stop the member whose data is wrong, remove its member/ directory, and start it with --initial-cluster-state=existing once the others serve."
                                                : "This node is waiting until both have restored the same snapshot."));
    }

    /// Returns the reason why this node cannot join a group that others have founded; empty if it
    /// can. Joining would lose the restored state, unless the group started from that same state.
    Optional<String> conflict(Map<String, ProbeReply> founded, String group, Path directory) {
        boolean fits = founded.isEmpty() || founded.values().stream().anyMatch(this::isKeptBy);
        return fits
                ? Optional.empty()
                : Optional.of(
                        "group %s already exists on %s, and was not started from the snapshot that was restored here. To use the snapshot, stop those nodes and restore it on them too. To join them without it, move %s aside."
                                .formatted(group, founded.keySet(), directory));
    }

    /// Returns the advice to append to the log message while this node waits for others to found a
    /// group.
    String advice() {
        if (etcd().isPresent()) {
            return ". Start the other members on their data too, or start once with --force-new-cluster to serve this member's data alone.";
        }
        return isRestored()
                ? ". A restored snapshot is waiting here: restore it on the other nodes too and start them, or, to serve it alone, start once with --force-new-cluster or name only this node in --initial-cluster (cluster.peers)."
                : "";
    }

    @Override
    public String toString() {
        return etcd().map(it ->
                        "etcd's data up to entry %d, with the digest %s"
                                .formatted(it.end().index(), it.digest()))
                .orElse(isRestored() ? "the restored snapshot " + name : "no data");
    }
}
