package io.lattice.statemachine.move;

/// Reports that an attempt to move a keyspace cannot succeed and has to be cancelled. The message
/// tells the operator why.
public final class MoveFailedException extends Exception {
    private static final long serialVersionUID = 1L;

    public MoveFailedException(String reason) {
        super(reason);
    }
}
