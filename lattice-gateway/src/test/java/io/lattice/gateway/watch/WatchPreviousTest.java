package io.lattice.gateway.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.admission.Limit;
import io.lattice.gateway.admission.TestPools;
import io.lattice.gateway.rpc.ResponseMemory;
import io.lattice.gateway.wire.StreamControl;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.command.Proposal;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.etcdserverpb.WatchCreateRequest;
import io.lattice.proto.etcdserverpb.WatchRequest;
import io.lattice.proto.etcdserverpb.WatchResponse;
import io.lattice.proto.mvccpb.Event;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.auth.TokenListener;
import io.lattice.statemachine.storage.StoreOptions;
import io.lattice.statemachine.txn.Caller;
import io.lattice.statemachine.txn.ResponseHeaders;
import io.lattice.statemachine.watch.WatchHub;
import io.netty.channel.DefaultEventLoop;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Deletions of large values, watched with `prev_kv`: no response is larger than clients take.
@Timeout(60)
class WatchPreviousTest {
    private static final int KEYSPACE = 1;
    private static final int KEYS = 7;
    private static final int VALUE_BYTES = 1 << 20;

    /// What gRPC clients for Java take by default, and one value.
    private static final int RESPONSE_BYTES_MAX = (4 << 20) + VALUE_BYTES;

    private static final StoreOptions OPTIONS =
            new StoreOptions(8 << 20, 8 << 20, 1 << 20, 16, 2, 64);

    private final DefaultEventLoop loop = new DefaultEventLoop();
    private final FakeCall call = new FakeCall();
    private final WatchHub hub = new WatchHub();
    private StateStore store;
    private WatchStream stream;
    private long index;

    @BeforeEach
    void watch(@TempDir Path directory) throws Exception {
        store =
                StateStore.open(
                        directory, OPTIONS, hub, ResponseHeaders.REVISION_ONLY, TokenListener.NONE);
        for (int i = 0; i < KEYS; i++) {
            apply(
                    Command.newBuilder()
                            .setPut(
                                    PutRequest.newBuilder()
                                            .setKey(key(i))
                                            .setValue(ByteString.copyFrom(new byte[VALUE_BYTES]))));
        }
        WatchContext context =
                new WatchContext(
                        hub,
                        KEYSPACE,
                        store::view,
                        revision -> ResponseHeader.newBuilder().setRevision(revision).build(),
                        (now, ready, failed) -> ready.accept(Long.MAX_VALUE),
                        Runnable::run,
                        new ResponseMemory(TestPools.of(Limit.RESPONSE_BYTES, 64 << 20))
                                .of(1, ClientId.NODE),
                        TestPools.of(Limit.WATCHERS, 1_000).of(1),
                        new WatchContext.Limits(
                                1 << 20, 10, Duration.ofHours(1), () -> Duration.ofHours(1)));
        onLoop(() -> {
            stream =
                    WatchStream.open(
                            call,
                            context,
                            false,
                            StreamControl.NONE,
                            new WatchAccess(() -> AuthState.EMPTY, Caller.UNKNOWN, Caller.UNKNOWN),
                            ended -> {});
            stream.onNext(
                    WatchRequest.newBuilder()
                            .setCreateRequest(
                                    WatchCreateRequest.newBuilder()
                                            .setKey(ByteString.copyFromUtf8("k"))
                                            .setRangeEnd(ByteString.copyFromUtf8("l"))
                                            .setPrevKv(true))
                            .build());
            return true;
        });
        assertThat(received()).as("created").hasSize(1);
    }

    @AfterEach
    void stop() {
        assertThat(call.end).isNull();
        var _ = loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        store.close();
    }

    private static ByteString key(int number) {
        return ByteString.copyFromUtf8("k" + number);
    }

    private static DeleteRangeRequest delete(int number) {
        return DeleteRangeRequest.newBuilder().setKey(key(number)).build();
    }

    private void apply(Command.Builder command) {
        var _ =
                store.apply(
                        new LogPosition(1, index++),
                        CommandBatch.newBuilder()
                                .addProposals(
                                        Proposal.newBuilder()
                                                .addCommands(command.setKeyspace(KEYSPACE)))
                                .build(),
                        _ -> false);
    }

    private <T> T onLoop(Callable<T> part) throws Exception {
        return loop.submit(part).get();
    }

    private List<WatchResponse> received() throws Exception {
        while (Boolean.FALSE.equals(onLoop(() -> loop.pendingTasks() == 0))) {
            // Whatever was there has run.
        }
        return onLoop(() -> List.copyOf(call.received));
    }

    private List<WatchResponse> deletions() throws Exception {
        List<WatchResponse> all = received();
        List<WatchResponse> told = all.subList(1, all.size());
        assertThat(told).allMatch(r -> r.getSerializedSize() <= RESPONSE_BYTES_MAX);
        List<Event> events = told.stream().flatMap(r -> r.getEventsList().stream()).toList();
        assertThat(events).hasSize(KEYS);
        for (int i = 0; i < KEYS; i++) {
            assertThat(events.get(i).getKv().getKey()).isEqualTo(key(i));
            assertThat(events.get(i).getPrevKv().getValue().size()).isEqualTo(VALUE_BYTES);
        }
        return told;
    }

    @Test
    void revisionsThatAreTooMuchTogetherComeInSeveralResponses() throws Exception {
        onLoop(() -> call.hasRoom = false);
        for (int i = 0; i < KEYS; i++) {
            apply(Command.newBuilder().setDeleteRange(delete(i)));
        }

        onLoop(() -> {
            call.hasRoom = true;
            call.onReady.run();
            return true;
        });

        assertThat(deletions()).hasSizeGreaterThan(1).noneMatch(WatchResponse::getFragment);
    }

    @Test
    void aRevisionThatIsTooMuchComesInParts() throws Exception {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = 0; i < KEYS; i++) {
            txn.addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete(i)));
        }

        apply(Command.newBuilder().setTxn(txn));

        List<WatchResponse> told = deletions();
        assertThat(told).hasSizeGreaterThan(1);
        assertThat(told.subList(0, told.size() - 1)).allMatch(WatchResponse::getFragment);
        assertThat(told.getLast().getFragment()).isFalse();
        apply(Command.newBuilder().setPut(PutRequest.newBuilder().setKey(key(0)).setValue(key(0))));
        assertThat(received().getLast().getEventsList()).as("in step again").hasSize(1);
    }

    @Test
    void aWatcherThatGetsARevisionInPartsGetsItsLaterEventsOnlyOnce() throws Exception {
        WatchRequest.Builder other = WatchRequest.newBuilder();
        other.getCreateRequestBuilder().setKey(ByteString.copyFromUtf8("other"));
        onLoop(() -> {
            stream.onNext(other.build());
            return true;
        });
        assertThat(received()).hasSize(2);
        onLoop(() -> call.hasRoom = false);
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = 0; i < KEYS; i++) {
            txn.addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete(i)));
        }
        apply(Command.newBuilder().setTxn(txn));
        for (ByteString key : List.of(other.getCreateRequest().getKey(), key(0))) {
            apply(Command.newBuilder().setPut(PutRequest.newBuilder().setKey(key)));
        }

        onLoop(() -> {
            call.hasRoom = true;
            call.onReady.run();
            return true;
        });

        assertThat(
                        received().stream()
                                .filter(response -> response.getWatchId() == 0)
                                .flatMap(response -> response.getEventsList().stream())
                                .map(event -> event.getKv().getModRevision()))
                .hasSize(KEYS + 1)
                .isSorted();
    }
}
