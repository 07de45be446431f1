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

/// Wraps the output stream of Ratis' open log segment, so that the segment is fsynced when
/// [DelayedSync] requires it and not at every flush.
///
/// Ratis has its own settings for this, which apply to all groups at once. But with them, Ratis
/// continues after a failed fsync, and queues an fsync for every flush however many are already
/// waiting (`SegmentedRaftLogWorker`, Ratis 3.3.0). So this class replaces Ratis' own stream and
/// delegates the writing to it.
///
/// Only the log writer thread may use it, except for [#sync].
final class UnsyncedSegment extends SegmentedRaftLogOutputStream {
    /// The dummy file that the superclass opens.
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

    /// Wraps the log's open segment, unless it is already wrapped.
    ///
    /// @return whether this call wrapped it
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

    /// Fsyncs the data that has been flushed. May be called on any thread.
    ///
    /// @return false if the segment is closed; closing has fsynced it
    boolean sync() throws IOException {
        try {
            file.force(false);
            return true;
        } catch (ClosedChannelException e) {
            return false;
        }
    }

    /// Fsyncs and closes the segment, so that no segment starts before the previous one is on disk.
    /// A failure ends the process, because Ratis would only log it.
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
