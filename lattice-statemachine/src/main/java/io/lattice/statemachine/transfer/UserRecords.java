package io.lattice.statemachine.transfer;

import io.lattice.proto.history.Users;
import io.lattice.statemachine.auth.AuthState;

/// Converts between the users and roles of a keyspace and the record that carries them.
public final class UserRecords {

    private UserRecords() {}

    /// Returns the record that carries these users and roles.
    public static Users record(AuthState auth) {
        return Users.newBuilder()
                .setEnabled(auth.enabled())
                .setRevision(auth.revision())
                .addAllUsers(auth.users())
                .addAllRoles(auth.roles())
                .build();
    }

    /// Returns the users and roles that a record describes.
    public static AuthState state(Users record) {
        return AuthState.of(
                record.getEnabled(),
                record.getRevision(),
                record.getUsersList(),
                record.getRolesList());
    }
}
