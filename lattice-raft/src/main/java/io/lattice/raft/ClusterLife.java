package io.lattice.raft;

import io.lattice.proto.peer.Life;

/// Holds the life of the cluster to which this node belongs. A life begins whenever the log of the
/// first group is founded, so a restored or forced cluster has its original's name but another life.
///
/// Version 0.3.0 knows no lives. A life is *sealed* once none of its nodes can run that version.
/// Until then, a node that names no life counts as one of the cluster's own. Thread-safe.
public final class ClusterLife {
    private volatile Life current = Life.getDefaultInstance();

    /// Returns the life, which has no id until this node has learned it.
    public Life current() {
        return current;
    }

    /// Returns the life's id of sixteen hexadecimal digits, or an empty string until it is known.
    public String id() {
        return current.getId();
    }

    /// Makes this node part of a life.
    public void set(Life life) {
        current = life;
    }

    /// Returns whether a node that names a life belongs to this node's cluster.
    public boolean admits(Life other) {
        return isSame(current, other);
    }

    /// Returns whether two nodes with these lives belong to one cluster.
    public static boolean isSame(Life one, Life other) {
        return (one.getId().isEmpty() || other.getId().isEmpty())
                ? !one.getSealed() && !other.getSealed()
                : one.getId().equals(other.getId());
    }
}
