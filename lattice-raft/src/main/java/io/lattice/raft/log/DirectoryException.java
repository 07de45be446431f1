package io.lattice.raft.log;

/// Thrown when a node's data or log directory can't be used in its current state. The message names
/// the directory and says what to do.
public final class DirectoryException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private enum Kind {
        REMOVED_NODE,
        OTHER_CLUSTER,
        DAMAGED_LOG,
        OTHER
    }

    private final Kind kind;

    public DirectoryException(String message) {
        this(message, Kind.OTHER);
    }

    private DirectoryException(String message, Kind kind) {
        super(message);
        this.kind = kind;
    }

    /// Returns the exception for directories whose node a leader has confirmed to be removed.
    public static DirectoryException ofRemovedNode(String message) {
        return new DirectoryException(message, Kind.REMOVED_NODE);
    }

    /// Returns the exception for directories of a group that was founded again without them.
    public static DirectoryException ofOtherCluster(String message) {
        return new DirectoryException(message, Kind.OTHER_CLUSTER);
    }

    /// Returns the exception for a Raft log that is damaged or gone.
    public static DirectoryException ofDamagedLog(String message) {
        return new DirectoryException(message, Kind.DAMAGED_LOG);
    }

    public boolean isOfDamagedLog() {
        return kind == Kind.DAMAGED_LOG;
    }

    /// Returns whether the node was removed from the cluster, which no longer needs its data.
    public boolean isOfRemovedNode() {
        return kind == Kind.REMOVED_NODE;
    }

    /// Returns whether the other nodes have another log than these directories.
    public boolean isOfOtherCluster() {
        return kind == Kind.OTHER_CLUSTER;
    }
}
