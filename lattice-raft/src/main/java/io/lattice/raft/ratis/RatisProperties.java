package io.lattice.raft.ratis;

import io.lattice.statemachine.storage.FileTrees;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/// Builds the configuration properties of the Ratis server. Settings that differ from Ratis'
/// defaults have a comment with the reason.
public final class RatisProperties {
    /// The largest entry that a node appends or reads. A request of 32 MiB has to fit with room to
    /// spare, because an entry that is too large makes the leader step down. The value does not
    /// depend on the configuration, so that a node reads whatever it or a peer has written.
    private static final int ENTRY_BYTES_MAX = 34 << 20;

    /// The buffer outside the heap through which each group writes its log.
    private static final int WRITE_BUFFER_BYTES = 256 << 10;

    private static final int PREALLOCATED_BYTES = 512 << 10;

    /// The maximum number of entries in flight, by Ratis' own count. Ratis sometimes fails to
    /// decrement that count.
    public static final int PERMITS = 2048;

    private static final int MESSAGE_BYTES_MAX = 64 << 20;

    private RatisProperties() {}

    static RaftProperties of(RatisSettings settings, Path walDirectory) {
        RaftProperties p = new LiteralPaths();
        // The default is below /tmp.
        File wal = walDirectory.toFile();
        RaftServerConfigKeys.setStorageDir(p, List.of(wal));
        RaftServerConfigKeys.setRemovedGroupsDir(p, walDirectory.resolve("removed").toFile());
        transport(p, settings);
        elections(p, settings);
        log(p, settings);
        snapshots(p);
        // Replies are empty, and nothing is ever sent again under the same id: the cache only costs
        // heap.
        RaftServerConfigKeys.RetryCache.setExpiryTime(p, seconds(2));
        // By default Ratis closes its server after the process was paused for a minute. Such a node
        // is only behind, and catches up like any other.
        RaftServerConfigKeys.setCloseThreshold(p, TimeDuration.valueOf(36_500, TimeUnit.DAYS));
        // Reads use Lattice's own read index.
        RaftServerConfigKeys.Read.setOption(p, RaftServerConfigKeys.Read.Option.DEFAULT);
        RaftServerConfigKeys.Read.setLeaderLeaseEnabled(p, false);
        return p;
    }

    private static void transport(RaftProperties p, RatisSettings settings) {
        p.set(RaftConfigKeys.Rpc.TYPE_KEY, RatisTransport.Type.class.getName());
        if (!settings.bindHost().isEmpty()) {
            GrpcConfigKeys.Server.setHost(p, settings.bindHost());
        }
        GrpcConfigKeys.Server.setPort(p, settings.bindPort());
        GrpcConfigKeys.setMessageSizeMax(p, SizeInBytes.valueOf(MESSAGE_BYTES_MAX));
    }

    private static void elections(RaftProperties p, RatisSettings settings) {
        TimeDuration min = millis(settings.electionTimeoutMin());
        TimeDuration max = millis(settings.electionTimeoutMax());
        RaftServerConfigKeys.Rpc.setTimeoutMin(p, min);
        RaftServerConfigKeys.Rpc.setTimeoutMax(p, max);
        // A lone node has nobody to wait for.
        boolean alone = settings.alone();
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(
                p, alone ? TimeDuration.valueOf(20, TimeUnit.MILLISECONDS) : min);
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(
                p, alone ? TimeDuration.valueOf(40, TimeUnit.MILLISECONDS) : max);
        // By default a node that lost its majority doesn't campaign for 10 s.
        RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(p, seconds(1));
        RaftServerConfigKeys.LeaderElection.setPreVote(p, true);
    }

