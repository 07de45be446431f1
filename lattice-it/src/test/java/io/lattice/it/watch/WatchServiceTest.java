package io.lattice.it.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.it.Clusters;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.etcdserverpb.WatchResponse;
import io.lattice.proto.mvccpb.Event;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// What watches have broken at before, in etcd and its look-alikes, and what a bad client may try.
class WatchServiceTest extends WatchServiceFixture {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static TestCluster lattice;

    @BeforeAll
    static void start() {
        lattice =
                CLUSTERS.plain(
                        "lattice",
                        new LatticeKind("[limits]\nwatch_progress_interval_ms = 300\n"),
                        1);
    }

    @Override
    TestCluster cluster() {
        return lattice;
    }

    @Test
    void theEventOfADeletionExactlyAtTheCompactRevisionIsStillTold() {
        put("a", "1");
        long deleted = delete("a");
        compact(deleted);
        try (WatchRecorder stream = open()) {
            stream.create(watch("a").setStartRevision(deleted).setPrevKv(true));

            stream.await("the deletion", r -> !r.events(0).isEmpty());

            Event event = stream.events(0).getFirst();
            assertThat(event.getType()).isEqualTo(Event.EventType.DELETE);
            assertThat(event.getKv().getModRevision()).isEqualTo(deleted);
            assertThat(event.hasPrevKv()).isFalse();
        }
    }

    @Test
    void aWatchOfTheFutureIsNotToldOfThePast() {
        long now = put("a", "1");
        try (WatchRecorder stream = open()) {
            stream.create(watch("a").setStartRevision(now + 3));
            stream.await("its creation", r -> r.responses().size() == 1);
            stream.progress();
            // Requests are served in order.
            stream.create(watch("unused"));
            stream.await("a later request's answer", r -> r.responses().size() >= 2);

            put("a", "2");
            put("a", "3");
            long wanted = put("a", "4");

            stream.await("an event", r -> !r.events(0).isEmpty());
            assertThat(stream.events(0).getFirst().getKv().getModRevision()).isEqualTo(wanted);
            assertThat(stream.of(-1)).as("progress before the future has come").isEmpty();
        }
    }

    @Test
    void aStartBelowTheCompactRevisionIsCreatedAndThenCancelledAndItsIdStaysTaken() {
        put("a", "1");
        long now = put("a", "2");
        compact(now);
        try (WatchRecorder stream = open()) {
            stream.create(watch("a").setStartRevision(now - 1).setWatchId(7));
            stream.await("its end", r -> r.responses().size() == 2);
            stream.create(watch("a").setWatchId(7));
            stream.await("a refusal", r -> r.responses().size() == 3);
            stream.cancel(7);
            stream.await("an answer", r -> r.responses().size() == 4);

            List<WatchResponse> all = stream.responses();
            assertThat(all.get(0).getCreated()).isTrue();
            assertThat(all.get(1).getCanceled()).isTrue();
            assertThat(all.get(1).getCompactRevision()).isEqualTo(now);
            assertThat(all.get(1).getHeader().getRevision()).isZero();
            assertThat(all.get(1).getCancelReason()).isEmpty();
            assertThat(all.get(2).getWatchId()).isEqualTo(-1);
            assertThat(all.get(2).getCancelReason())
                    .isEqualTo("mvcc: duplicate watch ID provided on the WatchStream");
            assertThat(all.get(3).getCanceled()).isTrue();
            assertThat(all.get(3).getWatchId()).isEqualTo(7);
        }
    }

    @Test
    void aNegativeStartAndAnEmptyRangeAreRefusedAndAnUnknownIdIsNotAnswered() {
        try (WatchRecorder stream = open()) {
            stream.create(watch("a").setStartRevision(-1));
            stream.create(watch("b").setRangeEnd(key("a")));
            stream.cancel(99);
            stream.create(watch("a"));
            stream.await("three answers", r -> r.responses().size() == 3);

            List<WatchResponse> all = stream.responses();
            assertThat(all.get(0).getCancelReason())
                    .isEqualTo("etcdserver: mvcc: required revision has been compacted");
            assertThat(all.get(1).getCancelReason()).isEqualTo("mvcc: watcher range is empty");
            assertThat(all.subList(0, 2))
                    .allMatch(r -> r.getCreated() && r.getCanceled() && r.getWatchId() == -1);
            assertThat(all.get(2).getCreated()).isTrue();
            assertThat(all.get(2).getCanceled()).isFalse();
            assertThat(all.get(2).getWatchId()).isZero();
        }
    }

    @Test
    void tenThousandWatchersComeAndGoAndLeaveTheStreamUsable() {
        int count = 10_000;
        try (WatchRecorder stream = open()) {
            for (int i = 0; i < count; i++) {
                stream.create(watch("many" + i % 100));
            }
            stream.await("all are created", r -> r.responses().size() == count);
            put("many5", "v");
            stream.await("an event for each", r -> r.responses().size() == count + count / 100);
            for (int i = 0; i < count; i++) {
                stream.cancel(i);
            }
            stream.await("all are cancelled", r -> r.responses().size() == 2 * count + count / 100);
            put("many5", "w");
            stream.create(watch("last"));
            // Otherwise the put may come first, by another stream, and is none of its business.
            stream.await("its creation", r -> !r.of(count).isEmpty());
            put("last", "v");
            stream.await("an event for the last one", r -> !r.events(count).isEmpty());

            assertThat(stream.responses()).hasSize(2 * count + count / 100 + 2);
            assertThat(stream.responses().subList(count, count + count / 100))
                    .allMatch(r -> r.getEventsCount() == 1);
        }
    }

