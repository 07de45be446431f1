package io.lattice.gateway.watch;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.lattice.gateway.rpc.CallPlace;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.rpc.StreamHandover;
import io.lattice.proto.etcdserverpb.WatchCancelRequest;
import io.lattice.proto.etcdserverpb.WatchCreateRequest;
import io.lattice.proto.etcdserverpb.WatchCreateRequest.FilterType;
import io.lattice.proto.etcdserverpb.WatchProgressRequest;
import io.lattice.proto.etcdserverpb.WatchRequest;
import io.lattice.proto.etcdserverpb.WatchResponse;
import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.txn.Permissions;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.watch.Subscriber;
import io.lattice.statemachine.watch.Watcher;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Serves the create, cancel and progress requests of one watch stream, in order. A create request
/// waits until this node has applied all writes acknowledged before the request arrived. Otherwise
/// the watch could report history that an acknowledged compaction has removed, or wait for ever on a
/// node that is cut off. Subsequent requests queue behind it. When too many requests or responses
/// are queued, the stream stops reading requests. Used only on the stream's event loop.
///
/// A client may write without waiting for its watch to be created. As in etcd, a watch without a
/// start revision therefore starts after the revision that this node had when the request arrived,
/// not after the one that it has after the wait.
final class WatchRequests {
    /// Limit on the requests that wait for the fence (the read barrier).
    private static final int WAITING_MAX = 1_024;

    /// Limit on the responses that wait to be sent to the client.
    private static final int ANSWERS_MAX = 128;

    /// A watcher retains its keys, so it takes one more slot of the tenant's watcher limit for each
    /// this many bytes of its request.
    private static final int BYTES_PER_PLACE = 128;

    private static final ByteString LOWEST_KEY = ByteString.copyFrom(new byte[] {0});

    private static final String COMPACTED =
            "etcdserver: mvcc: required revision has been compacted";
    private static final String EMPTY_RANGE = "mvcc: watcher range is empty";
    private static final String DUPLICATE_ID =
            "mvcc: duplicate watch ID provided on the WatchStream";
    private static final String TOO_MANY = "etcdserver: too many requests";

    private final WatchStream stream;
    private final WatchContext context;
    private final WatchAccess access;
    private final StreamThread thread;
    private final Subscriber subscriber;
    private final Outbox outbox;
    private final CallPlace place = CallPlace.current();
    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
    private final Map<Long, Watch> watches = new HashMap<>();

    /// The number of watches that compaction has ended and that the client has not cancelled.
    private int overtaken;

    private boolean paused;
    private boolean closed;
    private long nextId;

    /// How many of the next create requests continue watches that the client already has.
    private int resuming;

    private static final class Waiting {
        private final WatchRequest request;
        private boolean ready;

        /// Whether the fence has yet to call back.
        private boolean fenced;

        /// The watcher slots that a create request holds until it is served.
        private int places;

        /// The reason why a create request got no slot.
        private @Nullable Status refusal;

        /// For a create request that is ready, the revision after which its events start. Ignored
        /// if the request has a start revision.
        private long begin;

        Waiting(WatchRequest request) {
            this.request = request;
        }
    }

    WatchRequests(
            WatchStream stream,
            WatchContext context,
            WatchAccess access,
            StreamThread thread,
            Subscriber subscriber,
            Outbox outbox) {
        this.stream = stream;
        this.context = context;
        this.access = access;
        this.thread = thread;
        this.subscriber = subscriber;
        this.outbox = outbox;
    }

    Collection<Watch> watches() {
        return watches.values();
    }

    @Nullable Watch watch(Watcher watcher) {
        Watch watch = watches.get(watcher.id());
        return watch != null && watch.watcher() == watcher ? watch : null;
    }

    /// Prepares for the requests of another member's [#handover]. No request may have been added yet.
    void continueFrom(Resumption resumption) {
        resuming = resumption.watches();
        nextId = resumption.nextId();
    }

