package io.lattice.cli.backup.restore;

import io.lattice.server.backup.format.Owners;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// What an operator has decided about a backup with competing timelines, or with a reused name.
///
/// @param life the life whose data is wanted, [#UNKNOWN], or null for the location's owner
/// @param skipped the ids of timelines to disregard
/// @param formerOwner whether a tenant may receive the data of an earlier tenant of its name
/// @param allowsOlder whether the end of a backup may stand for a time that it does not cover
public record Selection(
        @Nullable String life, Set<String> skipped, boolean formerOwner, boolean allowsOlder) {

    /// Leaves everything to the backup.
    public static final Selection NONE = new Selection(null, Set.of(), false);

    /// Stands for the life of the timelines that name none.
    public static final String UNKNOWN = "unknown";

    /// Creates a selection that accepts only covered times.
    public Selection(@Nullable String life, Set<String> skipped, boolean formerOwner) {
        this(life, skipped, formerOwner, false);
    }

    /// Returns this selection with another value of `allowsOlder`.
    public Selection allowingOlder(boolean allowed) {
        return new Selection(life, skipped, formerOwner, allowed);
    }

    /// Returns the owners that are neither the selected life nor among its predecessors.
    Set<String> displaced(Owners owners) {
        return owners.besides(life != null ? life : owners.owner());
    }
}
