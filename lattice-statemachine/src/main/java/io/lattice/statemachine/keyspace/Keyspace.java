package io.lattice.statemachine.keyspace;

import io.lattice.proto.etcdserverpb.AlarmMember;
import io.lattice.proto.store.BackupMark;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.auth.AuthState;
import java.util.List;

/// The state of one keyspace, apart from its keys and leases, at one point in the log. A keyspace
/// is one tenant's isolated set of keys, which clients see as an etcd of its own.
///
/// @param id the id of the keyspace
/// @param revision the latest main revision
/// @param compactRevision the revision below which reads fail as "compacted", or -1 if the keyspace
///     was never compacted
/// @param alarms the active alarms, in a fixed order
/// @param auth the users and roles
/// @param markedSecond the second of the newest time mark, or 0 if there is none
/// @param backup the progress of the continuous backup
/// @param residence whether the keyspace serves clients or is being imported
public record Keyspace(
        int id,
        long revision,
        long compactRevision,
        List<AlarmMember> alarms,
        AuthState auth,
        long markedSecond,
        BackupMark backup,
        Residence residence) {

    public Keyspace {
        alarms = List.copyOf(alarms);
    }

    /// Returns the state of a keyspace that has never been written to.
    public static Keyspace empty(int id) {
        return new Keyspace(
                id,
                Revision.EMPTY,
                Revision.NEVER_COMPACTED,
                List.of(),
                AuthState.EMPTY,
                0,
                BackupMark.getDefaultInstance(),
                Residence.getDefaultInstance());
    }

    /// Returns whether the keyspace has never had a key, a user or a role.
    public boolean isUnused() {
        return revision == Revision.EMPTY && auth == AuthState.EMPTY;
    }

    /// Returns whether the keyspace is being imported, and so serves no clients.
    public boolean isArriving() {
        return residence.getState() == Residence.State.ARRIVING;
    }

    /// Returns the revision up to which compacted history may leave the disk. It is the compact
    /// revision, unless the backup's hold is lower.
    public long releasedRevision() {
        return backup.getHeld() ? Math.min(compactRevision, backup.getRevision()) : compactRevision;
    }

    /// Returns whether the backup's hold keeps compacted history on disk.
    public boolean holdsCompactedHistory() {
        return releasedRevision() < compactRevision;
    }

    /// Returns a copy with the given latest revision.
    public Keyspace atRevision(long changed) {
        return new Keyspace(
                id, changed, compactRevision, alarms, auth, markedSecond, backup, residence);
    }

    /// Returns a copy with the given compact revision.
    public Keyspace compactedAt(long changed) {
        return new Keyspace(id, revision, changed, alarms, auth, markedSecond, backup, residence);
    }

    /// Returns a copy with the given alarms.
    public Keyspace withAlarms(List<AlarmMember> changed) {
        return new Keyspace(
                id, revision, compactRevision, changed, auth, markedSecond, backup, residence);
    }

    /// Returns a copy with the given users and roles.
    public Keyspace withAuth(AuthState changed) {
        return new Keyspace(
                id, revision, compactRevision, alarms, changed, markedSecond, backup, residence);
    }

    /// Returns a copy with the given second of the newest time mark.
    public Keyspace markedAt(long changed) {
        return new Keyspace(
                id, revision, compactRevision, alarms, auth, changed, backup, residence);
    }

    /// Returns a copy with the given backup mark.
    public Keyspace withBackup(BackupMark changed) {
        return new Keyspace(
                id, revision, compactRevision, alarms, auth, markedSecond, changed, residence);
    }

    /// Returns a copy with the given residence.
    public Keyspace withResidence(Residence changed) {
        return new Keyspace(
                id, revision, compactRevision, alarms, auth, markedSecond, backup, changed);
    }
}
