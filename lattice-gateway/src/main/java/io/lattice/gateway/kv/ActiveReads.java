package io.lattice.gateway.kv;

import io.lattice.gateway.rpc.ResponseMemory;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Tracks a node's chunked reads in flight and provides the memory budget for them. A chunked read
/// produces its response incrementally, as the client reads it. Each one holds a view (a consistent
/// snapshot) of the store open, which keeps compaction from removing the data in that view.
///
/// Thread-safe.
public final class ActiveReads {
    /// The pause between two calls of [#poll].
    public static final Duration POLL_PAUSE = Duration.ofSeconds(1);

    private final ResponseMemory memory;
    private final Set<ChunkedRead> open = ConcurrentHashMap.newKeySet();

    /// Creates an empty registry of reads.
    public ActiveReads(ResponseMemory memory) {
        this.memory = memory;
    }

    /// Returns the memory budget, which is shared by all responses that clients read slowly.
    public ResponseMemory memory() {
        return memory;
    }

    /// Returns the number of bytes that each read may use for sorting.
    long sortBytes() {
        return memory.bytesMax() / 4;
    }

    void add(ChunkedRead read) {
        open.add(read);
    }

    void remove(ChunkedRead read) {
        open.remove(read);
    }

    /// Returns the number of reads that have a view open.
    public int open() {
        return open.size();
    }

    /// Checks the reads and the memory budget for clients that have stopped reading.
    public void poll() {
        memory.poll();
        open.forEach(ChunkedRead::poll);
    }
}
