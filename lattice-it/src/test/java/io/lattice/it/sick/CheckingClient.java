package io.lattice.it.sick;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.NodeClient;
import io.lattice.it.watch.WatchRecorder;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.lattice.proto.etcdserverpb.LeaseRevokeRequest;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.WatchCreateRequest;
import io.lattice.proto.mvccpb.KeyValue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;

/// A client of one node, with its own thread. It writes a key that has a lease, reads it back, renews
/// the lease, and watches the keys of all such clients. It fails if it ever gets wrong data.
final class CheckingClient {
    private static final String PREFIX = "checked/";
    private static final long CALL_SECONDS = 30;
    private static final long TTL_SECONDS = 120;
    private static final Duration LIMIT = Duration.ofSeconds(120);

    private final NodeClient node;
    private final String key;
    private final long lease;
    private final long firstRevision;
    private final FutureTask<Void> task = new FutureTask<>(this::run, null);
    private volatile boolean stopping;

    // The client's thread owns these until it has ended.
    private final Map<Long, String> acknowledged = new HashMap<>();
    private final List<String> errors = new ArrayList<>();
    private final List<KeyValue> earlierEvents = new ArrayList<>();
    private WatchRecorder watch;

    /// Grants the lease and opens the watch.
    ///
    /// @param firstRevision the first revision to watch
    CheckingClient(NodeClient node, String name, long firstRevision) {
        this.node = node;
        this.key = PREFIX + name;
        this.firstRevision = firstRevision;
        this.lease =
                LeaseGrpc.newBlockingStub(node.channel())
                        .withDeadlineAfter(LIMIT)
                        .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(TTL_SECONDS).build())
                        .getID();
        this.watch = openWatch();
    }

    void start() {
        Thread.ofPlatform().name("client-" + key).daemon().start(task);
    }

    private void run() {
        for (long count = 0; !stopping; count++) {
            try {
                step(Long.toString(count));
                if (count % 20 == 0) {
                    renew();
                }
            } catch (StatusRuntimeException e) {
                errors.add(e.getMessage());
                Await.until("the node serves again", LIMIT, () -> stopping || serves());
            }
            resumeWatch();
        }
    }

    private boolean serves() {
        node.channel().resetConnectBackoff();
        return node.linearizableProbe().hasHeader();
    }

    private void step(String value) {
        long revision = put(value);
        acknowledged.put(revision, value);
        RangeResponse read = read();
        assertThat(read.getKvsList()).as(key).hasSize(1);
        assertThat(read.getKvs(0).getModRevision()).as(key).isGreaterThanOrEqualTo(revision);
        if (read.getKvs(0).getModRevision() == revision) {
            assertThat(read.getKvs(0).getValue().toStringUtf8()).as(key).isEqualTo(value);
        }
    }

    /// Writes the client's key, and returns the revision.
    long put(String value) {
        return node.kv(CALL_SECONDS)
                .put(
                        PutRequest.newBuilder()
                                .setKey(copyFromUtf8(key))
                                .setValue(copyFromUtf8(value))
                                .setLease(lease)
                                .build())
                .getHeader()
                .getRevision();
    }

    private RangeResponse read() {
        return node.kv(CALL_SECONDS)
                .range(RangeRequest.newBuilder().setKey(copyFromUtf8(key)).build());
    }

    private void renew() {
        var stream =
                LeaseGrpc.newBlockingV2Stub(node.channel())
                        .withDeadlineAfter(LIMIT)
                        .leaseKeepAlive();
        try {
            stream.write(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
            assertThat(stream.read().getTTL()).as("the lease of " + key).isPositive();
        } catch (StatusException e) {
            throw e.getStatus().asRuntimeException();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        } finally {
            stream.cancel("renewed", null);
        }
    }

    private WatchRecorder openWatch() {
        WatchRecorder opened = WatchRecorder.open(node.channel());
        opened.create(
                WatchCreateRequest.newBuilder()
                        .setKey(copyFromUtf8(PREFIX))
                        .setRangeEnd(copyFromUtf8(PREFIX + "~"))
                        .setStartRevision(
                                earlierEvents.isEmpty()
                                        ? firstRevision
                                        : earlierEvents.getLast().getModRevision() + 1));
        return opened;
    }

    private void resumeWatch() {
        if (watch.end() != null) {
            errors.add("the watch has ended: " + watch.end());
            watch.events(0).forEach(event -> earlierEvents.add(event.getKv()));
            watch = openWatch();
        }
    }

    /// Ends the thread, and throws what it has found.
    void stop() throws Exception {
        stopping = true;
        task.get();
    }

    /// Returns the errors that the client has seen. It must be stopped.
    List<String> errors() {
        return errors;
    }

    /// Returns the values whose writes were acknowledged, by revision. The client must be stopped.
    Map<Long, String> acknowledged() {
        return acknowledged;
    }

    /// Waits for the event of a revision, closes the watch, and returns all its events.
    List<KeyValue> eventsUpTo(long revision) {
        List<KeyValue> events = new ArrayList<>();
        Await.until(
                "the watch of " + key + " reaches revision " + revision,
                LIMIT,
                () -> {
                    resumeWatch();
                    events.clear();
                    events.addAll(earlierEvents);
                    watch.events(0).forEach(event -> events.add(event.getKv()));
                    return !events.isEmpty() && events.getLast().getModRevision() >= revision;
                });
        watch.close();
        return events.stream().filter(event -> event.getModRevision() <= revision).toList();
    }

    /// Revokes the lease, so that it does not expire during a later case.
    void leave() {
        var _ =
                LeaseGrpc.newBlockingStub(node.channel())
                        .withDeadlineAfter(LIMIT)
                        .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
    }
}
