package io.lattice.gateway.kv;

import io.lattice.gateway.rpc.ResponseMemory;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/// The reads of a node whose answers are made while their clients take them, and the memory for them. Each keeps a view of the
/// store open, and what it shows from being compacted away.
///
/// Thread-safe.
public final class ActiveReads {
    private static final long POLL_MS = 1_000;

    private final ResponseMemory memory;
    private final Set<ChunkedRead> open = ConcurrentHashMap.newKeySet();

    /// @param timer looks after them once a second
    public ActiveReads(ResponseMemory memory, ScheduledExecutorService timer) {
        this.memory = memory;
        var _ = timer.scheduleWithFixedDelay(this::poll, POLL_MS, POLL_MS, TimeUnit.MILLISECONDS);
    }

    /// Shared with all that clients take slowly.
    public ResponseMemory memory() {
        return memory;
    }

    /// What each may take for sorting.
    long sortBytes() {
        return memory.bytesMax() / 4;
    }

    void add(ChunkedRead read) {
        open.add(read);
    }

    void remove(ChunkedRead read) {
        open.remove(read);
    }

    /// Reads that have a view open.
    public int open() {
        return open.size();
    }

    private void poll() {
        memory.poll();
        open.forEach(ChunkedRead::poll);
    }
}
