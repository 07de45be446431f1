package io.lattice.raft.log;

import com.google.common.base.Throwables;
import io.lattice.raft.internals.RatisInternals;
import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;

/// The segment that Ratis writes its log to, synced when [DelayedSync] wants it and not at each flush.
///
/// Ratis has settings for that too, for all groups at once, but with these it goes on after a sync that failed, and keeps a sync for each flush,
/// however many wait already (`SegmentedRaftLogWorker`, Ratis 3.3.0). So this takes the place of Ratis' own stream, and leaves
/// the writing to that.
///
/// Belongs to the thread that writes the log, but for [#sync].
final class UnsyncedSegment extends SegmentedRaftLogOutputStream {
    /// What the superclass takes for its file.
    private static final File NOWHERE = new File("/dev/null");

    private final SegmentedRaftLogOutputStream segment;
    private final Object channel;
    private final FileChannel file;
    private final DelayedSync syncs;

    private UnsyncedSegment(SegmentedRaftLogOutputStream segment, DelayedSync syncs)
            throws IOException {
        super(NOWHERE, true, 0, 0, ByteBuffer.allocate(0));
        ((Closeable) RatisInternals.SEGMENT_BUFFER.get(this)).close();
        this.segment = segment;
        this.channel = RatisInternals.SEGMENT_BUFFER.get(segment);
        this.file = RatisInternals.SEGMENT_FILE.get(channel);
        this.syncs = syncs;
    }

    /// Takes the place of the segment that a log has open, if it hasn't yet.
    ///
    /// @return whether it does so only now
    static boolean install(RaftLog log, DelayedSync syncs) throws IOException {
        Object worker = RatisInternals.LOG_WORKER.get(log);
        SegmentedRaftLogOutputStream open = RatisInternals.OPEN_SEGMENT.get(worker);
        if (open instanceof UnsyncedSegment) {
            return false;
        }
        RatisInternals.OPEN_SEGMENT.set(worker, new UnsyncedSegment(open, syncs));
        return true;
    }

    @Override
    public void write(LogEntryProto entry) throws IOException {
        segment.write(entry);
        syncs.written(entry);
    }

    @Override
    public void flush() throws IOException {
        if (!syncs.isDue()) {
            writeOut();
            syncs.leftUnsynced(this);
            return;
        }
        try {
            segment.flush();
        } catch (IOException e) {
            syncs.failed(e);
            throw e;
        }
        syncs.synced();
    }

    /// Hands what is buffered to the operating system.
    private void writeOut() throws IOException {
        try {
            RatisInternals.FLUSH_BUFFER.invoke(channel);
        } catch (Throwable e) {
            Throwables.throwIfInstanceOf(e, IOException.class);
            Throwables.throwIfUnchecked(e);
            throw new IOException(e);
        }
    }

    /// Syncs what has been flushed. On any thread.
    ///
    /// @return false if the segment is closed, which has synced it
    boolean sync() throws IOException {
        try {
            file.force(false);
            return true;
        } catch (ClosedChannelException e) {
            return false;
        }
    }

    /// Syncs it first: no segment is begun before the last one is on disk. Ratis only logs what fails here.
    @Override
    public void close() throws IOException {
        try {
            segment.close();
        } catch (IOException e) {
            syncs.failed(e);
            throw e;
        }
        syncs.synced();
    }
}
