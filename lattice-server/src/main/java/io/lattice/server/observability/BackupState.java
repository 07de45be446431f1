package io.lattice.server.observability;

import io.lattice.proto.admin.TenantBackup;
import java.time.Duration;

/// What a node reports about the continuous backup of one tenant. It comes from the replicated
/// state, so followers report it too.
public sealed interface BackupState {
    /// The node has no `backup.to`, and no backup has left a trace.
    record Off() implements BackupState {}

    /// The node has no `backup.to`, but an earlier or another node's backup has a hold or a gap.
    record Leftover(Hold hold) implements BackupState {}

    /// The tenant is a standby or an unfinished restore, and is not backed up.
    ///
    /// @param changedSecond when its newest change was made at the source, or 0 if that is unknown
    /// @param progressSecond up to when a standby equals its original. If that is unknown, it is when this node last saw
    ///     the import go on, or else when the node started
    record Arriving(long changedSecond, long progressSecond) implements BackupState {}

    /// The node has a `backup.to`.
    ///
    /// @param restorable whether the backed-up revision can be restored, or there is nothing to lose
    /// @param lagSeconds the age of the oldest change that is not backed up, or 0 if there is none
    /// @param interval this node's `backup.interval`
    record On(
            TenantBackup backup, boolean restorable, long lagSeconds, Duration interval, Hold hold)
            implements BackupState {}

    /// The state of a backup's hold on compacted history.
    ///
    /// @param keepsHistory whether compacted history stays on disk because the backup lacks it
    /// @param gaps how often the hold was given up
    /// @param gapSecond when that last happened, in seconds since 1970, or 0
    record Hold(boolean keepsHistory, long gaps, long gapSecond) {}
}
