package io.lattice.statemachine.txn;

import com.google.protobuf.Message;

/// The result of applying one command from the Raft log: [Applied] with a response, [Unanswered] if
/// the command took effect but its response was too large to build at once, or [Refused] with an
/// error. Whether the command takes effect is the same on every replica.
public sealed interface Outcome {
    /// The outcome of a command that took effect.
    ///
    /// @param response the response message of the command's RPC; for a `publish_member` command,
    ///     the command itself
    /// @param revision the newest revision of the keyspace (the tenant's key-value store) right
    ///     after the command
    record Applied(Message response, long revision) implements Outcome {}

    /// The outcome of a command that took effect, but whose response is too large to build on the
    /// apply thread. `QueryExecutor.applied` reconstructs the response from the MVCC history.
    ///
    /// @param before the keyspace's newest revision right before the command
    record Unanswered(long before) implements Outcome {}

    /// The outcome of a command that was rejected and changed nothing.
    ///
    /// @param refusal the error to return to the client
    record Refused(Refusal refusal) implements Outcome {}
}
