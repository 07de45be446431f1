package io.lattice.statemachine.auth;

/// Receives callbacks when applied log entries issue or revoke auth tokens. Tokens are not part of
/// the stored state; each node keeps them in memory. A token belongs to one keyspace (one tenant).
///
/// The callbacks run on the apply thread, before the client that sent the command gets its
/// response. The exception is [#lost], which the thread that opens the store calls.
public interface TokenListener {
    /// A listener that ignores all callbacks, for stores whose tokens are not needed.
    TokenListener NONE =
            new TokenListener() {
                @Override
                public void given(int keyspace, String user, String token) {}

                @Override
                public void taken(int keyspace, String user) {}

                @Override
                public void takenAll(int keyspace) {}

                @Override
                public void lost() {}
            };

    /// Reports that a token was issued to a user.
    void given(int keyspace, String user, String token);

    /// Reports that all tokens of a user were revoked.
    void taken(int keyspace, String user);

    /// Reports that all tokens of a keyspace were revoked.
    void takenAll(int keyspace);

    /// Reports that the state was loaded or replaced by a later one. Which tokens were issued or
    /// revoked in between is unknown.
    void lost();
}
