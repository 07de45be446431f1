package io.lattice.it.failover;

/// A client that puts keys in a failover test. Only one thread may use it.
interface PutClient extends AutoCloseable {
    /// Tries once, without any retry.
    Result put(String key, long number);

    @Override
    void close();

    /// The outcome of a put.
    ///
    /// @param revision the acknowledged revision, otherwise 0
    /// @param error the error that the client received, otherwise empty
    record Result(Write.Outcome outcome, long revision, String error) {
        static Result acknowledged(long revision) {
            return new Result(Write.Outcome.ACKNOWLEDGED, revision, "");
        }

        /// Classifies an error by its text. It is a definite failure only if the text shows that
        /// nothing was sent or applied.
        static Result error(String text) {
            boolean certain =
                    text.contains("etcdserver: too many requests")
                            || text.contains("etcdserver: no leader")
                            || text.contains("Connection refused");
            return new Result(certain ? Write.Outcome.FAILED : Write.Outcome.AMBIGUOUS, 0, text);
        }
    }
}
