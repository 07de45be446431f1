package io.lattice.raft.connections;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.OperatingSystemMXBean;

/// Shares out the files that this process may have open, connections among them: without a file for the log or the store a node
/// ends.
///
/// @param limit the process's own (`ulimit -n`)
public record OpenFiles(long limit) {
    private static final int PART_OF_TABLES = 8;
    private static final int PART_OF_PEERS = 8;
    private static final int PEERS_MAX = 4_096;

    /// For the log, what is being written or copied in the stores, and the telemetry port.
    private static final int RESERVE = 192;

    /// Of what is left for clients when there is little.
    private static final int PART_OF_CLIENTS_MIN = 8;

    /// The files of this process. Where the system doesn't tell, there is no limit.
    public static OpenFiles ofProcess() {
        return new OpenFiles(
                system() instanceof UnixOperatingSystemMXBean unix
                        ? unix.getMaxFileDescriptorCount()
                        : Integer.MAX_VALUE);
    }

    /// How many are open now.
    public static long openNow() {
        return system() instanceof UnixOperatingSystemMXBean unix
                ? unix.getOpenFileDescriptorCount()
                : 0;
    }

    private static OperatingSystemMXBean system() {
        return ManagementFactory.getOperatingSystemMXBean();
    }

    /// Tables that all stores together may keep open.
    public int tables() {
        return atMost(limit / PART_OF_TABLES, Integer.MAX_VALUE);
    }

    /// Connections that the Raft port takes.
    public int peers() {
        return atMost(limit / PART_OF_PEERS, PEERS_MAX);
    }

    /// Connections that the client port may take.
    ///
    /// @param open files that are open when it opens
    /// @param tables what the stores may keep open; twice that while a checkpoint is made
    public int clients(long open, int tables) {
        long left = limit - open - 2L * tables - peers() - RESERVE;
        return atMost(Math.max(limit / PART_OF_CLIENTS_MIN, left), Integer.MAX_VALUE);
    }

    private static int atMost(long value, int most) {
        return Math.clamp(value, 1, most);
    }
}
