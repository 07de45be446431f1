package io.lattice.server.recovery;

import com.google.common.collect.Range;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.proto.recovery.Fingerprint;
import io.lattice.proto.recovery.GroupCopy;
import io.lattice.proto.recovery.TenantData;
import io.lattice.proto.store.BackupMark;
import io.lattice.statemachine.keyspace.Revision;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// What one copy has that another one lacks, or may lack.
///
/// @param lacking the revisions that the other copy certainly lacks, by tenant
/// @param uncompared the revisions that it may lack, by tenant
/// @param users the tenants whose users and roles may have changes that it lacks
/// @param entries the number of unapplied log entries that it may lack
/// @param uncommitted whether none of this is known to be committed, and a later leader of the same log has passed it over
public record Difference(
        SortedMap<String, Range<Long>> lacking,
        SortedMap<String, Range<Long>> uncompared,
        SortedSet<String> users,
        long entries,
        boolean uncommitted) {
    private static final TenantData UNUSED =
            TenantData.newBuilder().setRevision(Revision.EMPTY).setUsersHash(0).build();

    /// Returns what is lost with one copy if another is kept.
    public static Difference of(DataCopy lost, DataCopy kept) {
        GroupCopy theirs = lost.earlier();
        GroupCopy own = kept.data();
        boolean sameLog = lost.isOfSameCluster(kept);
        boolean hasEntries =
                sameLog && own.getTerm() == theirs.getTerm() && own.getIndex() >= theirs.getIndex();
        boolean uncommitted = sameLog && own.getTerm() > theirs.getTerm();
        SortedMap<String, Range<Long>> lacking = new TreeMap<>();
        SortedMap<String, Range<Long>> uncompared = new TreeMap<>();
        SortedSet<String> users = new TreeSet<>();
        // A copy with all changes of the catalog has erased or moved the tenants that it lacks.
        Overlap catalogs = Overlap.of(StandaloneManifest.CATALOG, lost, kept, hasEntries);
        boolean knowsTenants = catalogs.shared == catalogs.last && catalogs.last > Revision.EMPTY;
        for (String name : theirs.getTenantsMap().keySet()) {
            if ((knowsTenants && !own.containsTenants(name))
                    || (lost.isBackup() && hasCancelled(own.getTenantsOrDefault(name, UNUSED)))) {
                continue;
            }
            TenantData tenant = theirs.getTenantsOrThrow(name);
            Overlap overlap = Overlap.of(name, lost, kept, hasEntries);
            putRange(uncompared, name, overlap.shared + 1, overlap.parted - 1);
            putRange(lacking, name, overlap.parted, overlap.last);
            uncommitted &= overlap.shared >= overlap.last - tenant.getUncommittedRevisions();
            if (!name.equals(StandaloneManifest.CATALOG)
                    && !hasUsers(own.getTenantsOrDefault(name, UNUSED), tenant)) {
                users.add(name);
            }
        }
        // Two members that follow one leader differ only if that shows. Version 0.5.0 has no
        // fingerprints.
        if (sameLog && lost.serves() && kept.serves() && lacking.isEmpty()) {
            uncompared.clear();
            users.clear();
        }
        return new Difference(
                lacking,
                uncompared,
                users,
                hasEntries || lost.serves() ? 0 : theirs.getUnapplied(),
                uncommitted && users.isEmpty());
    }

    /// How far one tenant's history in the kept copy equals that in the lost one.
    ///
    /// @param shared the last revision that is proved equal
    /// @param parted the first revision that the kept copy certainly lacks, or else `last` + 1
    /// @param last the lost copy's revision
    private record Overlap(long shared, long parted, long last) {
        /// @param hasEntries whether the kept log ends in the same term as the lost one, and no earlier
        static Overlap of(String name, DataCopy lost, DataCopy kept, boolean hasEntries) {
            TenantData theirs = lost.earlier().getTenantsOrDefault(name, UNUSED);
            TenantData own = kept.data().getTenantsOrDefault(name, UNUSED);
            long last = theirs.getRevision();
            long shared =
                    isSameTimeline(own, theirs)
                            ? Math.min(
                                    own.getBackup().getRevision(), theirs.getBackup().getRevision())
                            : 0;
            shared = Math.clamp(shared, Revision.EMPTY, last);
            SortedMap<Long, Fingerprint> prints =
                    new TreeMap<>(
                            lost.data().getTenantsOrDefault(name, UNUSED).getFingerprintsMap());
            for (Map.Entry<Long, Fingerprint> entry : prints.headMap(last + 1).entrySet()) {
                Fingerprint one = entry.getValue();
                Fingerprint other =
                        own.getFingerprintsOrDefault(
                                entry.getKey(), Fingerprint.getDefaultInstance());
                boolean timed = one.getSecond() != 0 && other.getSecond() != 0;
                boolean hashed = one.getChanges() != 0 && other.getChanges() != 0;
                if ((timed && one.getSecond() != other.getSecond())
                        || (hashed && one.getChanges() != other.getChanges())) {
                    return new Overlap(Math.min(shared, entry.getKey() - 1), entry.getKey(), last);
                }
                shared = timed || hashed ? Math.max(shared, entry.getKey()) : shared;
            }
            // A forced recovery applies the whole log.
            boolean mayGrow = kept.data().getUnapplied() > 0 && !kept.serves();
            if (hasEntries
                    && (own.getRevision() == last || (own.getRevision() < last && mayGrow))) {
                shared = last;
            }
            return new Overlap(
                    shared,
                    (mayGrow ? last : Math.clamp(own.getRevision(), shared, last)) + 1,
                    last);
        }
    }

    /// Returns whether an administrator has deleted the copy of an etcd. Its backup stays the newest until it has data.
    private static boolean hasCancelled(TenantData tenant) {
        BackupMark mark = tenant.getBackup();
        return mark.getTimeline().isEmpty()
                && mark.hasSource()
                && mark.getSource().getTimeline().isEmpty();
    }

    private static boolean isSameTimeline(TenantData one, TenantData other) {
        String timeline = one.getBackup().getTimeline();
        return !timeline.isEmpty() && timeline.equals(other.getBackup().getTimeline());
    }

    /// Returns whether a copy has another's users and roles, or has had them.
    private static boolean hasUsers(TenantData own, TenantData theirs) {
        return (theirs.hasUsersHash()
                        && (theirs.getUsersHash() == 0
                                || theirs.getUsersHash() == own.getUsersHash()))
                || (theirs.hasUsersSequence()
                        && isSameTimeline(own, theirs)
                        && theirs.getUsersSequence() <= own.getBackup().getSequence());
    }

    private static void putRange(
            Map<String, Range<Long>> ranges, String tenant, long first, long last) {
        if (first <= last) {
            ranges.put(tenant, Range.closed(first, last));
        }
    }

    /// Returns whether no acknowledged write can be lost.
    boolean isHarmless() {
        return uncommitted
                || (lacking.isEmpty() && uncompared.isEmpty() && users.isEmpty() && entries == 0);
    }

    /// Returns whether some of the data could not be compared.
    public boolean isInDoubt() {
        return !uncommitted && (!uncompared.isEmpty() || entries > 0);
    }

    /// Returns whether the copies are known to have parted.
    public boolean isCertain() {
        return !uncommitted && !lacking.isEmpty();
    }
}
