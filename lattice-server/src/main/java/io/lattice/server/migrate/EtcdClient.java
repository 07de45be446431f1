package io.lattice.server.migrate;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.MetadataUtils;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.etcdserverpb.AuthenticateRequest;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.WatchGrpc;
import io.lattice.proto.etcdserverpb.WatchRequest;
import io.lattice.proto.etcdserverpb.WatchResponse;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Calls a cluster by whichever of its endpoints answers. What may work later, or elsewhere, is tried again for a while, so requests have
/// to be such that making them twice does no harm. Thread-safe.
final class EtcdClient implements AutoCloseable {
    /// The first key that there can be, and as an end: behind all keys.
    static final ByteString EDGE = ByteString.copyFrom(new byte[] {0});

    private static final Metadata.Key<String> TOKEN =
            Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

    /// Has a member that the others don't reach say so, instead of keeping a stream silent.
    private static final Metadata.Key<String> WITH_LEADER =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

    private static final long CALL_SECONDS = 20;
    private static final long PAUSE_MS = 200;

    /// A wrong address should be told soon; a cluster that has answered before may restart.
    private static final long FIRST_PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long PATIENCE_NANOS = TimeUnit.MINUTES.toNanos(2);

    private final ClusterAddress address;
    private final List<ManagedChannel> channels;
    private volatile int current;
    private volatile boolean reached;
    private volatile @Nullable String token;

    /// @throws IOException if the certificates can't be used
    EtcdClient(ClusterAddress address) throws IOException {
        this.address = address;
        this.channels = address.connect();
    }

    <T> T kv(Function<KVGrpc.KVBlockingStub, T> request) throws IOException, InterruptedException {
        return call(channel ->
                request.apply(
                        KVGrpc.newBlockingStub(channel)
                                .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)));
    }

    <T> T lease(Function<LeaseGrpc.LeaseBlockingStub, T> request)
            throws IOException, InterruptedException {
        return call(channel ->
                request.apply(
                        LeaseGrpc.newBlockingStub(channel)
                                .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)));
    }

    /// Opens a stream. If it breaks, [#leave()] has the next one opened elsewhere.
    BlockingClientCall<WatchRequest, WatchResponse> watch()
            throws IOException, InterruptedException {
        return call(channel -> WatchGrpc.newBlockingV2Stub(channel).watch());
    }

    /// Opens a stream, as [#watch()].
    BlockingClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> keepAlive()
            throws IOException, InterruptedException {
        return call(channel -> LeaseGrpc.newBlockingV2Stub(channel).leaseKeepAlive());
    }

    /// The newest revision.
    long revision() throws IOException, InterruptedException {
        return range(RangeRequest.newBuilder().setKey(EDGE).setCountOnly(true))
                .getHeader()
                .getRevision();
    }

    RangeResponse range(RangeRequest.Builder request) throws IOException, InterruptedException {
        return kv(kv -> kv.range(request.build()));
    }

    private <T> T call(Function<Channel, T> request) throws IOException, InterruptedException {
        long began = System.nanoTime();
        while (true) {
            int tried = current;
            try {
                T answer = request.apply(authorized(channels.get(tried)));
                reached = true;
                return answer;
            } catch (StatusRuntimeException e) {
                long patience = reached ? PATIENCE_NANOS : FIRST_PATIENCE_NANOS;
                if (!mayPass(e.getStatus()) || System.nanoTime() - began >= patience) {
                    throw failure(e.getStatus(), e);
                }
                leave(tried);
            }
            Thread.sleep(PAUSE_MS);
        }
    }

    /// Goes on with the next endpoint.
    void leave() {
        leave(current);
    }

    private void leave(int left) {
        token = null;
        current = (left + 1) % channels.size();
        // Else a call would fail at once for as long as gRPC waits after a refused connection.
        channels.get(current).resetConnectBackoff();
    }

    private Channel authorized(ManagedChannel channel) {
        Metadata headers = new Metadata();
        headers.put(WITH_LEADER, "true");
        ClusterAddress.Login login = address.login();
        String held = token;
        if (login != null && held == null) {
            held =
                    AuthGrpc.newBlockingStub(channel)
                            .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
                            .authenticate(
                                    AuthenticateRequest.newBuilder()
                                            .setName(login.user())
                                            .setPassword(login.password())
                                            .build())
                            .getToken();
            token = held;
        }
        if (held != null) {
            headers.put(TOKEN, held);
        }
        return ClientInterceptors.intercept(
                channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    static boolean mayPass(Status status) {
        String text = String.valueOf(status.getDescription());
        return switch (status.getCode()) {
            case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED -> true;
            case RESOURCE_EXHAUSTED -> text.contains("too many requests");
            // Tokens end after a while.
            case UNAUTHENTICATED -> text.contains("invalid auth token");
            case INVALID_ARGUMENT -> text.contains("revision of auth store is old");
            default -> false;
        };
    }

    EtcdException failure(Status status, @Nullable Throwable cause) {
        Throwable below = status.getCause();
        return new EtcdException(
                address.name()
                        + ": "
                        + status.getCode()
                        + ": "
                        + status.getDescription()
                        + (below == null ? "" : " (" + below.getMessage() + ")"),
                status,
                cause);
    }

    @Override
    public void close() {
        channels.forEach(ManagedChannel::shutdownNow);
    }
}
