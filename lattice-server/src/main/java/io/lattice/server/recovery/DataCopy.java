package io.lattice.server.recovery;

import io.lattice.proto.recovery.GroupCopy;
import io.lattice.proto.recovery.TenantData;
import io.lattice.proto.store.BackupMark;
import io.lattice.statemachine.keyspace.Revision;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// What one node, or a backup, has of one Raft group.
///
/// @param name the node's id, or the name of the backup's point
/// @param earlier the state a moment before `data`, which the other copies were asked about
/// @param serves whether the node answers linearizable reads from it
public record DataCopy(
        String name, boolean isBackup, GroupCopy earlier, GroupCopy data, boolean serves) {
    /// Returns whether this is a node's copy to which a key, a user or a role was ever written.
    public boolean isUsedNode() {
        return !isBackup
                && data.getTenantsMap().values().stream()
                        .anyMatch(tenant ->
                                tenant.getRevision() > Revision.EMPTY
                                        || tenant.getUsersHash() != 0);
    }

    /// Returns whether two nodes have the same log. One that version 0.3.0 has bootstrapped has no id.
    public boolean isOfSameCluster(DataCopy other) {
        long own = data.getLogId();
        long theirs = other.data.getLogId();
        return !isBackup && !other.isBackup && (own == theirs || own == 0 || theirs == 0);
    }

    /// Returns whether this copy provably has every acknowledged write of another. Revisions prove nothing about a copy that
    /// a CORRUPT alarm names, but a leader's counts, because its majority needs no recovery.
    public boolean contains(DataCopy other) {
        boolean trusted = !data.getCorrupt() || data.getLeads();
        return name.equals(other.name) || (trusted && Difference.of(other, this).isHarmless());
    }

    /// Returns those of some copies that together have all of their data. Of equal ones, it returns the first.
    public static List<DataCopy> essential(List<DataCopy> all) {
        List<DataCopy> essential = new ArrayList<>();
        for (DataCopy copy : all) {
            if (essential.stream().noneMatch(other -> other.contains(copy))) {
                essential.removeIf(copy::contains);
                essential.add(copy);
            }
        }
        return essential;
    }

    /// Returns whether the backup of one of its tenants fails until an administrator claims the location.
    public boolean awaitsTakeOver() {
        return marks().anyMatch(SavedData::awaitsTakeOver);
    }

    /// Returns whether the copy was ever backed up, or its backup has failed.
    public boolean hasHadBackup() {
        return awaitsTakeOver() || marks().anyMatch(mark -> !mark.getTimeline().isEmpty());
    }

    private Stream<BackupMark> marks() {
        return data.getTenantsMap().values().stream().map(TenantData::getBackup);
    }

    /// Returns a tenant's revision, or 0 if the copy lacks the tenant.
    public long revision(String tenant) {
        return data.getTenantsOrDefault(tenant, TenantData.getDefaultInstance()).getRevision();
    }
}