    /// Returns the status with which another member continues the watches and the waiting requests, or
    /// null if that is not possible at the moment. All events that were taken must have been sent.
    @Nullable Status handover() {
        if (resuming > 0 || waiting.stream().anyMatch(request -> request.refusal != null)) {
            return null;
        }
        if (hasOvertaken()) {
            // The other member could not confirm the cancellation of such a watch.
            return StreamHandover.INTERRUPTED;
        }
        List<WatchRequest> requests = new ArrayList<>();
        for (Watch watch : watches.values()) {
            OptionalLong revision = subscriber.resumeRevision(watch.watcher());
            if (revision.isEmpty()) {
                return null;
            }
            requests.add(watch.resumeAt(revision.getAsLong()));
        }
        Resumption resumption = new Resumption(requests.size(), nextId);
        waiting.forEach(request -> requests.add(request.request));
        return StreamHandover.status(requests, resumption.encode());
    }

    void noteOvertaken() {
        overtaken++;
    }

    /// Returns whether the client still has to cancel a watch that compaction has ended.
    boolean hasOvertaken() {
        return overtaken > 0;
    }

    void add(WatchRequest request) {
        Waiting added = admit(request);
        waiting.add(added);
        if (added.places > 0 && request.getCreateRequest().getStartRevision() >= 0) {
            awaitFence(added, request.getCreateRequest().getStartRevision() == 0);
        } else {
            added.ready = true;
        }
        serve();
        paused = true;
        resume();
    }

    /// Admits a request. Keeps only as much of it as its slots account for, because unknown fields
    /// may be large.
    private Waiting admit(WatchRequest request) {
        if (!request.hasCreateRequest()) {
            WatchRequest.Builder known = WatchRequest.newBuilder();
            if (request.hasCancelRequest()) {
                known.getCancelRequestBuilder().setWatchId(request.getCancelRequest().getWatchId());
            } else if (request.hasProgressRequest()) {
                known.setProgressRequest(WatchProgressRequest.getDefaultInstance());
            }
            return new Waiting(known.build());
        }
        int places = 1 + request.getSerializedSize() / BYTES_PER_PLACE;
        Status refusal = context.watchers().takeOrRefuse(places);
        if (refusal == null) {
            Waiting admitted = new Waiting(request);
            admitted.places = places;
            return admitted;
        }
        Waiting refused = new Waiting(WatchRequest.getDefaultInstance());
        refused.refusal = refusal;
        return refused;
    }

    /// Resumes reading requests if the queues are below their limits.
    void resume() {
        if (paused && !closed && waiting.size() < WAITING_MAX && outbox.answers() < ANSWERS_MAX) {
            paused = false;
            stream.requestMore();
        }
    }

    private void serve() {
        while (!closed && !waiting.isEmpty() && waiting.getFirst().ready) {
            serve(waiting.removeFirst());
        }
    }

    private void awaitFence(Waiting create, boolean now) {
        place.hold();
        create.fenced = true;
        context.fence()
                .await(
                        now,
                        begin ->
                                thread.later(() -> leaveFence(create, () -> passed(create, begin))),
                        failure ->
                                thread.later(() -> leaveFence(create, () -> stream.end(failure))));
    }

    /// The fence refers to a request and its stream until here, even if the stream has ended. Both
    /// keep their slots for that long.
    private void leaveFence(Waiting create, Runnable next) {
        place.release();
        create.fenced = false;
        if (closed) {
            context.watchers().release(create.places);
        } else {
            next.run();
        }
    }

    private void passed(Waiting create, long begin) {
        create.begin = begin;
        create.ready = true;
        serve();
        stream.pump();
    }

    private void serve(Waiting served) {
        if (served.refusal != null) {
            refuse(Objects.requireNonNull(served.refusal.getDescription()));
            return;
        }
        WatchRequest request = served.request;
        switch (request.getRequestUnionCase()) {
            case CREATE_REQUEST -> {
                try {
                    create(request.getCreateRequest(), served);
                } finally {
                    context.watchers().release(served.places);
                }
            }
            case CANCEL_REQUEST -> cancel(request.getCancelRequest());
            case PROGRESS_REQUEST -> stream.progress();
            case REQUESTUNION_NOT_SET -> {
                // etcd ignores a request of a kind that it doesn't know, and so do we.
            }
        }
    }

