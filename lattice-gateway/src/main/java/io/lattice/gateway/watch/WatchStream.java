package io.lattice.gateway.watch;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.wire.StreamControl;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.proto.etcdserverpb.WatchRequest;
import io.lattice.proto.etcdserverpb.WatchResponse;
import io.lattice.proto.inspect.WatchStreamSummary;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.watch.CatchUp;
import io.lattice.statemachine.watch.EventBatch;
import io.lattice.statemachine.watch.HistoryReader;
import io.lattice.statemachine.watch.LongRevision;
import io.lattice.statemachine.watch.Subscriber;
import io.lattice.statemachine.watch.Watcher;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Serves one `Watch` call and all watchers on it. The work happens on the connection's event loop,
/// in [#pump()], which sends while the transport is writable. It sends responses to requests first,
/// then newly applied events, and then the past events that unsynced watchers (those behind the
/// current revision) have missed. While the transport is not writable, the stream fetches no
/// events, so a client that does not read causes no further work.
///
/// Only reads of past events from the store run on another thread. They run one pass at a time, and
/// each result is handed back to the event loop.
public final class WatchStream implements StreamObserver<WatchRequest> {
    private static final Logger LOG = LoggerFactory.getLogger(WatchStream.class);

    /// The watch ID in responses that do not refer to a particular watcher.
    static final long NO_WATCHER = -1;

    /// How many times a progress request tries to drain all pending events.
    private static final int PROGRESS_ATTEMPTS = 3;

    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final ServerCallStreamObserver<WatchFrame> call;
    private final WatchContext context;
    private final StreamThread thread;
    private final StreamControl control;
    private final WatchAccess access;
    private final Consumer<WatchStream> onEnd;
    private final Subscriber subscriber;
    private final Outbox outbox;
    private final WatchRequests requests;
    private final PartReader parts;
    private final UnreadEventMemory untaken;
    private @Nullable Future<?> progressTimer;
    private @Nullable Future<?> idleTimer;
    private boolean readingHistory;
    private boolean retrying;
    private boolean pumping;

    /// Whether [#pump] has made gRPC deliver a request, whose response it has not sent.
    private boolean readWhilePumping;

    private boolean awaitsTurn;
    private boolean ended;

    private long idleSinceNanos = System.nanoTime();

    private WatchStream(
            ServerCallStreamObserver<WatchFrame> call,
            WatchContext context,
            StreamThread thread,
            boolean packs,
            StreamControl control,
            WatchAccess access,
            Consumer<WatchStream> onEnd) {
        this.call = call;
        this.control = control;
        this.access = access;
        this.context = context;
        this.thread = thread;
        this.onEnd = onEnd;
        this.subscriber =
                context.hub().subscribe(context.keyspace(), () -> thread.later(this::pump));
        this.untaken =
                new UnreadEventMemory(context.memory(), thread, this::pump, this::dropUntaken);
        this.outbox = new Outbox(call, context, subscriber, packs, untaken);
        this.requests = new WatchRequests(this, context, access, thread, subscriber, outbox);
        this.parts = new PartReader(context, thread, new Parts());
    }

    /// Opens a stream on the calling event loop.
    ///
    /// @param packs whether several messages may be sent in one write; see
    ///     [io.lattice.gateway.wire.PackedMessages]
    /// @param control controls the call's transport stream
    /// @param access checked before a watch is created, and again when users or roles change
    /// @param onEnd called once when the stream ends, for any reason
    static WatchStream open(
            ServerCallStreamObserver<WatchFrame> call,
            WatchContext context,
            boolean packs,
            StreamControl control,
            WatchAccess access,
            Consumer<WatchStream> onEnd) {
        WatchStream stream =
                new WatchStream(
                        call, context, StreamThread.current(), packs, control, access, onEnd);
        StreamThread thread = stream.thread;
        call.setOnCancelHandler(() -> thread.run(stream::release));
        call.setOnReadyHandler(() -> thread.run(stream::pump));
        call.disableAutoRequest();
        call.request(1);
        stream.scheduleProgress();
        stream.scheduleIdleCheck(context.limits().idleTimeout().get().toNanos());
        return stream;
    }

