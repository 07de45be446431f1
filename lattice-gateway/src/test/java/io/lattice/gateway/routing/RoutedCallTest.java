package io.lattice.gateway.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.store.Residence;
import io.lattice.proto.v3electionpb.ElectionGrpc;
import io.lattice.proto.v3electionpb.LeaderRequest;
import io.lattice.statemachine.Seeds;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.internal.ThreadExecutorMap;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Each kind of call meets each cause of a refusal. The seed interleaves the steps of the client, the service, the
/// cause and the clock, so the cause comes before and after the response has begun.
@Tag(Seeds.MODEL)
class RoutedCallTest {
    private static final int INTERLEAVINGS = 10;
    private static final long MOVE_EPOCH = 2;

    private enum Cause {
        MOVE,
        CANCELLED_MOVE,
        ERASURE,
        OTHER_OWNER,
        SUPERSEDED
    }

    private FencedGroups groups;

    static LongStream seeds() {
        return Seeds.ofModel(30);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aWriteIsAppliedOnceIfItSucceedsAndOtherwiseNever(long seed) {
        play(
                seed,
                KVGrpc.getPutMethod(),
                PutRequest.getDefaultInstance(),
                (cause, client) -> {
                    assertEnded(cause, client);
                    assertThat(groups.appliedWrites).isEqualTo(client.status.isOk() ? 1 : 0);
                });
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aReadHasTheTenantsDataOrFails(long seed) {
        play(
                seed,
                KVGrpc.getRangeMethod(),
                RangeRequest.getDefaultInstance(),
                RoutedCallTest::assertEnded);
        play(
                seed,
                KVGrpc.getTxnMethod(),
                TxnRequest.getDefaultInstance(),
                RoutedCallTest::assertEnded);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aStreamFollowsItsTenantOrEnds(long seed) {
        play(
                seed,
                ElectionGrpc.getObserveMethod(),
                LeaderRequest.getDefaultInstance(),
                (cause, client) -> {
                    if (client.status == null) {
                        assertThat(client.responses).hasSize(1);
                        assertThat(
                                        cause == Cause.CANCELLED_MOVE
                                                || groups.tenant.group().equals("g2"))
                                .isTrue();
                    } else {
                        assertThat(cause).isNotEqualTo(Cause.CANCELLED_MOVE);
                        assertThat(client.status.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
                    }
                });
    }

    private static void assertEnded(Cause cause, Client<?, ?> client) {
        assertThat(client.status).isNotNull();
        assertThat(client.responses).hasSize(client.status.isOk() ? 1 : 0);
        if (!client.status.isOk()) {
            assertThat(cause).isNotIn(Cause.MOVE, Cause.CANCELLED_MOVE);
            assertThat(client.status.getDescription())
                    .endsWith(", and this node reaches no member that serves it");
        }
    }

    private <Q, A> void play(
            long seed,
            MethodDescriptor<Q, A> method,
            Q request,
            BiConsumer<Cause, Client<Q, A>> check) {
        SplittableRandom random = new SplittableRandom(seed);
        for (Cause cause : Cause.values()) {
            for (int i = 0; i < INTERLEAVINGS; i++) {
                groups = new FencedGroups();
                Client<Q, A> client = new Client<>(method);

                interleave(random, client, request, cause);

                assertThat(client)
                        .as("%s, interleaving %d", cause, i)
                        .satisfies(_ -> check.accept(cause, client));
            }
        }
    }

    private <Q, A> void interleave(
            SplittableRandom random, Client<Q, A> client, Q request, Cause cause) {
        EmbeddedChannel connection = new EmbeddedChannel();
        connection.freezeTime();
        Runnable start = () -> client.call = RoutedCall.start(groups, client, new Metadata());
        List<Runnable> sending =
                List.of(
                        ThreadExecutorMap.apply(
                                groups.tenant.in(Context.ROOT).wrap(start), connection.eventLoop()),
                        () -> client.call.onMessage(request),
                        () -> client.call.onHalfClose());
        Queue<Runnable> events = new ArrayDeque<>(stepsOf(cause));
        events.add(groups.source.fence::endMoved);
        List<Queue<Runnable>> actors = List.of(new ArrayDeque<>(sending), groups.steps, events);
        int undisturbed = random.nextInt(8);
        for (long ms = 0; ms < 2 * FencedGroups.TIMEOUT.toMillis(); ) {
            List<Queue<Runnable>> ready =
                    actors.stream().filter(steps -> !steps.isEmpty()).toList();
            if (!ready.isEmpty()) {
                ready.get(undisturbed-- > 0 ? 0 : random.nextInt(ready.size())).remove().run();
            }
            long pauseMs = ready.isEmpty() ? 100 : random.nextInt(3);
            if (pauseMs > 0) {
                connection.advanceTimeBy(pauseMs, TimeUnit.MILLISECONDS);
                connection.runPendingTasks();
                connection.checkException();
                ms += pauseMs;
            }
        }
    }

    private List<Runnable> stepsOf(Cause cause) {
        Residence.Builder source = groups.source.residence;
        Runnable freeze = () -> source.setState(Residence.State.FROZEN);
        return switch (cause) {
            case MOVE ->
                    List.of(
                            freeze,
                            () ->
                                    source.setState(Residence.State.GONE)
                                            .getMoveBuilder()
                                            .setTarget("g2")
                                            .setEpoch(MOVE_EPOCH),
                            () ->
                                    groups.target
                                            .residence
                                            .setState(Residence.State.SERVING)
                                            .setSince(MOVE_EPOCH));
            case CANCELLED_MOVE -> List.of(freeze, () -> source.setState(Residence.State.SERVING));
            case ERASURE -> List.of(() -> source.setState(Residence.State.GONE));
            case OTHER_OWNER -> List.of(() -> source.setTenantId("other"));
            case SUPERSEDED -> List.of(() -> groups.source.withheld = true);
        };
    }

    /// The client's end of a call. It checks what holds for every call.
    private static final class Client<Q, A> extends ServerCall<Q, A> {
        private final MethodDescriptor<Q, A> method;
        private final List<Object> responses = new ArrayList<>();
        private RoutedCall<Q, A> call;
        private boolean begun;
        private @Nullable Status status;

        Client(MethodDescriptor<Q, A> method) {
            this.method = method;
        }

        @Override
        public void request(int count) {}

        @Override
        public void sendHeaders(Metadata headers) {
            assertThat(begun).as("a response begins once").isFalse();
            begun = true;
        }

        @Override
        public void sendMessage(A response) {
            assertThat(status).isNull();
            assertThat(response).isNotEqualTo(FencedGroups.WRONG);
            responses.add(response);
        }

        @Override
        public void close(Status last, Metadata trailers) {
            assertThat(status).as("a call ends once").isNull();
            assertThat(trailers.keys())
                    .as("the fence's trailers stay within the cluster")
                    .isSubsetOf("lattice-refusal");
            status = last;
        }

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public MethodDescriptor<Q, A> getMethodDescriptor() {
            return method;
        }
    }
}
