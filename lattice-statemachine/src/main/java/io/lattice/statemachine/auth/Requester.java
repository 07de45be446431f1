package io.lattice.statemachine.auth;

import io.lattice.proto.command.Command;

/// The user on whose behalf a request is made.
///
/// @param name the name of the user, who may not exist; empty for a client certificate without a
///     common name
/// @param revision the auth revision (the counter of changes to users and roles) at which the user
///     was identified, or 0 if the request carries no credentials
public record Requester(String name, long revision) {
    /// The requester of a request that carries no credentials.
    public static final Requester NOBODY = new Requester("", 0);

    /// Returns the user that the proposing node has recorded in a command.
    public static Requester of(Command command) {
        return command.hasRequester()
                ? new Requester(
                        command.getRequester().getName(), command.getRequester().getAuthRevision())
                : NOBODY;
    }

    /// Returns whether the request identifies a user.
    public boolean isKnown() {
        return revision != 0;
    }
}
