package io.lattice.cli.client;

import com.google.common.base.Strings;
import io.grpc.CallCredentials;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ConnectivityState;
import io.grpc.Deadline;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.MetadataUtils;
import io.lattice.gateway.inspect.LifeHeader;
import io.lattice.statemachine.txn.Refusal;
import java.net.SocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// The channel to one endpoint. A forwarded port may come to lead to another cluster, so no call is
/// sent on a new connection until the [ClusterPin] has admitted whoever responds there. Thread-safe.
final class Endpoint implements AutoCloseable {
    private static final long IDENTIFY_SECONDS = 10;
    private static final long CONNECTION_POLL_MS = 5;

    private final URI url;
    private final ManagedChannel channel;
    private final ClusterAddress address;
    private final CallCredentials gate = new Gate();

    /// The local address of the connection that was admitted last.
    private volatile @Nullable SocketAddress admitted;

    private volatile boolean lacksHealthCheck;

    Endpoint(URI url, ManagedChannel channel, ClusterAddress address) {
        this.url = url;
        this.channel = channel;
        this.address = address;
    }

    /// Returns the channel for calls.
    ///
    /// @param deadline the latest end of unary calls, or null if they have their own
    Channel calls(@Nullable Deadline deadline) {
        awaitDial();
        return ClientInterceptors.intercept(
                channel,
                new ClientInterceptor() {
                    @Override
                    public <Q, A> ClientCall<Q, A> interceptCall(
                            MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
                        CallOptions gated = options.withCallCredentials(gate);
                        boolean bounded =
                                deadline != null
                                        && method.getType() == MethodDescriptor.MethodType.UNARY;
                        return next.newCall(method, bounded ? gated.withDeadline(deadline) : gated);
                    }
                });
    }

    private void awaitDial() {
        Duration timeout = address.transport().dialTimeout();
        long began = System.nanoTime();
        while (timeout != null && isConnecting()) {
            if (System.nanoTime() - began > timeout.toNanos()) {
                throw Status.UNAVAILABLE
                        .withDescription("no connection within --dial-timeout")
                        .asRuntimeException();
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(CONNECTION_POLL_MS));
        }
    }

    /// Starts to connect, and returns whether that has neither succeeded nor failed.
    boolean isConnecting() {
        ConnectivityState state = channel.getState(true);
        return state == ConnectivityState.IDLE || state == ConnectivityState.CONNECTING;
    }

    boolean isConnected() {
        return channel.getState(true) == ConnectivityState.READY;
    }

    /// Ends gRPC's backoff after a refused connection, during which calls fail immediately.
    void resetBackoff() {
        channel.resetConnectBackoff();
    }

    /// Returns whether the port speaks gRPC, but lacks a service that every client port has.
    boolean lacksHealthCheck() {
        return lacksHealthCheck;
    }

    String name() {
        return url.getAuthority();
    }

    /// Returns the life that the endpoint names, or an empty string if it names none.
    ///
    /// @throws StatusRuntimeException if it does not respond
    String identify(Deadline deadline) {
        Metadata request = new Metadata();
        request.put(LifeHeader.LIFE, "?");
        AtomicReference<Metadata> response = new AtomicReference<>();
        try {
            var _ =
                    HealthGrpc.newBlockingStub(channel)
                            .withDeadline(deadline)
                            .withInterceptors(
                                    MetadataUtils.newAttachHeadersInterceptor(request),
                                    MetadataUtils.newCaptureMetadataInterceptor(
                                            response, new AtomicReference<>()))
                            .check(HealthCheckRequest.getDefaultInstance());
        } catch (StatusRuntimeException e) {
            if (EtcdClient.mayPass(e.getStatus())
                    && !Refusal.NOT_FOR_LEARNER.text().equals(e.getStatus().getDescription())) {
                throw e;
            }
            // The call that follows reports whatever is wrong with the port.
            lacksHealthCheck = e.getStatus().getCode() == Status.Code.UNIMPLEMENTED;
            return "";
        }
        Metadata headers = response.get();
        return headers == null ? "" : Strings.nullToEmpty(headers.get(LifeHeader.LIFE));
    }

    /// Holds calls back. gRPC asks it once it has chosen a call's connection.
    private final class Gate extends CallCredentials {
        @Override
        public void applyRequestMetadata(
                RequestInfo call, Executor executor, MetadataApplier applier) {
            SocketAddress connection = call.getTransportAttrs().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR);
            if (connection != null && connection.equals(admitted)) {
                applier.apply(new Metadata());
            } else {
                Thread.startVirtualThread(() -> check(connection, applier));
            }
        }

        /// A channel has one connection at a time. If the question takes a later one, the call fails with its own.
        private void check(@Nullable SocketAddress connection, MetadataApplier applier) {
            Status verdict;
            try {
                verdict =
                        address.pin()
                                .admit(
                                        url,
                                        identify(
                                                Deadline.after(
                                                        IDENTIFY_SECONDS, TimeUnit.SECONDS)));
            } catch (StatusRuntimeException e) {
                verdict = e.getStatus();
            }
            if (verdict.isOk()) {
                admitted = connection;
                applier.apply(new Metadata());
            } else {
                applier.fail(verdict);
            }
        }
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
