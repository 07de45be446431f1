package io.lattice.server.backup.shipping;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.lattice.server.recovery.SavedData;
import java.io.IOException;
import java.util.List;

/// Thrown when a cluster may not write to a location, because it does not own it.
final class NotOwnerException extends IOException {

    private static final long serialVersionUID = 1L;

    private static final int NAMED_MAX = 3;

    private final boolean undecided;

    private NotOwnerException(String message, boolean undecided) {
        super(message);
        this.undecided = undecided;
    }

    /// Returns the exception for a cluster that may yet become the owner within seconds.
    static NotOwnerException undecided() {
        return new NotOwnerException(
                "this cluster does not own the backup location yet. It may become the owner within seconds.",
                true);
    }

    /// Returns the exception for a cluster that has been turned away.
    ///
    /// @param owner the owner's life, or empty if the location names none
    /// @param reason continues a sentence that ends with "another cluster"
    static NotOwnerException refused(String owner, String reason) {
        return new NotOwnerException(
                "the backup location belongs to another cluster%s, %s. If this cluster is only a copy, give it a different backup.to, or none. If it is the cluster to keep, claim the location with `lattice backup now --take-over`."
                        .formatted(owner.isEmpty() ? "" : " (incarnation " + owner + ")", reason),
                false);
    }

    /// Returns the exception for a cluster that descends from the backup, but lacks some of it.
    static NotOwnerException behind(List<SavedData> lacking) {
        return new NotOwnerException(
                "this cluster is not backed up, because it lacks data that the backup has: %s. To get that data back, restore the cluster; `lattice recover` lists all that is missing. To keep the present data instead, run `lattice backup now --take-over`; restores then ignore the missing data."
                        .formatted(some(Lists.transform(lacking, SavedData::describe))),
                false);
    }

    /// Returns the exception for a cluster that does not descend from the backup of these tenants.
    static NotOwnerException unrelated(String owner, List<String> tenants) {
        return refused(
                owner,
                "and this cluster was not restored from that backup, so claiming the location would make restores ignore the saved data%s. If this cluster has lost its disks, run `lattice recover` on a node (docs/restore.md)"
                        .formatted(tenants.isEmpty() ? "" : " of " + some(tenants)));
    }

    private static String some(List<String> names) {
        String first = String.join(", ", Iterables.limit(names, NAMED_MAX));
        return names.size() > NAMED_MAX ? first + ", and more" : first;
    }

    boolean isUndecided() {
        return undecided;
    }
}