    private static void log(RaftProperties p, RatisSettings settings) {
        RaftServerConfigKeys.Log.setUseMemory(p, false);
        RaftServerConfigKeys.Log.setSegmentSizeMax(
                p, SizeInBytes.valueOf(settings.segmentSizeBytes()));
        RaftServerConfigKeys.Log.setWriteBufferSize(p, SizeInBytes.valueOf(WRITE_BUFFER_BYTES));
        // One entry waits while the zeros of each step are written. The default is 4 MiB.
        RaftServerConfigKeys.Log.setPreallocatedSize(p, SizeInBytes.valueOf(PREALLOCATED_BYTES));
        // A closed segment leaves the heap as soon as it can.
        RaftServerConfigKeys.Log.setSegmentCacheNumMax(p, 0);
        // A full log queue blocks under the server's lock, so writes are refused before it is full.
        RaftServerConfigKeys.Log.setQueueElementLimit(p, 4096);
        RaftServerConfigKeys.Write.setElementLimit(p, PERMITS);
        // By default, a follower that catches up fsyncs after every 128 entries.
        RaftServerConfigKeys.Log.setForceSyncNum(p, AppendBatch.ENTRIES_MAX);
        // With it on, a dead follower stops commits.
        RaftServerConfigKeys.Write.setFollowerGapRatioMax(p, -1f);
        // Either of these would advance past a failed sync.
        RaftServerConfigKeys.Log.setUnsafeFlushEnabled(p, false);
        RaftServerConfigKeys.Log.setAsyncFlushEnabled(p, false);
        // Composing orders appends with two more threads, and acknowledges entries that are not
        // stored. SerializedAppends orders them instead.
        RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(p, false);
        RaftServerConfigKeys.Log.setCorruptionPolicy(
                p, RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION);
        // Otherwise every commit costs an entry and a sync more.
        RaftServerConfigKeys.Log.setLogMetadataEnabled(p, false);
        // Otherwise a dead peer pins the log for ever.
        RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(p, true);
        // The state machine decides what can be purged, also by size. By default Ratis skips a
        // purge of fewer than 1,024 entries.
        RaftServerConfigKeys.Log.setPurgePreservationLogNum(p, 0);
        RaftServerConfigKeys.Log.setPurgeGap(p, 1);
        // By default the apply thread takes a fair lock for each entry, and queues behind the
        // threads that append or raise the commit index. A node that replays its log under load
        // would then advance no faster than they do. The log's components have their own locks. The
        // only reader that needs this lock is a leader that commits (`getEntries`). It holds the
        // server's monitor, as does every thread that appends to a leader's log (Ratis 3.3.0).
        RaftServerConfigKeys.Log.setReadLockEnabled(p, false);
        RaftServerConfigKeys.Log.Appender.setBufferByteLimit(
                p, SizeInBytes.valueOf(ENTRY_BYTES_MAX));
    }

    private static void snapshots(RaftProperties p) {
        // The state machine makes checkpoints in the background; Ratis' own trigger would hold up
        // applying.
        RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(p, false);
        RaftServerConfigKeys.Snapshot.setTriggerWhenStopEnabled(p, false);
        RaftServerConfigKeys.Log.Appender.setInstallSnapshotEnabled(p, true);
    }

    private static TimeDuration millis(Duration duration) {
        return TimeDuration.valueOf(duration.toMillis(), TimeUnit.MILLISECONDS);
    }

    private static TimeDuration seconds(long seconds) {
        return TimeDuration.valueOf(seconds, TimeUnit.SECONDS);
    }

    /// Takes directory names literally. Ratis would treat a comma as a separator and `${…}` as a
    /// variable, and would keep the log in the wrong place.
    private static final class LiteralPaths extends RaftProperties {
        @Override
        public File getFile(String name, File defaultValue) {
            String folder = getRaw(name);
            return folder == null ? defaultValue : new File(folder);
        }

        /// Returns the value as a single directory, because only one is ever set.
        @Override
        public List<File> getFiles(String name, List<File> defaultValue) {
            String folder = getRaw(name);
            return folder == null ? defaultValue : List.of(new LogDirectory(folder));
        }
    }

    /// The directory of the logs, whose listing reports a failure. Ratis would take a failed listing
    /// for an empty directory, and format the group's folder, which deletes its log.
    private static final class LogDirectory extends File {
        private static final long serialVersionUID = 1L;

        LogDirectory(String path) {
            super(path);
        }

        @Override
        public File[] listFiles() {
            try {
                return FileTrees.list(toPath()).stream().map(Path::toFile).toArray(File[]::new);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
