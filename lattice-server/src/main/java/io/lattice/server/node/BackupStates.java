package io.lattice.server.node;

import io.lattice.proto.admin.TenantBackup;
import io.lattice.server.admin.HostedTenant;
import io.lattice.server.admin.ImportProgress;
import io.lattice.server.config.BackupConfig;
import io.lattice.server.observability.BackupState;
import io.lattice.statemachine.keyspace.Keyspace;
import java.time.Instant;

/// Describes a tenant's backup for the metrics and the status page. May be used from any thread.
final class BackupStates {
    private BackupStates() {}

    /// Returns the current state. It reads from the disk only if this node has a `backup.to`.
    ///
    /// @throws io.lattice.statemachine.apply.StoreUnavailableException while a snapshot is being
    ///     installed
    static BackupState of(HostedTenant tenant, BackupConfig config, ImportProgress imports) {
        Keyspace state = tenant.state();
        if (state.isLoading()) {
            long current = state.residence().getCurrentSecond();
            long progress = current > 0 ? current : imports.lastSecond(tenant.tenant().name());
            return new BackupState.Arriving(
                    state.markedSecond(),
                    // An adoption has an alert of its own.
                    state.isAdopting() ? Instant.now().getEpochSecond() : progress);
        }
        BackupState.Hold hold =
                new BackupState.Hold(
                        state.backupHoldsHistory(),
                        state.backup().getGaps(),
                        state.backup().getGapSecond());
        if (config.to() == null) {
            return hold.keepsHistory() || hold.gaps() > 0
                    ? new BackupState.Leftover(hold)
                    : new BackupState.Off();
        }
        TenantBackup backup = tenant.backup();
        long unsaved = backup.getUnsavedSecond();
        // The leader's clock, which dates the changes, may be ahead of this node's.
        long lag = unsaved == 0 ? 0 : Math.max(0, Instant.now().getEpochSecond() - unsaved);
        return new BackupState.On(
                backup, backup.getRestorable() || state.isUnused(), lag, config.interval(), hold);
    }
}
