package io.lattice.statemachine.keyspace;

import io.lattice.proto.etcdserverpb.AlarmMember;
import io.lattice.statemachine.auth.AuthState;
import java.util.List;

/// The revisions, alarms, users and roles of one keyspace at one point in the log. A keyspace is
/// one tenant's isolated set of keys, which clients see as an etcd of its own.
///
/// @param id the id of the keyspace
/// @param revision the latest main revision
/// @param compactRevision the revision below which reads fail as "compacted", or -1 if the keyspace
///     was never compacted
/// @param alarms the active alarms, in a fixed order
/// @param auth the users and roles
public record Keyspace(
        int id, long revision, long compactRevision, List<AlarmMember> alarms, AuthState auth) {
    public Keyspace {
        alarms = List.copyOf(alarms);
    }

    /// Returns the state of a keyspace that has never been written to.
    public static Keyspace empty(int id) {
        return new Keyspace(
                id, Revision.EMPTY, Revision.NEVER_COMPACTED, List.of(), AuthState.EMPTY);
    }

    /// Returns a copy with the given latest revision.
    public Keyspace atRevision(long newRevision) {
        return new Keyspace(id, newRevision, compactRevision, alarms, auth);
    }

    /// Returns a copy with the given compact revision.
    public Keyspace compactedAt(long newCompactRevision) {
        return new Keyspace(id, revision, newCompactRevision, alarms, auth);
    }

    /// Returns a copy with the given alarms.
    public Keyspace withAlarms(List<AlarmMember> newAlarms) {
        return new Keyspace(id, revision, compactRevision, newAlarms, auth);
    }

    /// Returns a copy with the given users and roles.
    public Keyspace withAuth(AuthState newAuth) {
        return new Keyspace(id, revision, compactRevision, alarms, newAuth);
    }
}
