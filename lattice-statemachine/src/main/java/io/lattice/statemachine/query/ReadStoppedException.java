package io.lattice.statemachine.query;

import java.io.Serial;

/// Aborts a long read whose response is no longer wanted, for example because the call was
/// cancelled.
public final class ReadStoppedException extends RuntimeException {
    @Serial private static final long serialVersionUID = 1;

    ReadStoppedException() {
        super("the caller no longer waits for the response", null, false, false);
    }
}
