package io.lattice.server.adoption;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ConnectivityState;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.lattice.cp.client.CallFailures;
import io.lattice.cp.client.Channels;
import io.lattice.cp.client.ResponseStream;
import io.lattice.gateway.groups.Blocking;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.etcdserverpb.AuthRoleListRequest;
import io.lattice.proto.etcdserverpb.AuthStatusRequest;
import io.lattice.proto.etcdserverpb.AuthStatusResponse;
import io.lattice.proto.etcdserverpb.AuthenticateRequest;
import io.lattice.proto.etcdserverpb.ClusterGrpc;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.LeaseLeasesRequest;
import io.lattice.proto.etcdserverpb.LeaseStatus;
import io.lattice.proto.etcdserverpb.LeaseTimeToLiveRequest;
import io.lattice.proto.etcdserverpb.LeaseTimeToLiveResponse;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.MemberListRequest;
import io.lattice.proto.etcdserverpb.MemberListResponse;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.proto.etcdserverpb.SnapshotRequest;
import io.lattice.proto.etcdserverpb.SnapshotResponse;
import io.lattice.proto.etcdserverpb.StatusRequest;
import io.lattice.proto.etcdserverpb.StatusResponse;
import io.lattice.proto.etcdserverpb.WatchCreateRequest;
import io.lattice.proto.etcdserverpb.WatchGrpc;
import io.lattice.proto.etcdserverpb.WatchRequest;
import io.lattice.proto.etcdserverpb.WatchResponse;
import io.lattice.server.config.LatticeConfig;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.txn.Refusal;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.time.Duration;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The connection to one member of a followed etcd. Unless a method says otherwise, a failed call throws a
/// [StatusRuntimeException] that names the endpoint. Thread-safe.
final class SourceMember implements AutoCloseable {

    static final Duration CALL_TIMEOUT = Duration.ofSeconds(8);

    private static final Duration SNAPSHOT_TIMEOUT = Duration.ofHours(2);
    private static final int RESPONSE_BYTES_MAX = 2 * LatticeConfig.REQUEST_BYTES_MAX;

    /// The limit on one response of the watch. Small events take many times their size on the heap.
    private static final int EVENTS_BYTES_MAX =
            (int) Math.min(RESPONSE_BYTES_MAX, Runtime.getRuntime().maxMemory() / 32);

    /// A window that tunes itself would make etcd answer a ping after each event.
    private static final int WINDOW_BYTES = 2 << 20;

    /// etcd ends the reads that wait during an election in these words. They can be repeated.
    private static final String LEADER_CHANGED = "etcdserver: leader changed";

    private static final ByteString LOWEST_KEY = ByteString.copyFrom(new byte[] {0});
    private static final Metadata.Key<String> TOKEN =
            Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

    /// etcd counts its calls by the value of this header.
    private static final Metadata.Key<String> CLIENT =
            Metadata.Key.of("client-api-version", Metadata.ASCII_STRING_MARSHALLER);

    private final URI endpoint;
    private final ManagedChannel connection;
    private final @Nullable AuthenticateRequest login;

    /// The connection with the current token.
    private volatile Channel channel;

    /// The connection with a token that etcd never issues. Such a call succeeds only while authentication is disabled.
    private final Channel stranger;

    /// Whether this member refuses an invalid token even while authentication is disabled, as early releases of 3.5 do.
    private volatile boolean alwaysChecksTokens;

    /// Creates the connection, without connecting yet.
    ///
    /// @param label tells this connection's calls from other clients' in etcd's metrics
    SourceMember(
            URI endpoint,
            @Nullable SslContext tls,
            @Nullable AuthenticateRequest login,
            String label) {
        this(endpoint, connect(endpoint, tls, label), login);
    }

    /// Takes a channel, through which all calls go.
    SourceMember(URI endpoint, ManagedChannel connection, @Nullable AuthenticateRequest login) {
        this.endpoint = endpoint;
        this.login = login;
        this.connection = connection;
        this.channel = connection;
        this.stranger = withToken("none");
    }

