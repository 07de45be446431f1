package io.lattice.cli.backup.restore;

/// The point to which a tenant is to be restored, as the user names it.
public sealed interface RestoreTarget {

    /// The newest point in the backup.
    record Latest() implements RestoreTarget {}

    /// The state right after a revision.
    record Revision(long revision) implements RestoreTarget {}

    /// The state when a second began.
    record Time(long second) implements RestoreTarget {}
}
