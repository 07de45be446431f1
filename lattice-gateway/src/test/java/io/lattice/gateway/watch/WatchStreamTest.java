package io.lattice.gateway.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.admission.Limit;
import io.lattice.gateway.admission.Share;
import io.lattice.gateway.admission.TestPools;
import io.lattice.gateway.rpc.ResponseMemory;
import io.lattice.gateway.wire.StreamControl;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.command.Proposal;
import io.lattice.proto.etcdserverpb.CompactionRequest;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.proto.etcdserverpb.WatchCancelRequest;
import io.lattice.proto.etcdserverpb.WatchCreateRequest;
import io.lattice.proto.etcdserverpb.WatchProgressRequest;
import io.lattice.proto.etcdserverpb.WatchRequest;
import io.lattice.proto.etcdserverpb.WatchResponse;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.auth.Requester;
import io.lattice.statemachine.auth.TokenListener;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.storage.StoreOptions;
import io.lattice.statemachine.txn.Caller;
import io.lattice.statemachine.txn.ResponseHeaders;
import io.lattice.statemachine.watch.WatchHub;
import io.netty.channel.DefaultEventLoop;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// What a stream takes from a client that asks for more than it is given, on an event loop with a call, a fence and a transport that do
/// what the test says.
@Timeout(60)
class WatchStreamTest {
    /// As [WatchRequests] has them.
    private static final int WAITING_MAX = 1_024;

    private static final int ANSWERS_MAX = 128;

    private static final int WATCHERS_MAX = 2_000;
    private static final long FUTURE = 1_000_000;
    private static final int KEYSPACE = 1;
    private static final Caller APP = state -> new Requester("app", state.revision());
    private static final StoreOptions OPTIONS =
            new StoreOptions(8 << 20, 8 << 20, 1 << 20, 16, 2, 64);

    private final DefaultEventLoop loop = new DefaultEventLoop();
    private final FakeCall call = new FakeCall();
    private final ArrayDeque<LongConsumer> fence = new ArrayDeque<>();
    private final WatchHub hub = new WatchHub();
    private Supplier<ReadView> views =
            () -> {
                throw new StoreUnavailableException("nothing is read");
            };
    private ResponseMemory memory =
            new ResponseMemory(TestPools.of(Limit.RESPONSE_BYTES, 64 << 20));
    private final Share watchers = TestPools.of(Limit.WATCHERS, 100_000).of(KEYSPACE);
    private volatile AuthState auth = AuthState.EMPTY;
    private WatchStream stream;
    private int sent;

    private <T> T onLoop(Callable<T> part) throws Exception {
        return loop.submit(part).get();
    }

    private void open(int watchersMax) throws Exception {
        WatchContext context =
                new WatchContext(
                        hub,
                        KEYSPACE,
                        () -> views.get(),
                        revision -> ResponseHeader.newBuilder().setRevision(revision).build(),
                        (now, ready, failed) -> fence.add(ready),
                        Runnable::run,
                        memory.of(KEYSPACE, ClientId.NODE),
                        watchers,
                        new WatchContext.Limits(
                                1 << 20,
                                watchersMax,
                                Duration.ofHours(1),
                                () -> Duration.ofHours(1)));
        stream =
                onLoop(() ->
                        WatchStream.open(
                                call,
                                context,
                                false,
                                StreamControl.NONE,
                                new WatchAccess(() -> auth, APP, APP),
                                ended -> {}));
    }

    /// Sends requests for as long as the stream reads, and there are any.
    private void send(int count, WatchRequest request) throws Exception {
        for (int i = 0; i < count; i++) {
            boolean read =
                    onLoop(() -> {
                        if (call.wanted == 0) {
                            return false;
                        }
                        call.wanted--;
                        stream.onNext(request);
                        return true;
                    });
            if (!read) {
                return;
            }
            sent++;
        }
    }

    private void passFences() throws Exception {
        passFences(Long.MAX_VALUE);
    }

    /// @param revision the node's revision when the watches were asked for
    private void passFences(long revision) throws Exception {
        while (Boolean.TRUE.equals(
                onLoop(() -> {
                    LongConsumer waits = fence.poll();
                    if (waits != null) {
                        waits.accept(revision);
                    }
                    return waits != null;
                }))) {
            // What a fence lets through may wait for the next one.
        }
    }