    private static ManagedChannel connect(URI endpoint, @Nullable SslContext tls, String label) {
        Metadata headers = new Metadata();
        headers.put(CLIENT, label);
        return Channels.builder(endpoint, tls)
                .maxInboundMessageSize(RESPONSE_BYTES_MAX)
                .flowControlWindow(WINDOW_BYTES)
                .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
                .build();
    }

    private Channel withToken(String token) {
        Metadata headers = new Metadata();
        headers.put(TOKEN, token);
        return ClientInterceptors.intercept(
                connection, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    String endpoint() {
        return endpoint.toString();
    }

    /// Returns whether the connection is open, and starts to open it otherwise.
    boolean isConnected() {
        return connection.getState(true) == ConnectivityState.READY;
    }

    /// Runs a callback once, as soon as the connection is not open.
    void onDisconnect(Runnable callback) {
        connection.notifyWhenStateChanged(ConnectivityState.READY, callback);
    }

    /// Gets a token, if there is a password and etcd has authentication enabled.
    void logIn() {
        if (login == null) {
            return;
        }
        try {
            channel =
                    withToken(
                            ClientCalls.blockingUnaryCall(
                                            connection,
                                            AuthGrpc.getAuthenticateMethod(),
                                            within(CALL_TIMEOUT),
                                            login)
                                    .getToken());
        } catch (StatusRuntimeException e) {
            if (!is(e, Refusal.AUTH_NOT_ENABLED)) {
                throw named(e);
            }
            channel = connection;
        }
    }

    StatusResponse status() {
        return status(CALL_TIMEOUT);
    }

    StatusResponse status(Duration timeout) {
        return call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance(), timeout);
    }

    /// Returns the status, after checking that the member still belongs to a cluster.
    StatusResponse statusIn(long clusterId) throws SourceException {
        StatusResponse status = status();
        if (status.getHeader().getClusterId() != clusterId) {
            throw new SourceException(
                    "%s now belongs to another cluster: its cluster ID is %x instead of %x"
                            .formatted(endpoint, status.getHeader().getClusterId(), clusterId));
        }
        return status;
    }

    /// Fails unless the caller has the role root, or authentication is disabled.
    void requireRoot() {
        var _ = call(AuthGrpc.getRoleListMethod(), AuthRoleListRequest.getDefaultInstance());
    }

    AuthStatusResponse authStatus(Duration timeout) {
        return call(
                AuthGrpc.getAuthStatusMethod(), AuthStatusRequest.getDefaultInstance(), timeout);
    }

    /// Returns the cluster's position. That costs etcd a read if it has authentication disabled, and otherwise a Raft entry.
    ///
    /// @param authExpected whether authentication is probably enabled
    SourcePosition position(boolean authExpected, Duration timeout) {
        boolean reads = !authExpected && !alwaysChecksTokens;
        if (reads) {
            try {
                RangeResponse read =
                        ClientCalls.blockingUnaryCall(
                                stranger,
                                KVGrpc.getRangeMethod(),
                                within(timeout),
                                probe().build());
                return new SourcePosition(read.getHeader().getRevision(), false, 0);
            } catch (StatusRuntimeException e) {
                if (!is(e, Refusal.INVALID_TOKEN)) {
                    throw named(e);
                }
            }
        }
        AuthStatusResponse auth = authStatus(timeout);
        if (reads && !auth.getEnabled()) {
            alwaysChecksTokens = true;
        }
        return new SourcePosition(
                auth.getHeader().getRevision(), auth.getEnabled(), auth.getAuthRevision());
    }

    /// Returns the cluster's current revision, linearizably.
    long revision() {
        return call(KVGrpc.getRangeMethod(), probe().build()).getHeader().getRevision();
    }

    /// Returns the cluster's members, including learners.
    MemberListResponse members() {
        return call(ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance());
    }

    /// Returns the compact revision if it is above a known one, and otherwise that one. Only a refused watch names
    /// it. A read finds out first whether the watch will be refused, because it would otherwise replay the history.
    long compactRevision(long known) throws InterruptedException {
        long oldest = Math.max(Revision.EMPTY, known);
        try {
            var _ =
                    call(
                            KVGrpc.getRangeMethod(),
                            probe().setRevision(oldest).setSerializable(true).build());
            return known;
        } catch (StatusRuntimeException e) {
            if (!is(e, Refusal.COMPACTED)) {
                throw e;
            }
        }
        try (Watch watch =
                new Watch(
                        WatchCreateRequest.newBuilder().setStartRevision(oldest),
                        within(CALL_TIMEOUT))) {
            return Math.max(known, watch.next().getCompactRevision());
        }
    }

    /// Makes a small read, whose headers an interceptor can see.
    ResponseHeader readWith(ClientInterceptor interceptor) {
        RangeRequest read = probe().setSerializable(true).build();
        return call(KVGrpc.getRangeMethod(), read, CALL_TIMEOUT, interceptor).getHeader();
    }

    /// Asks for a watch with an ID, ends it at once, and returns the ID that it got.
    long createdWatchId(long requested) throws InterruptedException {
        try (Watch watch =
                new Watch(
                        WatchCreateRequest.newBuilder().setWatchId(requested),
                        within(CALL_TIMEOUT))) {
            return watch.id;
        }
    }

    private static RangeRequest.Builder probe() {
        return RangeRequest.newBuilder().setKey(LOWEST_KEY).setCountOnly(true);
    }

    Set<Long> leases() {
        return call(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance())
                .getLeasesList()
                .stream()
                .map(LeaseStatus::getID)
                .collect(Collectors.toSet());
    }

    LeaseTimeToLiveResponse timeToLive(long lease) {
        return call(
                LeaseGrpc.getLeaseTimeToLiveMethod(),
                LeaseTimeToLiveRequest.newBuilder().setID(lease).build());
    }

    void snapshot(OutputStream out, SnapshotGuard guard) throws IOException, InterruptedException {
        try (ResponseStream<SnapshotResponse> call =
                new ResponseStream<>(
                        channel,
                        MaintenanceGrpc.getSnapshotMethod(),
                        within(SNAPSHOT_TIMEOUT),
                        SnapshotRequest.getDefaultInstance())) {
            while (true) {
                if (call.awaitNext(guard.checkIfDue())) {
                    SnapshotResponse part = call.next();
                    if (part == null) {
                        return;
                    }
                    part.getBlob().writeTo(out);
                }
            }
        } catch (StatusException e) {
            throw named(e);
        }
    }

    /// Watches all keys, and returns once etcd has created the watch. It asks for no fragments, because their cost to etcd
    /// grows with the square of a revision's events.
    ///
    /// @param from the first revision, or 0 for the next one
    Watch watch(long from) throws InterruptedException {
        return new Watch(
                WatchCreateRequest.newBuilder().setRangeEnd(LOWEST_KEY).setStartRevision(from),
                CallOptions.DEFAULT.withMaxInboundMessageSize(EVENTS_BYTES_MAX));
    }

    /// One watch on a stream of its own. One thread reads it, and any thread may close it.
    final class Watch implements AutoCloseable {
        private final ResponseStream<WatchResponse> call;
        private final long id;

        private Watch(WatchCreateRequest.Builder create, CallOptions options)
                throws InterruptedException {
            call =
                    new ResponseStream<>(
                            channel,
                            WatchGrpc.getWatchMethod(),
                            options,
                            WatchRequest.newBuilder()
                                    .setCreateRequest(create.setKey(LOWEST_KEY))
                                    .build());
            if (!call.awaitNext(Blocking.deadline(CALL_TIMEOUT))) {
                close();
                throw named(Status.DEADLINE_EXCEEDED.asException());
            }
            id = next().getWatchId();
        }

        /// Waits for the next response, which may name a compaction that has ended the watch.
        WatchResponse next() throws InterruptedException {
            try {
                WatchResponse response = call.next();
                if (response != null
                        && (!response.getCanceled() || response.getCompactRevision() > 0)) {
                    return response;
                }
                close();
                String reason = response == null ? "" : ": " + response.getCancelReason();
                throw Status.ABORTED.withDescription("the watch has ended" + reason).asException();
            } catch (StatusException e) {
                throw named(e);
            }
        }

        @Override
        public void close() {
            call.close();
        }
    }

    <Q, A> A call(MethodDescriptor<Q, A> method, Q request) {
        return call(method, request, CALL_TIMEOUT);
    }

    private <Q, A> A call(
            MethodDescriptor<Q, A> method,
            Q request,
            Duration timeout,
            ClientInterceptor... interceptors) {
        try {
            return send(method, request, Blocking.deadline(timeout), interceptors);
        } catch (StatusRuntimeException e) {
            throw named(e);
        }
    }

    /// Makes a call with one request and one response. A failure has etcd's own status.
    <Q, A> A send(
            MethodDescriptor<Q, A> method,
            Q request,
            Deadline deadline,
            ClientInterceptor... interceptors) {
        boolean mayLogIn = login != null;
        while (true) {
            try {
                return ClientCalls.blockingUnaryCall(
                        ClientInterceptors.intercept(channel, interceptors),
                        method,
                        CallOptions.DEFAULT.withDeadline(deadline),
                        request);
            } catch (StatusRuntimeException e) {
                if (mayLogIn && needsLogin(e)) {
                    mayLogIn = false;
                    logIn();
                } else if (!LEADER_CHANGED.equals(e.getStatus().getDescription())) {
                    throw e;
                }
            }
        }
    }

    /// Returns whether etcd has refused this connection's credentials.
    static boolean isUnauthorized(Exception failure) {
        return needsLogin(failure)
                || Stream.of(Refusal.AUTH_FAILED, Refusal.PERMISSION_DENIED, Refusal.USER_NOT_FOUND)
                        .anyMatch(refusal -> is(failure, refusal));
    }

    private static boolean needsLogin(Exception failure) {
        return is(failure, Refusal.INVALID_TOKEN)
                || is(failure, Refusal.OLD_AUTH_REVISION)
                || is(failure, Refusal.USER_EMPTY);
    }

    static boolean is(Exception failure, Refusal refusal) {
        return String.valueOf(failure.getMessage()).contains(refusal.text());
    }

    private static CallOptions within(Duration timeout) {
        return CallOptions.DEFAULT.withDeadline(Blocking.deadline(timeout));
    }

    private StatusRuntimeException named(Exception failure) {
        // A session closes the connection to a blocked member.
        Status status =
                connection.isShutdown() ? Status.DEADLINE_EXCEEDED : Status.fromThrowable(failure);
        if (String.valueOf(status.getDescription()).startsWith(endpoint())) {
            // The login within a call has failed.
            return status.asRuntimeException();
        }
        String reason =
                switch (status.getCode()) {
                    case DEADLINE_EXCEEDED -> "no response in time";
                    case UNIMPLEMENTED ->
                            "this server does not implement all of etcd's API, and may be kine. Lattice can only follow etcd 3.5 or later.";
                    default -> CallFailures.reason(status, "https".equals(endpoint.getScheme()));
                };
        boolean denied =
                Stream.of(Refusal.PERMISSION_DENIED, Refusal.USER_EMPTY, Refusal.USER_NOT_FOUND)
                        .map(Refusal::text)
                        .anyMatch(reason::equals);
        return status.withDescription(
                        endpoint
                                + ": "
                                + reason
                                + (denied
                                        ? ". Give the source a user and password_path, or a client certificate, with etcd's role root."
                                        : ""))
                .asRuntimeException();
    }

    /// Closes the connection once the calls in flight have ended.
    void closeGracefully() {
        connection.shutdown();
    }

    @Override
    public void close() {
        connection.shutdownNow();
    }
}
