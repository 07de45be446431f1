package io.lattice.cli.migrate;

import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.EtcdException;
import io.lattice.proto.etcdserverpb.WatchCreateRequest;
import io.lattice.proto.etcdserverpb.WatchRequest;
import io.lattice.proto.etcdserverpb.WatchResponse;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/// Streams all key changes of a migration's source cluster from a given revision onwards, using a
/// watch on all keys. If a node fails, the watch resumes on the next endpoint. The stream fails if
/// the next revision has been compacted. Confined to one thread.
final class Changes implements AutoCloseable {
    private static final long QUIET_SECONDS = 1;

    private final EtcdClient cluster;
    private long next;
    private @Nullable BlockingClientCall<WatchRequest, WatchResponse> stream;

    Changes(EtcdClient cluster, long revision) {
        this.cluster = cluster;
        this.next = revision;
    }

    /// Returns the revision up to which all changes have been delivered.
    long reached() {
        return next - 1;
    }

    /// Waits for the next batch of changes.
    ///
    /// @return the changes, or null if none arrived within a second
    /// @throws EtcdException if the cluster fails the request, or the changes have been compacted
    @Nullable WatchResponse next() throws IOException, InterruptedException {
        while (true) {
            BlockingClientCall<WatchRequest, WatchResponse> open = stream;
            try {
                if (open == null) {
                    open = open();
                }
                WatchResponse response = open.read(QUIET_SECONDS, TimeUnit.SECONDS);
                if (response == null) {
                    reopen();
                } else if (response.getCanceled()) {
                    throw cancelled(response);
                } else if (response.getEventsCount() > 0) {
                    advance(response);
                    return response;
                }
            } catch (TimeoutException _) {
                return null;
            } catch (StatusException e) {
                if (!EtcdClient.mayPass(e.getStatus())) {
                    throw cluster.failure(e.getStatus(), e);
                }
                reopen();
            }
        }
    }

    private BlockingClientCall<WatchRequest, WatchResponse> open()
            throws IOException, InterruptedException, StatusException {
        // Fails if no endpoint responds for a long time. Opening a stream would not detect that.
        cluster.revision();
        BlockingClientCall<WatchRequest, WatchResponse> opened = cluster.watch();
        stream = opened;
        opened.write(
                WatchRequest.newBuilder()
                        .setCreateRequest(
                                WatchCreateRequest.newBuilder()
                                        .setKey(EtcdClient.EDGE)
                                        .setRangeEnd(EtcdClient.EDGE)
                                        .setStartRevision(next)
                                        .setFragment(true))
                        .build());
        return opened;
    }

    private void reopen() {
        close();
        cluster.leave();
    }

    private void advance(WatchResponse response) {
        long last = response.getEvents(response.getEventsCount() - 1).getKv().getModRevision();
        // The rest of the last revision comes in the next response.
        next = response.getFragment() ? last : last + 1;
    }

    private IOException cancelled(WatchResponse response) {
        return response.getCompactRevision() > 0
                ? cluster.failure(
                        Status.OUT_OF_RANGE.withDescription("it has been compacted"), null)
                : new IOException(
                        "the old cluster (--from) cancelled the watch for its changes, so copying has stopped. Fix the cause, and run this command again. Cause: "
                                + response.getCancelReason());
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
