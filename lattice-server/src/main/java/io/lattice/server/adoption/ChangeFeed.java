package io.lattice.server.adoption;

import io.grpc.Status;
import io.lattice.proto.etcdserverpb.WatchResponse;
import io.lattice.proto.history.KeyChange;
import io.lattice.proto.mvccpb.Event;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.mvcc.PortableChanges;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Watches all keys of etcd, and turns the events into changes. A thread of its own reads the watch into an
/// [EventSpool]. One other thread uses the feed.
final class ChangeFeed implements Closeable {

    private final SourceMember.Watch watch;
    private final EventSpool spool;
    private volatile @Nullable Exception failure;
    private volatile long receivedRevision;
    private volatile long receivedNanos = System.nanoTime();
    private Revision last = new Revision(0, 0);

    private ChangeFeed(SourceMember.Watch watch, EventSpool spool) {
        this.watch = watch;
        this.spool = spool;
    }

    /// Starts a feed at a revision, or at the next one if that is 0.
    static ChangeFeed open(SourceMember member, long from, ScratchFiles scratch)
            throws InterruptedException {
        ChangeFeed feed =
                new ChangeFeed(member.watch(from), new EventSpool(scratch, EventSpool.BYTES_MAX));
        Thread.ofPlatform().name("lattice-adopt-watch").daemon().start(feed::receive);
        return feed;
    }

    private void receive() {
        try (watch) {
            while (true) {
                WatchResponse response = watch.next();
                if (response.getCanceled()) {
                    throw new SourceException(
                            "etcd cancelled Lattice's watch because of a compaction at revision %d"
                                    .formatted(response.getCompactRevision()));
                }
                if (response.getEventsCount() > 0) {
                    spool.add(response);
                    receivedRevision = response.getEventsList().getLast().getKv().getModRevision();
                    receivedNanos = System.nanoTime();
                }
            }
        } catch (IOException | InterruptedException | RuntimeException e) {
            failure = e;
        }
    }

    /// Returns whether the watch has ended. Changes may still be waiting.
    boolean hasEnded() {
        return failure != null;
    }

    long receivedRevision() {
        return receivedRevision;
    }

    /// Returns the time since the last event arrived.
    Duration silence() {
        return Duration.ofNanos(System.nanoTime() - receivedNanos);
    }

    /// Takes about as many waiting changes as fit into one part. They end with a whole revision, if any come in time.
    ///
    /// @throws IOException if the watch has ended, and all its changes were taken
    List<KeyChange> take(Duration timeout) throws IOException, InterruptedException {
        Exception ended = failure;
        List<KeyChange> changes = new ArrayList<>();
        long bytes = 0;
        while (bytes < CopyWriter.PART_BYTES / 2) {
            WatchResponse response = spool.poll(changes.isEmpty() ? timeout : Duration.ZERO);
            if (response == null) {
                break;
            }
            response.getEventsList().forEach(event -> changes.add(change(event)));
            bytes += response.getSerializedSize();
        }
        if (changes.isEmpty() && ended != null) {
            boolean tooLarge =
                    Status.fromThrowable(ended).getCode() == Status.Code.RESOURCE_EXHAUSTED;
            throw new SourceException(
                    tooLarge ? SourceException.Remedy.SNAPSHOT : SourceException.Remedy.RETRY,
                    SourceException.describe(ended));
        }
        return changes;
    }

    /// An event's place among those of its revision is its sub-revision.
    private KeyChange change(Event event) {
        long revision = event.getKv().getModRevision();
        last = new Revision(revision, revision == last.main() ? last.sub() + 1 : 0);
        return PortableChanges.of(last, event.getKv(), event.getType() == Event.EventType.DELETE);
    }

    @Override
    public void close() throws IOException {
        watch.close();
        spool.close();
    }
}
