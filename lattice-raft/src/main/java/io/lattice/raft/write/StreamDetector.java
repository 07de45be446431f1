package io.lattice.raft.write;

import java.util.concurrent.TimeUnit;

/// Detects whether one tenant's commands form a stream: an open-loop workload, in which commands
/// arrive independently of earlier responses. A node sends commands to Raft in batches, one batch
/// at a time. The commands of a stream may be delayed to form larger batches ([StreamPacer]),
/// whereas those of other tenants are not delayed for a stream.
///
/// Closed-loop clients send their next command only after a response, so none of their commands
/// arrives while a batch that holds all of them is in flight. The commands of a stream do arrive
/// then. The share of a stream's commands that arrive then equals the share of time in which a
/// batch is in flight. That is one third if the pause before each batch is twice its time in
/// flight.
///
/// Closed-loop clients that alternate in two batches look like a stream until a wait merges them,
/// and for about a hundred commands afterwards. A tenant with few commands rarely has two at once,
/// so it does not count as a stream either.
///
/// Not thread-safe: the owner must synchronize access.
final class StreamDetector {
    /// The factor by which a command's weight decays with each later command.
    private static final double DECAY = 63.0 / 64;

    /// The minimum fraction of a stream's commands that arrive while others are in flight.
    private static final double PART_MIN = 1.0 / 8;

    /// The minimum weighted number of such commands, to rule out chance.
    private static final double COMMANDS_MIN = 4;

    /// The idle time after which the statistics are reset, because the earlier writers may have
    /// stopped.
    private static final long PAUSE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(200);

    private double commands;
    private double early;
    private long lastNanos;

    /// Records the arrival of a command.
    ///
    /// @param whileUnderWay whether another command of the same tenant was in flight
    void came(boolean whileUnderWay, long nowNanos) {
        if (nowNanos - lastNanos > PAUSE_NANOS_MAX) {
            commands = 0;
            early = 0;
        }
        lastNanos = nowNanos;
        commands = DECAY * commands + 1;
        early = DECAY * early + (whileUnderWay ? 1 : 0);
    }

    boolean isStream() {
        return early >= COMMANDS_MIN && early >= PART_MIN * commands;
    }
}