    @Override
    public void onNext(WatchRequest request) {
        thread.run(() -> {
            if (!ended) {
                guarded(() -> requests.add(request));
                readWhilePumping |= pumping;
                pump();
            }
        });
    }

    @Override
    public void onError(Throwable error) {
        thread.run(this::release);
    }

    /// Handles the client's half-close. No more requests will arrive, but the watchers stay active.
    @Override
    public void onCompleted() {
        LOG.trace("a watch client closed its side");
    }

    /// Requests the next message from the client.
    void requestMore() {
        call.request(1);
    }

    /// Sends pending responses and events while the transport is writable and the client has its turn.
    void pump() {
        if (ended || pumping || awaitsTurn) {
            return;
        }
        pumping = true;
        guarded(() -> {
            if (thread.repeat(() -> !ended && call.isReady() && turn(), this::resumePump)) {
                requests.resume();
            } else {
                awaitsTurn = true;
            }
        });
        pumping = false;
        if (readWhilePumping) {
            readWhilePumping = false;
            thread.later(this::pump);
        }
        if (!ended) {
            untaken.update(
                    call.isReady(),
                    !outbox.isEmpty() || readingHistory || parts.isReading() || awaitsTurn,
                    outbox.untakenBytesMax());
        }
    }

    private void resumePump() {
        awaitsTurn = false;
        pump();
    }

    /// Drops a client that is not reading while its memory is needed. The stream is reset, because
    /// the client would otherwise see the error only after the unread data.
    private void dropUntaken() {
        if (!ended && untaken.isHeld()) {
            end(
                    Status.UNAVAILABLE.withDescription(
                            "lattice: the watch stream was closed because the client did not read its events in time. Watch again from the revision after the last one received, and read the events faster."));
            control.reset(true);
        }
    }

    private void guarded(Runnable part) {
        try {
            part.run();
        } catch (StoreUnavailableException e) {
            LOG.debug("the store is being replaced; a watch stream waits for it");
            retrySoon();
        } catch (StatusRuntimeException e) {
            end(e);
        } catch (RuntimeException e) {
            failed(e);
        }
    }

    /// Does one step of work. Returns false if there is none, or if the stream must wait for
    /// something.
    private boolean turn() {
        if (!outbox.isIdle()) {
            return send();
        }
        if (parts.isBusy()) {
            if (hasRoomToCatchUp()) {
                parts.readNext();
            }
            return false;
        }
        if (!untaken.hasRoomFor(subscriber.largeQueueBytes())) {
            return false;
        }
        enqueue(subscriber.take());
        if (outbox.isEmpty() && !readingHistory && subscriber.isBehind()) {
            if (!hasRoomToCatchUp()) {
                return false;
            }
            enqueueMissed(subscriber.catchUpFromRecent());
            tellExpired();
            if (outbox.isEmpty()) {
                readHistory();
            }
            return !readingHistory || !outbox.isEmpty();
        }
        return !outbox.isEmpty();
    }

    /// Sends the next messages as [Outbox#send] does, unless the watchers must be checked first. The
    /// events are already loaded at this point, so none of them is newer than the checked state.
    private boolean send() {
        if (access.hasChanged()) {
            requests.cancelDenied();
            return true;
        }
        return outbox.send();
    }

    /// Cancels the watchers whose keys the user may no longer read, even if the stream has nothing
    /// to send. May be called from any thread.
    void pollAccess() {
        if (access.hasChanged()) {
            thread.later(() -> {
                guarded(requests::cancelDenied);
                pump();
            });
        }
    }

    /// Returns whether there is memory for a catch-up pass. A pass over past events ends after 256
    /// KiB, but its last event may have any size.
    private boolean hasRoomToCatchUp() {
        return untaken.hasRoomFor(context.limits().responseBytes());
    }