    /// Creates a watcher, which takes over the request's slots. The checks run in etcd's order.
    private void create(WatchCreateRequest request, Waiting served) {
        if (request.getStartRevision() < 0) {
            refuse(COMPACTED);
            return;
        }
        ByteString key = request.getKey().isEmpty() ? LOWEST_KEY : request.getKey();
        Refusal denied = access.refusal(key, request.getRangeEnd());
        if (denied != null) {
            refuse(goText(denied));
            return;
        }
        KeyRange range = KeyRange.of(context.keyspace(), key, request.getRangeEnd());
        if (range.isEmpty()) {
            refuse(EMPTY_RANGE);
            return;
        }
        long id = request.getWatchId();
        if (id != 0 && watches.containsKey(id)) {
            refuse(DUPLICATE_ID);
            return;
        }
        if (watches.size() >= context.limits().watchersPerStream()) {
            refuse(TOO_MANY);
            return;
        }
        if (id == 0 && resuming == 0) {
            id = freeId();
        }
        Watcher watcher =
                subscriber.watch(
                        new Watcher.Spec(
                                id,
                                range,
                                request.getStartRevision(),
                                request.getPrevKv(),
                                request.getFiltersList().contains(FilterType.NOPUT),
                                request.getFiltersList().contains(FilterType.NODELETE)),
                        served.begin);
        watches.put(
                id,
                new Watch(
                        watcher,
                        request.getFragment(),
                        request.getProgressNotify(),
                        served.places));
        served.places = 0;
        stream.noteWatcher();
        if (resuming > 0) {
            watcher.markResumed();
            resuming--;
            return;
        }
        outbox.answer(
                WatchResponse.newBuilder()
                        .setHeader(context.header().apply(watcher.createdAt()))
                        .setWatchId(id)
                        .setCreated(true)
                        .build());
    }

    /// Formats an error as Go prints it, because clients search that text for known errors.
    private static String goText(Refusal refusal) {
        String code = ErrorMapper.status(refusal).getCode().name();
        String name =
                Arrays.stream(code.split("_"))
                        .map(word -> word.charAt(0) + word.substring(1).toLowerCase(Locale.ROOT))
                        .collect(Collectors.joining());
        return "rpc error: code = " + name + " desc = " + refusal.text();
    }

    private long freeId() {
        while (watches.containsKey(nextId)) {
            nextId++;
        }
        return nextId++;
    }

    private void refuse(String reason) {
        if (resuming > 0) {
            // The client expects no response. It learns the reason when it creates the watch again.
            stream.end(StreamHandover.INTERRUPTED);
            return;
        }
        outbox.answer(
                WatchResponse.newBuilder()
                        .setHeader(context.header().apply(subscriber.revision()))
                        .setWatchId(WatchStream.NO_WATCHER)
                        .setCreated(true)
                        .setCanceled(true)
                        .setCancelReason(reason)
                        .build());
    }

    /// Cancels a watch. As in etcd, a watch that compaction has ended can still be cancelled.
    private void cancel(WatchCancelRequest request) {
        Watch watch = watches.get(request.getWatchId());
        if (watch == null) {
            return;
        }
        if (!watch.watcher().isOpen()) {
            overtaken--;
        }
        cancel(watch, "");
    }

    /// Cancels the watches whose keys the user may no longer read, and drops their unsent events.
    void cancelDenied() {
        Permissions permissions = access.takeChange();
        for (Watch watch : List.copyOf(watches.values())) {
            Refusal denied = permissions.read(watch.key(), watch.rangeEnd());
            if (denied != null && watch.watcher().isOpen()) {
                outbox.dropFragments(watch);
                cancel(watch, goText(denied));
            }
        }
    }

    private void cancel(Watch watch, String reason) {
        long id = watch.watcher().id();
        watches.remove(id);
        subscriber.cancel(watch.watcher());
        context.watchers().release(watch.places());
        stream.noteWatchersLeft();
        outbox.answer(
                WatchResponse.newBuilder()
                        .setHeader(context.header().apply(subscriber.revision()))
                        .setWatchId(id)
                        .setCanceled(true)
                        .setCancelReason(reason)
                        .build());
    }

    void clear() {
        closed = true;
        waiting.stream()
                .filter(request -> !request.fenced)
                .forEach(request -> context.watchers().release(request.places));
        watches.values().forEach(watch -> context.watchers().release(watch.places()));
        waiting.clear();
        watches.clear();
    }
}
