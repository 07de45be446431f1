package io.lattice.gateway.watch;

import com.google.protobuf.CodedOutputStream;
import io.grpc.stub.ServerCallStreamObserver;
import io.lattice.gateway.wire.PackedMessages;
import io.lattice.proto.etcdserverpb.WatchResponse;
import io.lattice.statemachine.metrics.Count;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.watch.EventBatch;
import io.lattice.statemachine.watch.HistoryReader;
import io.lattice.statemachine.watch.Subscriber;
import io.lattice.statemachine.watch.WatchEvent;
import io.lattice.statemachine.watch.Watcher;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Queues and sends the outgoing messages of one watch stream. Responses to the client's requests
/// are sent first, and events after them, except that a response never interrupts the fragments of
/// one revision. The queued responses are bounded by the number of requests that the stream
/// accepts. The queued events are bounded by how many the stream fetches at a time from its
/// subscriber, which is its source of events. Used only on the stream's event loop.
final class Outbox {
    /// The size at which a packed message (several responses in one write) is sent: one HTTP/2
    /// frame.
    private static final int PACK_BYTES_MAX = 16 << 10;

    /// gRPC's threshold: a call with more bytes in flight is not writable.
    private static final int READY_BYTES_MAX = 32 << 10;

    private final ServerCallStreamObserver<WatchFrame> call;
    private final WatchContext context;
    private final Subscriber subscriber;
    private final boolean packs;
    private final UnreadEventMemory untaken;
    private final Heads heads;
    private final ArrayDeque<WatchResponse> answers = new ArrayDeque<>();
    private final ArrayDeque<Addressed> batches = new ArrayDeque<>();

    /// Messages that are already encoded and must be sent before anything else.
    private final ArrayDeque<WatchFrame> fragments = new ArrayDeque<>();

    /// The watch whose events the [#fragments] hold, or null if they hold a response to a request.
    private @Nullable Watch encodedFor;

    private int lastBytes;

    /// Whether a multi-part response is incomplete. No other message may be sent between its parts.
    private boolean inside;

    /// A batch of events together with the watch that receives it.
    ///
    /// @param more whether the next batch belongs to the same response
    private record Addressed(Watch watch, EventBatch batch, boolean more) {}

    /// Creates an empty outbox.
    ///
    /// @param subscriber the source of events
    /// @param packs whether several messages may be sent in one write
    /// @param untaken the memory accounting for large messages
    Outbox(
            ServerCallStreamObserver<WatchFrame> call,
            WatchContext context,
            Subscriber subscriber,
            boolean packs,
            UnreadEventMemory untaken) {
        this.subscriber = subscriber;
        this.call = call;
        this.context = context;
        this.packs = packs;
        this.untaken = untaken;
        this.heads = new Heads(context);
    }

    void answer(WatchResponse response) {
        answers.add(response);
    }

    void add(Watch watch, EventBatch batch) {
        batches.add(new Addressed(watch, batch, false));
    }

    /// Adds one part of a multi-part response.
    ///
    /// @param more whether further parts follow; responses to requests wait until the last part
    void addPart(Watch watch, EventBatch batch, boolean more) {
        batches.add(new Addressed(watch, batch, more));
    }

    /// Records that no further parts of the current response will follow.
    void endParts() {
        inside = false;
    }

    /// Drops the events of a watch that are already encoded. Its other events are dropped once its
    /// watcher is closed.
    void dropFragments(Watch watch) {
        if (encodedFor == watch) {
            fragments.clear();
        }
    }

    /// Returns whether nothing can be sent at the moment.
    boolean isIdle() {
        return (inside || answers.isEmpty()) && batches.isEmpty() && fragments.isEmpty();
    }

    int answers() {
        return answers.size();
    }

    boolean isEmpty() {
        return answers.isEmpty() && batches.isEmpty() && fragments.isEmpty();
    }

    /// Sends as much as fits one write. The transport must be writable. Returns false if a large
    /// message has to wait for memory; the stream is resumed when the memory is granted.
    ///
    /// @throws io.lattice.statemachine.apply.StoreUnavailableException if a previous key-value
    ///     cannot be read at the moment; no event is lost
    boolean send() {
        List<WatchFrame> frames = new ArrayList<>();
        int bytes = 0;
        heads.forget();
        try {
            do {
                WatchFrame frame = next();
                if (frame != null && !untaken.hasRoomFor(frame.length())) {
                    fragments.addFirst(frame);
                    return false;
                }
                if (frame != null) {
                    bytes += PackedMessages.FRAME_HEADER_BYTES + frame.length();
                    if (bytes > PACK_BYTES_MAX && !frames.isEmpty()) {
                        WatchFrame.send(frames, call::onNext);
                        frames.clear();
                    }
                    frames.add(frame);
                }
            } while (packs && bytes < PACK_BYTES_MAX && !isIdle());
            untaken.sent(!batches.isEmpty() || !fragments.isEmpty());
            return true;
        } finally {
            lastBytes = bytes;
            if (!frames.isEmpty()) {
                WatchFrame.send(frames, call::onNext);
            }
        }
    }

    /// Returns an upper bound on the bytes that were sent but that the client has not read.
    int untakenBytesMax() {
        return READY_BYTES_MAX + lastBytes;
    }

