package io.lattice.raft.write;

import java.time.Duration;

/// How mutations become log entries.
///
/// @param requestTimeout how long a request may wait for consensus
/// @param batchCommandsMax commands in one log entry
/// @param batchBytesMax encoded commands in one log entry, bytes; a single larger command still gets an entry of
///     its own
/// @param batchWaitMax how long a batch of a steady stream may wait for more; 0 for not at all
/// @param queueCommandsMax commands that may wait before further ones are refused
/// @param queueBytesMax encoded bytes that may wait before further ones are refused
public record WriteSettings(
        Duration requestTimeout,
        int batchCommandsMax,
        int batchBytesMax,
        Duration batchWaitMax,
        int queueCommandsMax,
        long queueBytesMax) {}
