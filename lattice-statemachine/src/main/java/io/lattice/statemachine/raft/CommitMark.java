package io.lattice.statemachine.raft;

import com.google.common.primitives.UnsignedLongs;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Persists the index of the last log entry that this node knows to be committed, in a small file.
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
/// Recording an index costs one write without an fsync. The index survives a process crash, but after
/// a power loss or a failed write the file may hold an older one. The file is not mapped into memory:
/// a thread that waits for a frozen disk in Java code would stop all others at the next safepoint.
/// Only the apply thread records indexes.
final class CommitMark implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CommitMark.class);
    private static final int FILE_BYTES = 2 * Long.BYTES;

    private final Path file;
    private final FileChannel channel;
    private final ByteBuffer values = ByteBuffer.allocateDirect(FILE_BYTES);
    private final long found;
    private long last;
    private boolean failing;

    private CommitMark(Path file, FileChannel channel, long lastIndex) throws IOException {
        this.file = file;
        this.channel = channel;
        int length = channel.read(values, 0);
        long first = length >= Long.BYTES ? values.getLong(0) : 0;
        long second = length == FILE_BYTES ? values.getLong(Long.BYTES) : first;
        long noted = UnsignedLongs.min(first, second) - 1;
        this.found = noted >= 0 && noted <= lastIndex ? noted : -1;
        this.last = found;
        if (first != second) {
            LOG.warn(
                    "{} is damaged, half written or from an earlier version, and is reset. The entries after {} will be applied once there is a leader. No action is needed.",
                    file,
                    found);
        }
        if (first != second || noted != found) {
            // Reset durably. The log will reach that index again with different entries, and power
            // may fail before one of them is recorded.
            store(found);
            channel.force(false);
        }
    }

    /// Opens the file, creating it if necessary.
    ///
    /// @param lastIndex the last index in the log or the state. A higher index in the file belongs
    ///     to another log, or to a log that has lost its tail, and is discarded permanently
    /// @return null if the file cannot be used; the node can run without it
    /// @throws IOException if the file can be neither used nor deleted
    static @Nullable CommitMark open(Path file, long lastIndex) throws IOException {
        FileChannel channel = null;
        try {
            channel =
                    FileChannel.open(
                            file,
                            StandardOpenOption.CREATE,
                            StandardOpenOption.READ,
                            StandardOpenOption.WRITE);
            return new CommitMark(file, channel, lastIndex);
        } catch (IOException e) {
            if (channel != null) {
                channel.close();
            }
            // A later process must not trust an index that this one could not reset.
            Files.deleteIfExists(file);
            FileTrees.sync(file.resolveSibling(""));
            warn(file, e);
            return null;
        }
    }

    private static void warn(Path file, IOException failure) {
        LOG.warn(
                "cannot record the commit index in {}. If this node is killed and restarts, it may serve older data until there is a leader."
                        + " Check this node's disk and its free space.",
                file,
                failure);
    }

    /// Returns the index that the previous process recorded, or -1 if there is none.
    long found() {
        return found;
    }

    /// Records a committed entry. Called before its effects become visible. Ignores replayed
    /// entries, which are already recorded.
    void advance(long index) {
        if (index <= last) {
            return;
        }
        last = index;
        try {
            store(index);
            failing = false;
        } catch (IOException e) {
            if (!failing) {
                warn(file, e);
            }
            failing = true;
        }
    }

    private void store(long index) throws IOException {
        values.clear().putLong(index + 1).putLong(index + 1).flip();
        while (values.hasRemaining()) {
            channel.write(values, values.position());
        }
    }

    @Override
    public void close() {
        try {
            channel.close();
        } catch (IOException e) {
            warn(file, e);
        }
    }
}
