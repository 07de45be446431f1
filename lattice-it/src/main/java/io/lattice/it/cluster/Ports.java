package io.lattice.it.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/// Allocates loopback ports from 24000 to 29999 for tests. These lie below the kernel's ephemeral
/// range, so no outgoing connection takes a port between the check and the bind. They also avoid
/// commonly used ports. Each process reserves its own subrange for its lifetime. Thread-safe.
public final class Ports {
    private static final int FIRST = 24_000;
    private static final int RANGES = 12;
    private static final int RANGE = 500;

    /// The lock on this process's range; its position is the range's number. Null before the first
    /// allocation.
    private static @Nullable FileLock range;

    private static int next;

    private Ports() {}

    /// Returns a free port that is not among the last 500 that this process tried.
    ///
    /// @throws IllegalStateException if none is free
    public static synchronized int free() {
        if (range == null) {
            range = claimRange();
        }
        int first = FIRST + (int) range.position() * RANGE;
        for (int attempt = 0; attempt < RANGE; attempt++) {
            int port = first + next;
            next = (next + 1) % RANGE;
            if (isFree(port)) {
                return port;
            }
        }
        throw new IllegalStateException(
                "no free port from " + first + " to " + (first + RANGE - 1));
    }

    /// Locks one byte of a file for each range; the kernel frees it when the process has ended.
    private static FileLock claimRange() {
        Path file =
                Path.of(
                        System.getProperty("java.io.tmpdir"),
                        "lattice-test-ports-" + System.getProperty("user.name"));
        try {
            FileChannel channel =
                    FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            for (int i = 0; i < RANGES; i++) {
                FileLock lock = channel.tryLock(i, 1, false);
                if (lock != null) {
                    return lock;
                }
            }
            channel.close();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot claim ports in " + file, e);
        }
        throw new IllegalStateException(
                "%d other processes hold all ranges of test ports".formatted(RANGES));
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            return true;
        } catch (IOException taken) {
            return false;
        }
    }
}
