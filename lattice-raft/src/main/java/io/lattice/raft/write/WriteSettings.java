package io.lattice.raft.write;

import java.time.Duration;

/// The timeouts and limits for queueing mutations and batching them into Raft log entries.
///
/// @param requestTimeout how long a request may wait for consensus
/// @param batchCommandsMax the maximum number of commands in one log entry
/// @param batchBytesMax the maximum size in bytes of the encoded commands in one log entry; a
///     single larger command still gets an entry of its own
/// @param batchWaitMax how long a busy node's batch may wait for more commands; 0 disables
///     this wait
/// @param queueCommandsMax the number of queued commands at which further ones are refused
/// @param queueBytesMax the encoded size in bytes of the queued commands at which further ones are
///     refused
public record WriteSettings(
        Duration requestTimeout,
        int batchCommandsMax,
        int batchBytesMax,
        Duration batchWaitMax,
        int queueCommandsMax,
        long queueBytesMax) {}
