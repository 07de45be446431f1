package io.lattice.statemachine.txn;

/// Reports that a request was rejected with a [Refusal], an etcd error for the client. Reads throw
/// it because their result types cannot carry an error, and the gateway's services throw it too.
/// Applying a command returns an [Outcome] instead. The exception has no stack trace, because it is
/// an expected response and not a defect.
public final class RefusalException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final Refusal refusal;

    /// Wraps a refusal.
    public RefusalException(Refusal refusal) {
        super(refusal.text(), null, false, false);
        this.refusal = refusal;
    }

    /// Returns the error to send to the client.
    public Refusal refusal() {
        return refusal;
    }
}
