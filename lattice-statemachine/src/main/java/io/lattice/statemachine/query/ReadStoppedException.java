package io.lattice.statemachine.query;

import java.io.Serial;

/// Aborts a long read whose response is no longer wanted, for example because the call was
/// cancelled.
public final class ReadStoppedException extends RuntimeException {
    @Serial private static final long serialVersionUID = 1;

    ReadStoppedException() {
        super("nobody wants the answer any more", null, false, false);
    }
}
