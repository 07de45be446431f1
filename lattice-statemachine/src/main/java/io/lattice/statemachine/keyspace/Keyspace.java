package io.lattice.statemachine.keyspace;

import io.lattice.proto.etcdserverpb.AlarmMember;
import io.lattice.proto.store.Adoption;
import io.lattice.proto.store.BackupMark;
import io.lattice.proto.store.Move;
import io.lattice.proto.store.Residence;
import io.lattice.proto.store.SwitchAttempt;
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
/// @param residence whether this group serves the keyspace, and the progress of an import or a move
public record Keyspace(
        int id,
        long revision,
        long compactRevision,
        List<AlarmMember> alarms,
        AuthState auth,
        long markedSecond,
        BackupMark backup,
        Residence residence) {

    /// The beginning of the source in a residence that an adoption has made.
    public static final String ADOPTED_SOURCE = "etcd ";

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

    /// Returns whether the keyspace is arriving from a running etcd.
    public boolean isAdopting() {
        return isArriving() && residence.hasAdoption();
    }

    /// Returns whether the keyspace's data has come to this group by an adoption, even if that is finished.
    public boolean isAdopted() {
        return residence.getSource().startsWith(ADOPTED_SOURCE);
    }

    /// Returns whether an attempt to serve instead of the followed etcd has begun, and has not ended.
    public boolean isSwitching() {
        SwitchAttempt.Stage stage = residence.getAdoption().getAttempt().getStage();
        return stage == SwitchAttempt.Stage.REQUESTED || stage == SwitchAttempt.Stage.HOLDING;
    }

    /// Returns whether the keyspace serves instead of the etcd that it has followed, and still knows that etcd.
    public boolean hasSwitched() {
        return residence.getAdoption().getAttempt().getStage() == SwitchAttempt.Stage.DONE;
    }

    /// Returns whether such a keyspace has completed its first copy. From then on, it is inspected and backed up.
    public boolean isFollowing() {
        return isAdopting() && residence.getCopied();
    }

    /// Returns whether the keyspace is arriving, and is neither inspected nor backed up.
    public boolean isLoading() {
        return isArriving() && !isFollowing();
    }

    /// Returns whether an import has stored only a part of the keyspace's newest revision or of its first copy.
    public boolean isIncomplete() {
        return isArriving() && !residence.getWhole();
    }

    /// Returns whether the newest changes follow a gap, and are therefore no history that etcd has had.
    public boolean isBridging() {
        return isFollowing() && residence.getAdoption().getGapAfter() > 0;
    }

    /// Returns whether the keyspace refuses clients, who would take it for the etcd that it has followed.
    public boolean isClosedCopy() {
        return isServing() && residence.getClosed();
    }

    /// Returns the newest revision of which the keyspace has all changes.
    public long completeRevision() {
        if (isBridging()) {
            return residence.getAdoption().getGapAfter();
        }
        boolean partial =
                isFollowing() && isIncomplete() && residence.getChangeSub() != Integer.MAX_VALUE;
        return partial ? revision - 1 : revision;
    }

    /// Returns whether the keyspace belongs to this group. It may still be frozen or arriving.
    public boolean isResident() {
        return isResident(residence);
    }

    /// Returns whether a residence is that of a keyspace that belongs to its group.
    public static boolean isResident(Residence residence) {
        return switch (residence.getState()) {
            case SERVING, ARRIVING, FROZEN -> true;
            case GONE, INCOMING, UNRECOGNIZED -> false;
        };
    }

    /// Returns whether the keyspace belongs to this group, and came no earlier than at a routing
    /// epoch. This is false on a replica that has not applied the arrival yet.
    public boolean isResidentSince(long epoch) {
        return isResident() && residence.getSince() >= epoch;
    }

    /// Returns whether the fence lets a command pass that was routed by an epoch.
    public boolean admits(long routingEpoch) {
        return (isServing() || isArriving()) && routingEpoch >= residence.getSince();
    }

    /// Returns whether the group applies the tenant's commands.
    public boolean isServing() {
        return residence.getState() == Residence.State.SERVING;
    }

    /// Returns the revision up to which compacted history may leave the disk. It is the compact
    /// revision, unless the hold of the backup or of a move is lower.
    public long releasedRevision() {
        long released =
                backup.getHeld()
                        ? Math.min(compactRevision, backup.getRevision())
                        : compactRevision;
        Move move = residence.getMove();
        return move.getRunning() ? Math.min(released, move.getHold()) : released;
    }

    /// Returns whether the backup's hold keeps compacted history on disk.
    public boolean backupHoldsHistory() {
        return backup.getHeld() && backup.getRevision() < compactRevision;
    }

    /// Returns the highest routing epoch that a residence knows of.
    public static long highestEpoch(Residence residence) {
        return Math.max(residence.getSince(), residence.getMove().getEpoch());
    }

    /// Returns whether a hold keeps compacted history on disk.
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

    /// Returns the residence of this data as a restored copy of an etcd. That etcd may still serve its clients, so the
    /// copy takes no writes. It belongs to no life of the cluster, so no node calls etcd for it.
    public Residence asStoppedCopyOf(String source) {
        Adoption.Builder adoption =
                Adoption.newBuilder()
                        .setId(1)
                        .setSource(source)
                        .setLife("restored")
                        .setStartedSecond(markedSecond);
        adoption.getReportBuilder()
                .setCurrentSecond(markedSecond)
                .setStopped(true)
                .setFailure(
                        "this copy was restored from a backup, and etcd may have changed since");
        return residence.toBuilder()
                .setState(Residence.State.ARRIVING)
                .setCopied(true)
                .setWhole(true)
                .setChangeRevision(revision)
                .setChangeSub(Integer.MAX_VALUE)
                .setAdoption(adoption)
                .build();
    }

    /// Returns whether the keyspace has changed since the last segment of its backup.
    public boolean hasUnsavedChanges() {
        return revision != backup.getRevision()
                || compactRevision != backup.getCompactRevision()
                || hasUnsavedUsers()
                || (backup.getFollowing() && !isAdopting());
    }

    /// Returns whether its users or roles have.
    public boolean hasUnsavedUsers() {
        return auth.revision() != backup.getAuthRevision()
                || auth.enabled() != backup.getAuthEnabled();
    }
}