    private void enqueueMissed(List<EventBatch> batches) {
        if (!batches.isEmpty()) {
            untaken.loaded(batches, context.limits().responseBytes());
            enqueue(batches);
        }
    }

    private void enqueue(List<EventBatch> batches) {
        for (EventBatch batch : batches) {
            Watch watch = requests.watch(batch.watcher());
            if (watch != null) {
                outbox.add(watch, batch);
            }
        }
    }

    private void tellExpired() {
        for (Watcher watcher : subscriber.takeExpired()) {
            noteWatchersLeft();
            requests.noteOvertaken();
            // As in etcd: a header without a revision, and no reason.
            ResponseHeader header =
                    context.header().apply(subscriber.revision()).toBuilder()
                            .clearRevision()
                            .build();
            outbox.answer(
                    WatchResponse.newBuilder()
                            .setHeader(header)
                            .setWatchId(watcher.id())
                            .setCanceled(true)
                            .setCompactRevision(subscriber.compactRevision())
                            .build());
        }
    }

    private void readHistory() {
        CatchUp catchUp = subscriber.catchUpFromHistory();
        tellExpired();
        if (catchUp == null) {
            return;
        }
        readingHistory = true;
        context.history()
                .execute(() -> {
                    CatchUp.Result result = null;
                    try (ReadView view = context.views().get()) {
                        result = HistoryReader.read(view, catchUp);
                    } catch (StoreUnavailableException e) {
                        LOG.debug("the store is being replaced while a watch reads its history");
                    } catch (RuntimeException e) {
                        thread.later(() -> failed(e));
                        return;
                    }
                    CatchUp.Result found = result;
                    thread.later(() -> historyRead(found));
                });
    }

    /// Receives the parts of a revision whose events are too large for one response.
    private final class Parts implements PartReader.Listener {
        @Override
        public void read(LongRevision revision, LongRevision.@Nullable Part part) {
            if (ended) {
                return;
            }
            if (part == null) {
                outbox.endParts();
                subscriber.complete(revision.result());
            } else {
                Watch watch = requests.watch(part.batch().watcher());
                if (watch != null) {
                    outbox.addPart(watch, part.batch(), part.more());
                } else {
                    revision.drop(part);
                    outbox.endParts();
                }
            }
            pump();
        }

        @Override
        public void unavailable() {
            retrySoon();
        }

        @Override
        public void failed(RuntimeException e) {
            WatchStream.this.failed(e);
        }
    }

    private void failed(RuntimeException e) {
        end(ErrorMapper.status(e));
    }

    private void historyRead(CatchUp.@Nullable Result result) {
        readingHistory = false;
        if (ended) {
            return;
        }
        if (result == null) {
            retrySoon();
            return;
        }
        subscriber.complete(result);
        tellExpired();
        enqueueMissed(result.batches());
        parts.begin(result.next());
        pump();
    }

    private void retrySoon() {
        if (!retrying && !ended) {
            retrying = true;
            Future<?> _ =
                    thread.schedule(
                            () -> {
                                retrying = false;
                                pump();
                            },
                            RETRY_NANOS);
        }
    }

    /// Responds to a manual progress request if all watchers are synced and have been sent all
    /// events, and drops the request otherwise. No event at or below the response's revision
    /// follows it. As in etcd, a watcher that compaction has ended counts as unsynced until the
    /// client cancels it.
    void progress() {
        if (requests.hasOvertaken()) {
            return;
        }
        guarded(() -> {
            for (int attempt = 0; attempt < PROGRESS_ATTEMPTS && drained(); attempt++) {
                OptionalLong revision = subscriber.inStepRevision();
                if (revision.isPresent()) {
                    outbox.answer(progressAt(NO_WATCHER, revision.getAsLong()));
                    return;
                }
            }
        });
    }

