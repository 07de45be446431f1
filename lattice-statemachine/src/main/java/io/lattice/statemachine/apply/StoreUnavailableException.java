package io.lattice.statemachine.apply;

/// Signals that the state machine's store is temporarily unreadable, because a snapshot from the
/// leader is replacing it or the node is stopping. This is not a fault. The same read succeeds a
/// little later, on this node or another one.
public final class StoreUnavailableException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    /// Creates an exception whose message gives the reason.
    public StoreUnavailableException(String message) {
        super(message);
    }
}
