package io.lattice.server.backup.shipping;

import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;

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
        return new NotOwnerException("this cluster does not own the backup's location yet", true);
    }

    /// Returns the exception for a cluster that has been turned away.
    ///
    /// @param owner the owner's life, or empty if the location names none
    /// @param reason continues a sentence that ends with "another cluster"
    static NotOwnerException refused(String owner, String reason) {
        return new NotOwnerException(
                "the location belongs to another cluster%s, %s. Give a copy another backup.to, or none. If this is the cluster to keep, run `lattice backup now --take-over`"
                        .formatted(owner.isEmpty() ? "" : " (life " + owner + ")", reason),
                false);
    }

    /// Returns the exception for a cluster that descends from the backup, but lacks some of it.
    static NotOwnerException behind(List<SavedData> lacking) {
        String named =
                lacking.stream()
                        .limit(NAMED_MAX)
                        .map(SavedData::describe)
                        .collect(Collectors.joining(", "));
        return new NotOwnerException(
                "this cluster knows less than the backup, which has %s%s. Restore the cluster to get that back. To hide it and keep the present data, run `lattice backup now --take-over`"
                        .formatted(named, lacking.size() > NAMED_MAX ? ", and more" : ""),
                false);
    }

    boolean isUndecided() {
        return undecided;
    }
}