    @Test
    void nothingComesForAWatcherAfterItWasCancelled() {
        try (WatchRecorder stream = open()) {
            for (int i = 0; i < 100; i++) {
                stream.create(watch("a").setWatchId(1));
                put("a", "v" + i);
                stream.cancel(1);
                put("a", "w" + i);
            }
            stream.await(
                    "all are cancelled",
                    r -> r.of(1).stream().filter(WatchResponse::getCanceled).count() == 100);

            boolean open = false;
            for (WatchResponse response : stream.of(1)) {
                if (response.getCreated()) {
                    assertThat(open).isFalse();
                    open = true;
                } else if (response.getCanceled()) {
                    open = false;
                } else {
                    assertThat(open).as("an event outside of its watcher's life").isTrue();
                }
            }
        }
    }

    @Test
    void aClientThatDoesNotReadIsOvertakenByCompactionAndToldSoAndOthersAreServed() {
        ByteString large = ByteString.copyFrom(new byte[512 << 10]);
        try (WatchRecorder idle = WatchRecorder.openUnread(client.channel());
                WatchRecorder other = open()) {
            idle.create(watchAll());
            other.create(watchAll());
            other.await("its creation", r -> r.responses().size() == 1);
            idle.read(1);
            idle.await("its creation", r -> r.responses().size() == 1);
            long last = 0;
            for (int i = 0; i < 100; i++) {
                last = put("large", large);
            }
            other.await("all events", r -> r.events(0).size() == 100);
            compact(last);
            idle.read(1_000);

            idle.await("its end", r -> r.responses().getLast().getCanceled());
            WatchResponse end = idle.responses().getLast();
            assertThat(end.getCompactRevision()).isEqualTo(last);
            List<Event> seen = idle.events(0);
            assertThat(seen).hasSizeLessThan(100);
            for (int i = 1; i < seen.size(); i++) {
                assertThat(seen.get(i).getKv().getVersion())
                        .isEqualTo(seen.get(i - 1).getKv().getVersion() + 1);
            }
        }
    }

    @Test
    void aRevisionWithManyEventsComesWholeUnlessFragmentsWereAskedFor() {
        ByteString value = ByteString.copyFrom(new byte[11 << 10]);
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = 0; i < 128; i++) {
            txn.addSuccess(
                    RequestOp.newBuilder()
                            .setRequestPut(
                                    PutRequest.newBuilder()
                                            .setKey(key("k%03d".formatted(i)))
                                            .setValue(value)));
        }
        try (WatchRecorder stream = open()) {
            stream.create(watchAll().setPrevKv(true));
            stream.create(watchAll().setPrevKv(true).setFragment(true));
            stream.await("their creation", r -> r.responses().size() == 2);
            client.kv(20).txn(txn.build());
            long second = client.kv(20).txn(txn.build()).getHeader().getRevision();
            stream.await("all events", r -> r.events(0).size() == 256 && r.events(1).size() == 256);

            assertThat(stream.of(0)).hasSize(3);
            assertThat(stream.of(0).getLast().getEventsCount()).isEqualTo(128);
            List<WatchResponse> parts =
                    stream.of(1).stream()
                            .filter(r -> r.getHeader().getRevision() == second)
                            .toList();
            assertThat(parts).hasSize(2);
            assertThat(parts.get(0).getFragment()).isTrue();
            assertThat(parts.get(1).getFragment()).isFalse();
            assertThat(parts).allMatch(r -> r.getSerializedSize() < 2 << 20);
            assertThat(stream.events(1)).isEqualTo(stream.events(0));
        }
    }

    @Test
    void eventsKeepComingAfterTheClientClosedItsSide() {
        try (WatchRecorder stream = open()) {
            stream.create(watch("a"));
            stream.halfClose();
            stream.await("its creation", r -> r.responses().size() == 1);

            put("a", "1");

            stream.await("an event", r -> !r.events(0).isEmpty());
        }
    }

    @Test
    void aWatchFromNowSeesExactlyWhatIsWrittenAfterItsCreation() {
        try (WatchRecorder stream = open()) {
            long before = put("a", "1");
            stream.create(watch("a"));
            stream.await("its creation", r -> r.responses().size() == 1);
            long after = put("a", "2");
            stream.await("an event", r -> !r.events(0).isEmpty());

            assertThat(stream.responses().getFirst().getHeader().getRevision())
                    .isGreaterThanOrEqualTo(before);
            assertThat(stream.events(0)).hasSize(1);
            assertThat(stream.events(0).getFirst().getKv().getModRevision()).isEqualTo(after);
        }
    }
}
