package io.lattice.it.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.lattice.it.Clusters;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.etcdserverpb.TxnResponse;
import io.lattice.proto.etcdserverpb.WatchCreateRequest;
import io.lattice.proto.etcdserverpb.WatchResponse;
import io.lattice.proto.mvccpb.Event;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// What a stream is told when there is no event for it: how far it is, never ahead of an event that is still to come, and that it ends if
/// nobody watches by it.
class WatchProgressTest extends WatchServiceFixture {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static TestCluster lattice;

    @BeforeAll
    static void start() {
        lattice =
                CLUSTERS.plain(
                        "lattice",
                        new LatticeKind(
                                """
                                [limits]
                                watch_progress_interval_ms = 300
                                [tenants]
                                watch_idle_timeout_ms = 2000
                                """),
                        1);
    }

    @Override
    TestCluster cluster() {
        return lattice;
    }

    @Test
    void progressIsNeverAheadOfAnEventThatIsStillToCome() {
        try (WatchRecorder stream = open()) {
            stream.create(watchAll());
            stream.await("its creation", r -> r.responses().size() == 1);
            for (int i = 0; i < 300; i++) {
                put("k" + i % 7, "v" + i);
                stream.progress();
            }
            stream.await("all events", r -> r.events(0).size() == 300);

            long progress = 0;
            for (WatchResponse response : stream.responses()) {
                for (Event event : response.getEventsList()) {
                    assertThat(event.getKv().getModRevision()).isGreaterThan(progress);
                }
                if (response.getWatchId() == -1) {
                    assertThat(response.getHeader().getRevision()).isPositive();
                    progress = response.getHeader().getRevision();
                }
            }
            assertThat(stream.of(-1)).isNotEmpty();
        }
    }

    /// In etcd notifications once overtook what a slow stream still had to be told (its issue 15220).
    @Test
    @Tag("faults")
    void progressWaitsForAClientThatReadsSlowlyAndForWatchersThatAreBehind() {
        ByteString large = ByteString.copyFrom(new byte[128 << 10]);
        long first = put("k", large);
        WatchCreateRequest inStep = watchAll().build();
        WatchCreateRequest one = watch("k").build();
        WatchCreateRequest quiet = watch("quiet").setStartRevision(first).build();
        WatchCreateRequest behind = watchAll().setStartRevision(first).build();
        try (WatchRecorder slow = WatchRecorder.openUnread(client.channel());
                WatchRecorder witness = open()) {
            witness.create(behind.toBuilder());
            // When there is no more room, one of the first two may have been sent what the other
            // hasn't.
            slow.create(inStep.toBuilder());
            slow.create(one.toBuilder());
            slow.create(quiet.toBuilder());
            slow.read(3);
            slow.await("three responses", r -> r.responses().size() == 3);
            for (int i = 1; i < 60; i++) {
                put("k", large);
                slow.progress();
                if (i == 30) {
                    slow.create(behind.toBuilder());
                }
            }
            long last = put("k", large);
            witness.await("all events", r -> r.events(0).size() == 61);
            slow.await(
                    "all events, read one by one",
                    r -> {
                        r.progress();
                        r.read(1);
                        return r.events(0).size() == 60
                                && r.events(1).size() == 60
                                && r.events(3).size() == 61;
                    });
            slow.await(
                    "progress when all is read",
                    r -> {
                        r.progress();
                        r.read(1);
                        return r.of(-1).stream()
                                .anyMatch(response -> response.getHeader().getRevision() >= last);
                    });

            assertKept(witness, slow, List.of(inStep, one, quiet, behind), last);
        }
    }

    /// Waits a millisecond, so that a client that asks again and again floods nobody.
    private static boolean isDoneSoon(ListenableFuture<?> future) {
        try {
            Uninterruptibles.getUninterruptibly(future, 1, TimeUnit.MILLISECONDS);
            return true;
        } catch (TimeoutException e) {
            return false;
        } catch (ExecutionException e) {
            throw new AssertionError(e);
        }
    }

    /// What was told for the ids from 0 on keeps the promises of a watch.
    private static void assertKept(
            WatchRecorder witness,
            WatchRecorder stream,
            List<WatchCreateRequest> asked,
            long last) {
        WatchValidator validator = new WatchValidator(witness.events(0));
        for (int id = 0; id < asked.size(); id++) {
            assertThat(
                            validator.check(
                                    new WatchValidator.Received(
                                            "watcher " + id, asked.get(id), stream.toldOf(id)),
                                    last))
                    .isEmpty();
        }
    }

    @Test
    void progressWaitsForAWatcherThatBeginsInThePastAndForWhatIsTooMuchForTheQueue() {
        TxnRequest.Builder bulk = TxnRequest.newBuilder();
        for (int i = 0; i < 8; i++) {
            bulk.addSuccess(
                    RequestOp.newBuilder()
                            .setRequestPut(
                                    PutRequest.newBuilder()
                                            .setKey(key("k" + i))
                                            .setValue(ByteString.copyFrom(new byte[170_000]))));
        }
        long first = put("k", "v");
        WatchCreateRequest now = watchAll().build();
        WatchCreateRequest past = watchAll().setStartRevision(first).build();
        try (WatchRecorder stream = open();
                WatchRecorder witness = open()) {
            witness.create(past.toBuilder());
            // All of this waits together until the first one may begin.
            stream.create(now.toBuilder());
            stream.create(past.toBuilder());
            stream.progress();
            long last = 0;
            for (int i = 0; i < 20; i++) {
                ListenableFuture<TxnResponse> written =
                        KVGrpc.newFutureStub(client.channel()).txn(bulk.build());
                while (!isDoneSoon(written)) {
                    stream.progress();
                }
                last = Futures.getUnchecked(written).getHeader().getRevision();
            }
            long end = last;
            stream.await("all events", r -> r.events(0).size() == 160);
            witness.await("all events", r -> r.events(0).size() == 161);
            stream.await(
                    "progress at last",
                    r -> {
                        r.progress();
                        return r.of(-1).stream()
                                .anyMatch(response -> response.getHeader().getRevision() >= end);
                    });

            assertKept(witness, stream, List.of(now, past), last);
        }
    }

    @Test
    void aQuietWatcherIsNotifiedUnderItsOwnId() {
        try (WatchRecorder stream = open()) {
            stream.create(watch("quiet").setProgressNotify(true));
            stream.create(watch("other"));

            stream.await("two notifications", r -> r.of(0).size() >= 3);

            assertThat(stream.of(0).subList(1, 3))
                    .allMatch(r -> r.getEventsCount() == 0 && !r.getCanceled())
                    .allMatch(r -> r.getHeader().getRevision() > 0);
            assertThat(stream.of(1)).hasSize(1);
        }
    }

    @Test
    void aStreamWithoutWatchersEndsAfterAWhile() {
        try (WatchRecorder idle = open();
                WatchRecorder busy = open()) {
            busy.create(watchAll());

            idle.await("its end", r -> r.end() != null);

            assertThat(idle.end().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
            assertThat(busy.end()).isNull();
        }
    }
}
