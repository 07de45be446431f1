package io.lattice.statemachine.raft;

import io.lattice.statemachine.auth.TokenListener;

/// Notifies a replaceable listener when applied log entries issue or revoke auth tokens.
///
/// It drops tokens issued by entries that were already in the log when the process started. Those
/// tokens are treated as invalid, because it is unknown how long they have been idle. Revocations
/// are always passed on.
///
/// Only the apply thread may call its methods, except [#tell], which sets the listener.
final class GivenTokens implements TokenListener {
    private final long heldBefore;
    private volatile TokenListener listener = NONE;
    private long index;

    /// Creates a forwarder without a listener.
    ///
    /// @param log the extent of the Raft log when the process started
    GivenTokens(LogExtent log) {
        this.heldBefore = log.last();
    }

    /// Sets the listener that receives subsequent token events.
    void tell(TokenListener newListener) {
        listener = newListener;
    }

    /// Sets the index of the log entry that causes the following events.
    void begin(long entry) {
        index = entry;
    }

    @Override
    public void given(int keyspace, String user, String token) {
        if (index > heldBefore) {
            listener.given(keyspace, user, token);
        }
    }

    @Override
    public void taken(int keyspace, String user) {
        listener.taken(keyspace, user);
    }

    @Override
    public void takenAll(int keyspace) {
        listener.takenAll(keyspace);
    }

    @Override
    public void lost() {
        listener.lost();
    }
}
