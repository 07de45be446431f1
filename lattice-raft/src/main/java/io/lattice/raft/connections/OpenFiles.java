package io.lattice.raft.connections;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.OperatingSystemMXBean;

/// Divides the process's file descriptor limit among the stores, peer connections and client
/// connections. A node that cannot open a file for its log or its store exits, so connections must
/// not use up the descriptors.
///
/// @param limit the process's file descriptor limit (`ulimit -n`)
public record OpenFiles(long limit) {
    private static final int PART_OF_TABLES = 8;
    private static final int PART_OF_PEERS = 8;
    private static final int PEERS_MAX = 4_096;

    /// The descriptors reserved for the log, for files that the stores are writing or copying, and
    /// for the telemetry port.
    private static final int RESERVE = 192;

    /// Clients get at least the limit divided by this number, however few descriptors are left.
    private static final int PART_OF_CLIENTS_MIN = 8;

    /// Returns the budget of this process. There is no limit if the operating system does not
    /// report one.
    public static OpenFiles ofProcess() {
        return new OpenFiles(
                system() instanceof UnixOperatingSystemMXBean unix
                        ? unix.getMaxFileDescriptorCount()
                        : Integer.MAX_VALUE);
    }

    /// Returns the number of open file descriptors, or 0 if the operating system does not report
    /// it.
    public static long openNow() {
        return system() instanceof UnixOperatingSystemMXBean unix
                ? unix.getOpenFileDescriptorCount()
                : 0;
    }

    private static OperatingSystemMXBean system() {
        return ManagementFactory.getOperatingSystemMXBean();
    }

    /// Returns the number of table files that all stores together may keep open.
    public int tables() {
        return atMost(limit / PART_OF_TABLES, Integer.MAX_VALUE);
    }

    /// Returns the maximum number of connections on the Raft port.
    public int peers() {
        return atMost(limit / PART_OF_PEERS, PEERS_MAX);
    }

    /// Returns the maximum number of connections on the client port.
    ///
    /// @param open the number of files that are open when the port opens
    /// @param tables the number of table files that the stores may keep open; it doubles while a
    ///     checkpoint (a local snapshot of the state) is made
    public int clients(long open, int tables) {
        long left = limit - open - 2L * tables - peers() - RESERVE;
        return atMost(Math.max(limit / PART_OF_CLIENTS_MIN, left), Integer.MAX_VALUE);
    }

    private static int atMost(long value, int most) {
        return Math.clamp(value, 1, most);
    }
}