    /// Removes and returns the next message, or null if the next batch yields none.
    private @Nullable WatchFrame next() {
        if (!fragments.isEmpty()) {
            // No other message may come between two fragments of a response.
            return fragments.remove();
        }
        if (!answers.isEmpty() && !inside) {
            encodedFor = null;
            return WatchFrame.of(answers.remove());
        }
        Addressed next = batches.getFirst();
        encodedFor = next.watch;
        EventBatch batch = next.batch;
        int all = batch.events().size();
        int count = sendable(batch);
        WatchFrame frame =
                count == 0
                        ? null
                        : frame(
                                count == all
                                        ? next
                                        : new Addressed(next.watch, batch.first(count), false));
        inside = count > 0 && next.more;
        batches.removeFirst();
        if (count == 0 && batch.watcher().isOpen()) {
            subscriber.lookUp(batch.watcher(), batch.events().getFirst().revision());
            // The watcher gets its later events again when it catches up.
            batches.removeIf(later -> later.watch == next.watch);
        } else if (count > 0 && count < all) {
            batches.addFirst(new Addressed(next.watch, batch.behind(count), false));
        }
        return frame;
    }

    /// Returns how many of the events fit the next response; recently applied events may have
    /// deleted a large amount of data. Returns 0 if the watcher is closed, or if the first revision
    /// must be sent in parts.
    private int sendable(EventBatch batch) {
        Watcher watcher = batch.watcher();
        List<WatchEvent> events = batch.events();
        if (!watcher.isOpen()) {
            return 0;
        }
        if (!watcher.wantsPrevious() || events.stream().allMatch(WatchEvent::knowsPrevious)) {
            return events.size();
        }
        try (ReadView view = context.views().get()) {
            return HistoryReader.readPrevious(events, view);
        }
    }

    private WatchFrame frame(Addressed next) {
        EventBatch batch = next.batch;
        long previousAbove = Long.MAX_VALUE;
        if (next.watch.watcher().wantsPrevious()) {
            // As in etcd, omit a compacted previous key-value even if a shared event still has it.
            previousAbove = subscriber.compactRevision();
        }
        next.watch.hadEvents();
        Count.WATCH_EVENTS.add(batch.events().size());
        long id = next.watch.watcher().id();
        if (next.more) {
            WatchResponse head =
                    WatchResponse.newBuilder()
                            .setHeader(context.header().apply(batch.revision()))
                            .setWatchId(id)
                            .setFragment(true)
                            .build();
            return WatchFrame.of(head, batch.events(), previousAbove);
        }
        if (next.watch.wantsFragments() && batch.events().size() > 1) {
            WatchResponse head =
                    WatchResponse.newBuilder()
                            .setHeader(context.header().apply(batch.revision()))
                            .setWatchId(id)
                            .build();
            fragment(head, batch.events(), previousAbove);
            return fragments.remove();
        }
        return WatchFrame.of(heads.of(batch.revision(), id), batch.events(), previousAbove);
    }

    /// Splits a response into fragments as etcd does. A response below the limit stays whole.
    /// Otherwise each fragment has as many events as keep it below the limit, but at least one.
    private void fragment(WatchResponse head, List<WatchEvent> events, long previousAbove) {
        int limit = context.limits().responseBytes();
        long total = head.getSerializedSize();
        for (WatchEvent event : events) {
            total += WatchFrame.sizeOf(event, previousAbove);
        }
        if (total < limit) {
            fragments.add(WatchFrame.of(head, events, previousAbove));
            return;
        }
        WatchResponse more = head.toBuilder().setFragment(true).build();
        List<WatchEvent> part = new ArrayList<>();
        long bytes = more.getSerializedSize();
        for (WatchEvent event : events) {
            int size = WatchFrame.sizeOf(event, previousAbove);
            if (!part.isEmpty() && bytes + size >= limit) {
                fragments.add(WatchFrame.of(more, part, previousAbove));
                part = new ArrayList<>();
                bytes = more.getSerializedSize();
            }
            part.add(event);
            bytes += size;
        }
        fragments.add(WatchFrame.of(head, part, previousAbove));
    }

    void clear() {
        answers.clear();
        batches.clear();
        fragments.clear();
    }

    /// Encodes the fields of a watch response that precede its events, and caches the encoded
    /// header. Within one write, the responses to watchers of the same events differ only in the
    /// watch ID.
    private static final class Heads {
        private static final byte HEADER_TAG = (byte) (WatchResponse.HEADER_FIELD_NUMBER << 3 | 2);
        private static final byte ID_TAG = (byte) (WatchResponse.WATCH_ID_FIELD_NUMBER << 3);

        private final WatchContext context;
        private long revision = -1;
        private byte[] header = new byte[0];

        Heads(WatchContext context) {
            this.context = context;
        }

        /// Clears the cached header, because the Raft term may have changed.
        void forget() {
            revision = -1;
        }

        byte[] of(long revision, long id) {
            if (revision != this.revision) {
                header = context.header().apply(revision).toByteArray();
                this.revision = revision;
            }
            int idBytes = id == 0 ? 0 : 1 + CodedOutputStream.computeInt64SizeNoTag(id);
            byte[] head =
                    new byte
                            [1
                                    + CodedOutputStream.computeUInt32SizeNoTag(header.length)
                                    + header.length
                                    + idBytes];
            int at = 0;
            head[at++] = HEADER_TAG;
            at = WatchFrame.putVarint(head, at, header.length);
            System.arraycopy(header, 0, head, at, header.length);
            at += header.length;
            if (id != 0) {
                head[at++] = ID_TAG;
                var _ = WatchFrame.putVarint(head, at, id);
            }
            return head;
        }
    }
}
