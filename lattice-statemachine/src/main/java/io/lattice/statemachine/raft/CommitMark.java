package io.lattice.statemachine.raft;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Persists the index of the last log entry that this node knows to be committed, in a small
/// memory-mapped file.
///
/// The Raft log does not record its commit index, so a restarting node would have to learn it from
/// a leader. With this file, the node immediately replays up to where it was when the process was
/// killed. After a process crash it thus serves no older state than before, even if there is no
/// leader.
///
/// Recording an index costs only a memory write. The index survives a process crash, but after a
/// power loss the file may hold an older one. If the file system cannot map files, the node runs
/// without the file and without this guarantee. Only the apply thread records indexes.
final class CommitMark implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CommitMark.class);
    private static final ValueLayout.OfLong INDEX =
            ValueLayout.JAVA_LONG.withOrder(ByteOrder.BIG_ENDIAN);

    private final Arena arena;
    private final MemorySegment content;
    private final long found;
    private long last;

    private CommitMark(Arena arena, MemorySegment content, long lastIndex) {
        this.arena = arena;
        this.content = content;
        long noted = content.get(INDEX, 0) - 1;
        this.found = noted <= lastIndex ? noted : -1;
        this.last = found;
        if (noted > lastIndex) {
            // Reset durably. The log will reach that index again with different entries, and power
            // may fail before one of them is recorded.
            content.set(INDEX, 0, 0);
            content.force();
        }
    }

    /// Opens the file, creating it if necessary.
    ///
    /// @param lastIndex the last index in the log or the state. A higher index in the file belongs
    ///     to another log, or to a log that has lost its tail, and is discarded permanently
    /// @return null if the file system cannot map files; the node can run without the file
    // [#close] closes the arena.
    @SuppressWarnings("MustBeClosedChecker")
    static @Nullable CommitMark open(Path file, long lastIndex) {
        Arena arena = Arena.ofShared();
        try (FileChannel channel =
                FileChannel.open(
                        file,
                        StandardOpenOption.CREATE,
                        StandardOpenOption.READ,
                        StandardOpenOption.WRITE)) {
            // Mapping extends the file with zeros as needed.
            return new CommitMark(
                    arena,
                    channel.map(FileChannel.MapMode.READ_WRITE, 0, INDEX.byteSize(), arena),
                    lastIndex);
        } catch (IOException | UnsupportedOperationException e) {
            arena.close();
            LOG.warn(
                    "{} can't be mapped: without a leader, this node may show an older state after it was killed than before",
                    file,
                    e);
            return null;
        }
    }

    /// Returns the index that the previous process recorded, or -1 if there is none.
    long found() {
        return found;
    }

    /// Records a committed entry. Called before its effects become visible. Ignores replayed
    /// entries, which are already recorded.
    void advance(long index) {
        if (index > last) {
            last = index;
            content.set(INDEX, 0, index + 1);
        }
    }

    @Override
    public void close() {
        arena.close();
    }
}
