package io.lattice.cli.backup.undo;

import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.lattice.cli.client.EtcdClient;
import io.lattice.proto.etcdserverpb.WatchCreateRequest;
import io.lattice.proto.etcdserverpb.WatchCreateRequest.FilterType;
import io.lattice.proto.etcdserverpb.WatchProgressRequest;
import io.lattice.proto.etcdserverpb.WatchRequest;
import io.lattice.proto.etcdserverpb.WatchResponse;
import io.lattice.proto.mvccpb.Event;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.statemachine.txn.Refusal;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/// Reads the changes of a span of past revisions through a watch, so that the cost does not depend
/// on the size of the store. If a node fails, the watch begins again on the next endpoint and skips
/// what it has already returned. After [#ATTEMPTS_MAX] attempts without a new change, it fails.
final class PastChanges implements Sequence<KeyValue> {
    private static final int ATTEMPTS_MAX = 10;
    private static final long QUIET_MS = 250;

    /// The number of quiet periods in a row after which a node counts as failed.
    private static final int QUIET_PERIODS_MAX = 120;

    private static final WatchRequest PROGRESS =
            WatchRequest.newBuilder()
                    .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                    .build();

    private final EtcdClient cluster;
    private final WatchRequest create;
    private final long last;
    private final Queue<KeyValue> received = new ArrayDeque<>();
    private @Nullable BlockingClientCall<WatchRequest, WatchResponse> stream;
    private long changes;
    private long toSkip;
    private int attempts;
    private boolean complete;

    private PastChanges(EtcdClient cluster, WatchCreateRequest.Builder watch, long last) {
        this.cluster = cluster;
        this.create = WatchRequest.newBuilder().setCreateRequest(watch).build();
        this.last = last;
    }

    /// Returns the changes of one revision.
    static PastChanges of(EtcdClient cluster, Prefix prefix, long revision) {
        return new PastChanges(cluster, watch(prefix, revision), revision);
    }

    /// Returns the deletions from revision `first` to revision `last`, both inclusive.
    static PastChanges deletions(EtcdClient cluster, Prefix prefix, long first, long last) {
        return new PastChanges(cluster, watch(prefix, first).addFilters(FilterType.NOPUT), last);
    }

    private static WatchCreateRequest.Builder watch(Prefix prefix, long first) {
        return WatchCreateRequest.newBuilder()
                .setKey(prefix.start())
                .setRangeEnd(prefix.end())
                .setStartRevision(first)
                .setFragment(true);
    }

    @Override
    public @Nullable KeyValue next() throws IOException, InterruptedException {
        while (received.isEmpty() && !complete) {
            try {
                accept(read());
            } catch (StatusException e) {
                close();
                if (!EtcdClient.mayPass(e.getStatus()) || ++attempts == ATTEMPTS_MAX) {
                    throw cluster.failure(e.getStatus(), e);
                }
                cluster.leave();
                // This waits for an endpoint that responds. Opening a stream would not.
                var _ = cluster.history();
            }
        }
        return received.poll();
    }

    private WatchResponse read() throws IOException, InterruptedException, StatusException {
        BlockingClientCall<WatchRequest, WatchResponse> open = stream;
        if (open == null) {
            open = cluster.watch();
            stream = open;
            toSkip = changes;
            open.write(create);
        }
        for (int quiet = 0; quiet < QUIET_PERIODS_MAX; quiet++) {
            try {
                // The first periods are short, because an undo reads after each of its writes.
                long quietMs = Math.min(QUIET_MS, 2 + (long) quiet * quiet);
                WatchResponse response = open.read(quietMs, TimeUnit.MILLISECONDS);
                if (response == null) {
                    throw Status.UNAVAILABLE
                            .withDescription(
                                    "the watch that reads the history ended unexpectedly; run `lattice status` to check the cluster")
                            .asException();
                }
                return response;
            } catch (TimeoutException _) {
                // Only a progress report tells that no further change is to come.
                open.write(PROGRESS);
            }
        }
        throw Status.DEADLINE_EXCEEDED
                .withDescription(
                        "the watch that reads the history does not respond; run `lattice status` to check the cluster")
                .asException();
    }

    private void accept(WatchResponse response) throws StatusException {
        if (response.getCanceled()) {
            throw reasonOf(response).asException();
        }
        long reached = response.getCreated() ? 0 : response.getHeader().getRevision();
        for (Event event : response.getEventsList()) {
            reached = event.getKv().getModRevision();
            if (toSkip > 0) {
                toSkip--;
            } else if (reached <= last) {
                received.add(event.getKv());
                changes++;
                attempts = 0;
            }
        }
        complete = reached > last || (reached == last && !response.getFragment());
    }

    private static Status reasonOf(WatchResponse cancelled) {
        if (cancelled.getCompactRevision() > 0) {
            return Status.OUT_OF_RANGE.withDescription(Refusal.COMPACTED.text());
        }
        String reason = cancelled.getCancelReason();
        return reason.endsWith(Refusal.PERMISSION_DENIED.text())
                ? Status.PERMISSION_DENIED.withDescription(Refusal.PERMISSION_DENIED.text())
                : Status.ABORTED.withDescription("the watch was cancelled: " + reason);
    }

    @Override
    public void close() {
        BlockingClientCall<WatchRequest, WatchResponse> open = stream;
        if (open != null) {
            open.cancel("no longer needed", null);
            stream = null;
        }
    }
}
