package io.lattice.it.failover;

/// One attempt to put a value in a failover test, with its timing and outcome.
///
/// @param number the value; for a register it grows with every attempt
/// @param client who wrote, and through which node
/// @param start and end are System.nanoTime around the call
/// @param revision the acknowledged revision, otherwise 0
/// @param error the error that the client received, otherwise empty
record Write(
        String key,
        long number,
        String client,
        long start,
        long end,
        Outcome outcome,
        long revision,
        String error) {

    /// What the client knows about whether a write was applied.
    enum Outcome {
        /// The server confirmed the write.
        ACKNOWLEDGED,
        /// Nothing was sent, or the server reported that the write was not applied.
        FAILED,
        /// The write may have been applied, or may still be.
        AMBIGUOUS
    }

    boolean isAcknowledged() {
        return outcome == Outcome.ACKNOWLEDGED;
    }

    @Override
    public String toString() {
        return "write %s = %d by %s, %.3f to %.3f ms: %s%s%s"
                .formatted(
                        key,
                        number,
                        client,
                        start / 1e6,
                        end / 1e6,
                        outcome,
                        isAcknowledged() ? " at revision " + revision : "",
                        error.isEmpty() ? "" : " (" + error + ")");
    }
}