    /// Sends the pending messages and returns whether all of them were sent.
    private boolean drained() {
        if (parts.isBusy()) {
            return false;
        }
        while (call.isReady()) {
            while (!outbox.isEmpty()) {
                if (!call.isReady() || !send()) {
                    return false;
                }
            }
            if (!untaken.hasRoomFor(subscriber.largeQueueBytes())) {
                return false;
            }
            List<EventBatch> taken = subscriber.take();
            if (taken.isEmpty()) {
                return !readingHistory && subscriber.watchers() > 0;
            }
            enqueue(taken);
        }
        return false;
    }

    private WatchResponse progressAt(long id, long revision) {
        return WatchResponse.newBuilder()
                .setHeader(context.header().apply(revision))
                .setWatchId(id)
                .build();
    }

    private void scheduleProgress() {
        long interval = context.limits().progressInterval().toNanos();
        long jitter = ThreadLocalRandom.current().nextLong(Math.max(1, interval / 10));
        progressTimer = thread.schedule(this::notifyProgress, interval + jitter);
    }

    private void notifyProgress() {
        if (ended) {
            return;
        }
        pump();
        guarded(() -> {
            boolean drained = !ended && drained();
            for (Watch watch : requests.watches()) {
                if (watch.takeDue() && drained) {
                    subscriber
                            .inStepRevision(watch.watcher())
                            .ifPresent(revision ->
                                    outbox.answer(progressAt(watch.watcher().id(), revision)));
                }
            }
        });
        if (!ended) {
            scheduleProgress();
            pump();
        }
    }

    /// Restarts the idle timeout because a watcher was added.
    void noteWatcher() {
        idleSinceNanos = System.nanoTime();
    }

    /// Restarts the idle timeout because a watcher was removed.
    void noteWatchersLeft() {
        idleSinceNanos = System.nanoTime();
    }

    private void scheduleIdleCheck(long nanos) {
        idleTimer = thread.schedule(this::checkIdle, nanos);
    }

    private void checkIdle() {
        if (ended) {
            return;
        }
        long timeout = context.limits().idleTimeout().get().toNanos();
        long left =
                subscriber.watchers() > 0
                        ? timeout
                        : timeout - (System.nanoTime() - idleSinceNanos);
        if (left > 0) {
            scheduleIdleCheck(left);
            return;
        }
        end(
                Status.UNAVAILABLE.withDescription(
                        "lattice: the idle watch stream was closed because it had no watcher for "
                                + TimeUnit.NANOSECONDS.toMillis(timeout)
                                + " ms. Open a new stream when you need to watch again."));
    }

    /// Describes the stream's watchers. May be called from any thread.
    CompletableFuture<WatchStreamSummary.Builder> describe() {
        return CompletableFuture.supplyAsync(
                () -> StreamDirectory.describe(subscriber, requests.watches()), thread::run);
    }

    /// Continues another member's stream. Must be called before the first request arrives.
    void continueFrom(Resumption resumption) {
        requests.continueFrom(resumption);
    }

    /// Lets another member continue the stream, provided that the client has been sent all that this
    /// member has. May be called from any thread.
    void handOver() {
        thread.later(() -> guarded(this::handOverIfDrained));
    }

    private void handOverIfDrained() {
        pump();
        if (!ended && outbox.isEmpty() && !parts.isBusy() && !readingHistory) {
            Status handover = requests.handover();
            if (handover != null) {
                end(handover);
            }
        }
    }

    /// Ends the stream with an error. May be called from any thread.
    public void cutOff(Status status) {
        thread.run(() -> end(status));
    }

    /// Ends the stream with an error. Must be called on the stream's thread.
    void end(Status status) {
        end(status.asRuntimeException());
    }

    /// Ends the stream with an error. Must be called on the stream's thread.
    void end(StatusRuntimeException failure) {
        if (!ended) {
            release();
            call.onError(failure);
        }
    }

    private void release() {
        if (ended) {
            return;
        }
        ended = true;
        cancel(progressTimer);
        cancel(idleTimer);
        untaken.release();
        outbox.clear();
        requests.clear();
        subscriber.close();
        onEnd.accept(this);
    }

    private static void cancel(@Nullable Future<?> timer) {
        if (timer != null) {
            timer.cancel(false);
        }
    }
}
