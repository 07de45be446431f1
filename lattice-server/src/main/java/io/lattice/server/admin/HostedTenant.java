package io.lattice.server.admin;

import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.rpc.Proposals;
import io.lattice.proto.admin.TenantBackup;
import io.lattice.proto.history.TimeMark;
import io.lattice.proto.store.BackupMark;
import io.lattice.proto.store.BackupMarkOrBuilder;
import io.lattice.raft.GroupReplica;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.TimeMarks;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A tenant together with this node's member of the Raft group that holds it.
public record HostedTenant(Tenant tenant, GroupReplica group) {

    /// Returns the latest state that this node knows for the tenant.
    public Keyspace state() {
        return group.keyspace(tenant.keyspace());
    }

    /// Changes the tenant's backup mark; see [Proposals#changeMark].
    public CompletableFuture<BackupMark> changeMark(
            Function<BackupMark.Builder, BackupMark.@Nullable Builder> change) {
        return Proposals.changeMark(group, tenant.route(), change);
    }

    /// Describes the tenant's backup. This may read from the disk.
    ///
    /// @throws io.lattice.statemachine.apply.StoreUnavailableException while a snapshot is being
    ///     installed
    public TenantBackup backup() {
        try (ReadView view = group.store().view()) {
            Keyspace state = view.keyspaces().get(tenant.keyspace());
            return TenantBackup.newBuilder()
                    .setTenant(tenant.name())
                    .setState(backupState(state, view.featureLevel()))
                    .setRevision(state.revision())
                    .setMark(state.backup())
                    .setUnsavedSecond(unsavedSecond(view, state))
                    .setRestorable(isRestorable(state.backup()))
                    .setChangedSecond(state.markedSecond())
                    .setCurrentSecond(state.isArriving() ? state.residence().getCurrentSecond() : 0)
                    .build();
        }
    }

    /// Returns whether the segments up to a mark follow a base without a gap.
    public static boolean isRestorable(BackupMarkOrBuilder mark) {
        return mark.getHeld() && mark.getBase().getSequence() >= mark.getChainStart();
    }

    /// Returns the most urgent problem that a mark records, or an empty string.
    public static String problem(BackupMark mark) {
        return Stream.of(
                        mark.getSegmentFailure(),
                        mark.getBaseFailure(),
                        mark.getConflict(),
                        mark.getPruneFailure())
                .filter(text -> !text.isEmpty())
                .findFirst()
                .orElse("");
    }

    private static TenantBackup.State backupState(Keyspace state, int featureLevel) {
        BackupMark mark = state.backup();
        if (featureLevel < FeatureLevel.BACKUPS) {
            return TenantBackup.State.WAITING_FOR_UPGRADE;
        }
        if (state.isLoading()) {
            return TenantBackup.State.ARRIVING;
        }
        if (!problem(mark).isEmpty()) {
            return TenantBackup.State.FAILING;
        }
        if (isRestorable(mark)) {
            return TenantBackup.State.OK;
        }
        return state.isUnused() ? TenantBackup.State.EMPTY : TenantBackup.State.NO_BASE;
    }

    private static long unsavedSecond(ReadView view, Keyspace state) {
        BackupMark mark = state.backup();
        long saved = isRestorable(mark) ? mark.getRevision() : Revision.EMPTY;
        if (state.isLoading() || saved >= state.revision()) {
            return 0;
        }
        if (!isRestorable(mark) && mark.hasBase()) {
            // The first missing change is compacted. It was made after the last point before it.
            return mark.getHeld() ? mark.getBase().getSecond() : mark.getSecond();
        }
        try (TimeMarks marks = new TimeMarks(view.stored(), state.id())) {
            TimeMark covering = marks.of(saved + 1);
            TimeMark known = covering != null ? covering : marks.from(saved + 1);
            if (known == null) {
                return 0;
            }
            // A mark from a clock that had jumped ahead would hide any lag.
            boolean future = TimeMarks.isFuture(known.getSecond(), Instant.now().getEpochSecond());
            return future ? mark.getWrittenSecond() : known.getSecond();
        }
    }

    /// Returns whether this is the cluster's own catalog, which is backed up like a tenant.
    public boolean isCatalog() {
        return tenant.name().equals(StandaloneManifest.CATALOG);
    }
}