    private static WatchRequest create(long from) {
        return WatchRequest.newBuilder()
                .setCreateRequest(
                        WatchCreateRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("k"))
                                .setStartRevision(from))
                .build();
    }

    /// What has been sent when the stream has nothing more to do: it stops in between, for others.
    private List<WatchResponse> received() throws Exception {
        while (Boolean.FALSE.equals(onLoop(() -> loop.pendingTasks() == 0))) {
            // Whatever was there has run.
        }
        return onLoop(() -> List.copyOf(call.received));
    }

    private void assertCreated(int count) throws Exception {
        assertThat(received()).allMatch(r -> r.getCreated() && !r.getCanceled());
        assertThat(received().stream().map(WatchResponse::getWatchId))
                .containsExactlyElementsOf(LongStream.range(0, count).boxed().toList());
    }

    @AfterEach
    void stop() throws Exception {
        assertThat(call.end).isNull();
        var _ = loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }

    @Test
    void readsNoFurtherRequestWhileAsManyWaitForTheFenceAsMay() throws Exception {
        open(WATCHERS_MAX);

        send(WATCHERS_MAX, create(0));

        assertThat(sent).isEqualTo(WAITING_MAX);
        assertThat(received()).isEmpty();
        passFences();
        assertCreated(WAITING_MAX);
        send(WATCHERS_MAX - WAITING_MAX, create(0));
        passFences();
        assertCreated(WATCHERS_MAX);
    }

    @Test
    void readsNoFurtherRequestWhileAsManyAnswersWaitForTheClientAsMay() throws Exception {
        open(WATCHERS_MAX);
        call.hasRoom = false;

        send(WATCHERS_MAX, refused());

        assertThat(sent).isEqualTo(ANSWERS_MAX);
        assertThat(received()).isEmpty();
        makeRoom();
        assertThat(received()).hasSize(ANSWERS_MAX);
        send(WATCHERS_MAX - ANSWERS_MAX, refused());
        assertThat(received()).hasSize(WATCHERS_MAX).allMatch(WatchResponse::getCanceled);
    }

    /// Answered without a wait.
    private static WatchRequest refused() {
        return create(-1);
    }

    @Test
    void theAnswersToAllThatWaitedMayWaitWhenTheClientDoesNotRead() throws Exception {
        open(WATCHERS_MAX);
        call.hasRoom = false;
        send(ANSWERS_MAX - 1, refused());
        send(WATCHERS_MAX, create(0));
        passFences();

        send(WATCHERS_MAX, refused());

        assertThat(sent).isEqualTo(ANSWERS_MAX - 1 + WAITING_MAX);
        makeRoom();
        assertThat(received()).hasSize(ANSWERS_MAX - 1 + WAITING_MAX);
    }

    private void makeRoom() throws Exception {
        var _ =
                onLoop(() -> {
                    call.hasRoom = true;
                    call.onReady.run();
                    return true;
                });
    }

    @Test
    void aWatcherTooManyIsRefusedAndTheOthersStayAndOneThatGoesMakesRoom() throws Exception {
        open(3);
        send(4, create(FUTURE));
        send(1, cancel(1));
        send(1, create(FUTURE));
        passFences();

        List<WatchResponse> all = received();
        assertThat(all).hasSize(6);
        assertThat(all.subList(0, 3)).noneMatch(WatchResponse::getCanceled);
        WatchResponse refusal = all.get(3);
        assertThat(refusal.getCreated()).isTrue();
        assertThat(refusal.getCanceled()).isTrue();
        assertThat(refusal.getWatchId()).isEqualTo(-1);
        assertThat(refusal.getCancelReason()).isEqualTo("etcdserver: too many requests");
        assertThat(all.get(4).getWatchId()).isEqualTo(1);
        assertThat(all.get(4).getCanceled()).isTrue();
        assertThat(all.get(5).getCreated()).isTrue();
        assertThat(all.get(5).getCanceled()).isFalse();
        assertThat(all.get(5).getWatchId()).isEqualTo(3);
    }

    /// Opens a store whose changes the hub is told of, with three revisions: 2 to 4, by the entries 0 to 2 of the log.
    private StateStore openStore(Path directory) {
        StateStore store =
                StateStore.open(
                        directory, OPTIONS, hub, ResponseHeaders.REVISION_ONLY, TokenListener.NONE);
        views = store::view;
        for (int entry = 0; entry < 3; entry++) {
            apply(store, entry, put());
        }
        return store;
    }

    private static void apply(StateStore store, long index, Command.Builder command) {
        var _ =
                store.apply(
                        new LogPosition(1, index),
                        CommandBatch.newBuilder()
                                .addProposals(
                                        Proposal.newBuilder()
                                                .addCommands(command.setKeyspace(KEYSPACE)))
                                .build(),
                        _ -> false);
    }

    private static Command.Builder put() {
        return Command.newBuilder()
                .setPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")));
    }

    private static List<Long> revisions(WatchResponse response) {
        return response.getEventsList().stream().map(e -> e.getKv().getModRevision()).toList();
    }

    /// One change goes to any number of streams.
    @Test
    void aLargeEventWaitsForItsMemory(@TempDir Path directory) throws Exception {
        memory =
                new ResponseMemory(
                        TestPools.of(Limit.RESPONSE_BYTES, 200_000),
                        Duration.ofHours(1),
                        Duration.ofHours(1));
        try (StateStore store = openStore(directory)) {
            open(1);
            send(1, create(0));
            passFences();
            ResponseMemory.Claim others =
                    memory.of(KEYSPACE, ClientId.NODE).note(150_000, () -> {});
            ByteString large = ByteString.copyFrom(new byte[100_000]);
            apply(
                    store,
                    3,
                    Command.newBuilder()
                            .setPut(
                                    PutRequest.newBuilder()
                                            .setKey(ByteString.copyFromUtf8("k"))
                                            .setValue(large)));

            assertThat(received()).allMatch(WatchResponse::getCreated);
            others.release();

            assertThat(received().getLast().getEvents(0).getKv().getValue()).isEqualTo(large);
        }
    }

    @Test
    void anEncodedEventThatWaitsForMemoryIsDroppedWhenItsUserLosesAccess(@TempDir Path directory)
            throws Exception {
        memory =
                new ResponseMemory(
                        TestPools.of(Limit.RESPONSE_BYTES, 200_000),
                        Duration.ofHours(1),
                        Duration.ofHours(1));
        try (StateStore store = openStore(directory)) {
            Command.Builder large = put();
            large.getPutBuilder().setValue(ByteString.copyFrom(new byte[100_000]));
            apply(store, 3, large);
            open(1);
            WatchRequest.Builder withPrevious = create(0).toBuilder();
            withPrevious.getCreateRequestBuilder().setPrevKv(true);
            send(1, withPrevious.build());
            passFences();
            assertCreated(1);
            ResponseMemory.Claim others =
                    memory.of(KEYSPACE, ClientId.NODE).note(150_000, () -> {});
            apply(store, 4, put());
            assertCreated(1);

            auth = AuthState.EMPTY.enable();
            others.release();

            assertThat(received()).hasSize(2).allMatch(response -> response.getEventsCount() == 0);
            assertThat(received().getLast().getCancelReason()).endsWith("permission denied");
        }
    }

    @Test
    void pastEventsAreNotLoadedWithoutMemory(@TempDir Path directory) throws Exception {
        try (StateStore store = openStore(directory)) {
            apply(store, 3, put());
            AtomicInteger reads = new AtomicInteger();
            views =
                    () -> {
                        reads.incrementAndGet();
                        return store.view();
                    };
            ResponseMemory.Claim others =
                    memory.of(KEYSPACE, ClientId.NODE).note(memory.bytesMax(), () -> {});
            open(1);
            send(1, create(1));
            passFences();

            assertThat(received()).allMatch(WatchResponse::getCreated);
            assertThat(reads).hasValue(0);
            others.release();

            Awaitility.await()
                    .until(() ->
                            received().stream()
                                    .anyMatch(response -> response.getEventsCount() > 0));
            assertThat(onLoop(() -> memory.of(KEYSPACE, ClientId.NODE).exceeds(0))).isFalse();
        }
    }

    @Test
    void aWatchBeginsWhereTheNodeStoodWhenItWasAskedFor(@TempDir Path directory) throws Exception {
        try (StateStore store = openStore(directory)) {
            open(3);
            send(1, create(0));
            apply(store, 3, put());
            apply(store, 4, put());
            apply(store, 5, put());

            passFences(4);

            List<WatchResponse> all = received();
            assertThat(all.getFirst().getCreated()).isTrue();
            assertThat(all.getFirst().getHeader().getRevision()).isEqualTo(4);
            assertThat(all.stream().flatMap(r -> revisions(r).stream()))
                    .containsExactly(5L, 6L, 7L);
        }
    }

    @Test
    void aWatchThatBeginsBeforeACompactionThatWasAcknowledgedIsToldSo(@TempDir Path directory)
            throws Exception {
        try (StateStore store = openStore(directory)) {
            open(3);
            send(1, create(2));
            assertThat(received()).isEmpty();
            apply(
                    store,
                    3,
                    Command.newBuilder().setCompact(CompactionRequest.newBuilder().setRevision(4)));

            passFences();

            List<WatchResponse> all = received();
            assertThat(all).hasSize(2);
            assertThat(all.getFirst().getCreated()).isTrue();
            assertThat(all.getLast().getCanceled()).isTrue();
            assertThat(all.getLast().getCompactRevision()).isEqualTo(4);
            assertProgressWaitsForTheClientToCancel();
        }
    }

    private void assertProgressWaitsForTheClientToCancel() throws Exception {
        WatchRequest progress =
                WatchRequest.newBuilder()
                        .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                        .build();
        send(1, create(0));
        passFences();
        send(1, progress);
        assertThat(received()).as("created, and no progress").hasSize(3);
        send(1, cancel(0));
        send(1, progress);
        assertThat(received()).hasSize(5);
        assertThat(received().getLast().getWatchId()).isEqualTo(-1);
        assertThat(received().getLast().getHeader().getRevision()).isEqualTo(4);
    }

    private static WatchRequest cancel(long id) {
        return WatchRequest.newBuilder()
                .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
                .build();
    }
}
