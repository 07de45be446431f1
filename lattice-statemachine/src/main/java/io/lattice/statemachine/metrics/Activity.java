package io.lattice.statemachine.metrics;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/// The kinds of background work whose runs this process counts and times. Each kind has the buckets
/// of the corresponding histogram in etcd. A run takes a lock twice, so this class is not meant for
/// work that is done for each request. Thread-safe.
@SuppressWarnings("ImmutableEnumChecker") // Each constant is a histogram of the process.
public enum Activity {
    /// Deleting the history that one compaction has freed.
    COMPACTION(100, 14),
    /// Writing one batch of a compaction's deletions, during which log entries wait.
    COMPACTION_BATCH(1, 13),
    DEFRAGMENTATION(100, 13),
    HASH(10, 15),
    HASH_KV(10, 15),
    /// Streaming a snapshot to a client.
    BACKUP(10, 17),
    CHECKPOINT(1, 14),
    /// Making a checkpoint durable under its final name.
    CHECKPOINT_SYNC(1, 14),
    SNAPSHOT_SEND(100, 10),
    SNAPSHOT_RECEIVE(100, 10),
    /// Fsyncing a received snapshot.
    SNAPSHOT_SYNC(1, 14),
    /// Replacing the store with a received snapshot.
    SNAPSHOT_INSTALL(100, 10);

    private final List<Duration> bounds;
    private final Runs all;

    /// Has an entry for each member with which this process has exchanged a snapshot.
    private final Map<String, Runs> byPeer = new ConcurrentHashMap<>();

    Activity(long firstBoundMs, int buckets) {
        this.bounds =
                IntStream.range(0, buckets)
                        .mapToObj(i -> Duration.ofMillis(firstBoundMs << i))
                        .toList();
        this.all = new Runs(bounds);
    }

    /// Starts a run, which the caller must close.
    public Run begin() {
        return new Run(List.of(all));
    }

    /// Starts a run that involves another member. The caller must close it.
    public Run begin(String raftId) {
        return new Run(List.of(all, byPeer.computeIfAbsent(raftId, _ -> new Runs(bounds))));
    }

    /// Returns the figures of all runs.
    public Figures figures() {
        return all.figures();
    }

    /// Returns the figures of the runs that involved a member.
    public Figures figures(String raftId) {
        return byPeer.getOrDefault(raftId, new Runs(bounds)).figures();
    }

    /// The figures of an activity's runs at one instant.
    ///
    /// @param cumulative the number of successful runs that took at most each of the `bounds`,
    ///     followed by the number of all successful runs
    /// @param total the time that the successful runs took
    /// @param lastSuccessMs the Unix time at which a run last succeeded, or 0 if none has
    public record Figures(
            long running,
            long failed,
            List<Duration> bounds,
            List<Long> cumulative,
            Duration total,
            long lastSuccessMs) {
        public long succeeded() {
            return cumulative.getLast();
        }
    }

    /// One run of an activity. It counts as failed if it is closed before [#succeed] is called.
    /// Used by one thread at a time.
    public static final class Run implements AutoCloseable {
        private final long beganNanos = System.nanoTime();
        private List<Runs> open;

        private Run(List<Runs> tallies) {
            this.open = tallies;
            tallies.forEach(Runs::began);
        }

        /// Ends the run successfully, unless it has ended already.
        public void succeed() {
            Duration took = Duration.ofNanos(System.nanoTime() - beganNanos);
            open.forEach(runs -> runs.succeeded(took));
            open = List.of();
        }

        @Override
        public void close() {
            open.forEach(Runs::failed);
            open = List.of();
        }
    }
}
