package io.lattice.statemachine.raft;

import com.google.common.primitives.UnsignedLongs;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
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
/// The file holds the index twice, and the lower value counts. Damage to one of them can therefore
/// only delay the replay until there is a leader, and never commits an entry. Versions up to 0.4.0
/// use only the first value.
///
/// Recording an index costs only two memory writes. The index survives a process crash, but after a
/// power loss the file may hold an older one. If the file system cannot map files, the node runs
/// without the file and without this guarantee. Only the apply thread records indexes.
final class CommitMark implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CommitMark.class);
    private static final ValueLayout.OfLong INDEX =
            ValueLayout.JAVA_LONG.withOrder(ByteOrder.BIG_ENDIAN);
    private static final int FILE_BYTES = 2 * Long.BYTES;

    private final Arena arena;
    private final MemorySegment content;
    private final long found;
    private long last;

    private CommitMark(Path file, Arena arena, MemorySegment content, long lastIndex) {
        this.arena = arena;
        this.content = content;
        long first = content.get(INDEX, 0);
        long second = content.get(INDEX, Long.BYTES);
        long noted = UnsignedLongs.min(first, second) - 1;
        this.found = noted >= 0 && noted <= lastIndex ? noted : -1;
        this.last = found;
        if (first != second) {
            LOG.warn(
                    "{} is damaged, half written or from an earlier version: entries after {} are applied once there is a leader",
                    file,
                    found);
        }
        if (first != second || noted != found) {
            // Reset durably. The log will reach that index again with different entries, and power
            // may fail before one of them is recorded.
            store(found);
            content.force();
        }
    }

    /// Opens the file, creating it if necessary.
    ///
    /// @param lastIndex the last index in the log or the state. A higher index in the file belongs
    ///     to another log, or to a log that has lost its tail, and is discarded permanently
    /// @return null if the file system cannot map files; the node can run without the file
    /// @throws IOException if the file can be neither used nor deleted
    // [#close] closes the arena.
    @SuppressWarnings("MustBeClosedChecker")
    static @Nullable CommitMark open(Path file, long lastIndex) throws IOException {
        Arena arena = Arena.ofShared();
        try (FileChannel channel =
                FileChannel.open(
                        file,
                        StandardOpenOption.CREATE,
                        StandardOpenOption.READ,
                        StandardOpenOption.WRITE)) {
            if (channel.size() < FILE_BYTES) {
                extend(channel);
            }
            return new CommitMark(
                    file,
                    arena,
                    channel.map(FileChannel.MapMode.READ_WRITE, 0, FILE_BYTES, arena),
                    lastIndex);
        } catch (IOException | UnsupportedOperationException e) {
            arena.close();
            // A later process must not trust an index that this one could not reset.
            Files.deleteIfExists(file);
            FileTrees.sync(file.resolveSibling(""));
            LOG.warn(
                    "{} can't be mapped: without a leader, this node may show an older state after it was killed than before",
                    file,
                    e);
            return null;
        }
    }

    /// Repeats the only value of an earlier version's file, or fills a new file with zeros. A full
    /// disk then fails here, and not at a write to the mapped memory.
    private static void extend(FileChannel channel) throws IOException {
        ByteBuffer values = ByteBuffer.allocate(FILE_BYTES);
        long first = channel.read(values, 0) >= Long.BYTES ? values.getLong(0) : 0;
        values.clear().putLong(first).putLong(first).flip();
        while (values.hasRemaining()) {
            channel.write(values, values.position());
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
            store(index);
        }
    }

    private void store(long index) {
        content.set(INDEX, 0, index + 1);
        content.set(INDEX, Long.BYTES, index + 1);
    }

    @Override
    public void close() {
        arena.close();
    }
}
