package io.lattice.statemachine.keyspace;

/// The feature level of this Lattice version: a number that says which commands and formats it
/// supports.
///
/// During a rolling upgrade, members of two versions work together. A version therefore raises the
/// level when it adds a command, a storage format or a message between nodes that older versions
/// cannot ignore. It uses the addition only after the cluster has agreed on that level, which
/// requires all members to support it.
public final class FeatureLevel {
    /// The level from which a command may be larger than [#SMALL_COMMAND_BYTES_MAX].
    public static final int LARGE_COMMANDS = 1;

    /// The largest command at level 0. A member of that level stops at a log entry above 8 MiB.
    public static final int SMALL_COMMAND_BYTES_MAX = 7 << 20;

    /// The level from which the log may hold the leader's time, backup marks and imports.
    public static final int BACKUPS = 2;

    /// The level from which tenants may be created, moved and erased through the log, and nodes
    /// relay calls and keep a catalog.
    public static final int TENANTS = 3;

    /// The level from which clusters and tenants have ids, and the catalog says who may use the
    /// cluster.
    public static final int IDENTITIES = 4;

    /// The level from which the step that gives data to a new owner keeps the clock's setbacks.
    public static final int KEPT_SETBACKS = 5;

    /// The level from which a tenant may follow a running etcd.
    public static final int ADOPTIONS = 6;

    /// The level from which an adoption's report has a lineage, and all members prove each other's connections to etcd.
    public static final int LINEAGES = 7;

    /// The level from which an adoption bridges a missed compaction, and leaves its tenant closed when it is cancelled.
    public static final int BRIDGED_GAPS = 8;

    /// The level from which a standby stores up to which time it equals its original, and a force how much it knew.
    public static final int KNOWN_AGES = 8;

    /// The level from which a backup records that its tenant follows an etcd or that its location is another cluster's, and an
    /// import can end as a stopped copy.
    public static final int SAVED_ADOPTIONS = 9;

    /// The level from which an adoption records its source's credentials, and is read-only by default.
    public static final int READ_ONLY_COPIES = 10;

    /// The level from which proposals carry the hints by which nodes keep log entries short.
    public static final int FAIR_WRITES = 10;

    /// The level from which the access document may limit and block clients.
    public static final int RESTRICTED_CLIENTS = 10;

    /// The level from which the leader announces its fsyncs, so that followers commit by themselves.
    public static final int ANNOUNCEMENTS = 10;

    private FeatureLevel() {}

    /// Returns the feature level of this version. This is a method because tests replace this
    /// class, and the compiler would inline a constant into its callers.
    public static int own() {
        return READ_ONLY_COPIES;
    }
}
