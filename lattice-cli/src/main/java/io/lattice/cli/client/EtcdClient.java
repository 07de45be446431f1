package io.lattice.cli.client;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.MetadataUtils;
import io.lattice.cp.client.CallFailures;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.rpc.RequireLeader;
import io.lattice.proto.admin.AdminGrpc;
import io.lattice.proto.admin.BackupStatusRequest;
import io.lattice.proto.admin.BackupStatusResponse;
import io.lattice.proto.admin.DescribeHistoryRequest;
import io.lattice.proto.admin.DescribeHistoryResponse;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.etcdserverpb.AuthenticateRequest;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.SnapshotRequest;
import io.lattice.proto.etcdserverpb.SnapshotResponse;
import io.lattice.proto.etcdserverpb.StatusRequest;
import io.lattice.proto.etcdserverpb.StatusResponse;
import io.lattice.proto.etcdserverpb.WatchGrpc;
import io.lattice.proto.etcdserverpb.WatchRequest;
import io.lattice.proto.etcdserverpb.WatchResponse;
import io.lattice.proto.inspect.InspectGrpc;
import io.lattice.statemachine.txn.Refusal;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A blocking etcd client that fails over among a cluster's endpoints. It retries
/// transient failures for a limited time, so requests must be idempotent. Thread-safe.
public final class EtcdClient implements AutoCloseable {
    /// The smallest possible key. As a range end it means that the range has no upper bound.
    public static final ByteString EDGE = ByteString.copyFrom(new byte[] {0});

    private static final Metadata.Key<String> TOKEN =
            Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

    /// The header that makes a member without a leader fail a stream instead of leaving it silent.
    private static final Metadata.Key<String> WITH_LEADER =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

    private static final Metadata.Key<String> TENANT =
            Metadata.Key.of("lattice-tenant", Metadata.ASCII_STRING_MARSHALLER);

    /// Lets a listed administrator look after the tenant that the command line names.
    private static final Metadata.Key<String> MAINTENANCE =
            Metadata.Key.of("lattice-maintenance", Metadata.ASCII_STRING_MARSHALLER);

    private static final long CALL_SECONDS = 20;
    private static final long SNAPSHOT_HOURS = 6;
    private static final long PAUSE_MS = 200;
    private static final long CONNECTION_POLL_MS = 5;

    /// How long the current endpoint may take to connect before the others are tried too.
    private static final long HEAD_START_NANOS = TimeUnit.SECONDS.toNanos(2);

    /// The retry timeout before the first response. It is short so that a wrong address is reported
    /// quickly. Later retries last longer, because the cluster may be restarting.
    private static final long FIRST_PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private final ClusterAddress address;
    private final List<Endpoint> endpoints;
    private final long patienceNanos;
    private volatile int current;
    private volatile boolean reached;
    private volatile boolean compared;
    private volatile boolean needsLeader = true;
    private volatile @Nullable String token;
    private volatile @Nullable String tenant;

    /// Creates a client for the given cluster.
    ///
    /// @throws IOException if the certificates cannot be used
    public EtcdClient(ClusterAddress address) throws IOException {
        this(address, PATIENCE);
    }

    /// Creates a client that retries for a given time.
    ///
    /// @throws IOException if the certificates cannot be used
    public EtcdClient(ClusterAddress address, Duration patience) throws IOException {
        this.patienceNanos = patience.toNanos();
        this.address = address;
        this.tenant = address.tenant();
        this.endpoints = address.connect();
        this.compared = endpoints.size() == 1;
    }

    /// Lets the endpoints belong to several lives of a cluster. The client stays with the first that responds.
    public void allowSeveralLives() {
        compared = true;
    }

    /// Lets a member without a leader serve the further calls, instead of moving on to another endpoint.
    public void allowNoLeader() {
        needsLeader = false;
    }

    public <T> T kv(Function<KVGrpc.KVBlockingStub, T> request)
            throws IOException, InterruptedException {
        return call(channel ->
                request.apply(
                        KVGrpc.newBlockingStub(channel)
                                .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)));
    }

    public <T> T lease(Function<LeaseGrpc.LeaseBlockingStub, T> request)
            throws IOException, InterruptedException {
        return call(channel ->
                request.apply(
                        LeaseGrpc.newBlockingStub(channel)
                                .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)));
    }

    /// Calls etcd's `Maintenance` service.
    public <T> T maintenance(Function<MaintenanceGrpc.MaintenanceBlockingStub, T> request)
            throws IOException, InterruptedException {
        return call(channel ->
                request.apply(
                        MaintenanceGrpc.newBlockingStub(channel)
                                .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)));
    }

    /// Calls Lattice's own `Admin` service.
    public <T> T admin(Function<AdminGrpc.AdminBlockingStub, T> request)
            throws IOException, InterruptedException {
        return call(channel ->
                request.apply(
                        AdminGrpc.newBlockingStub(channel)
                                .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)));
    }

    /// Returns the state of all tenants' backups. The node asks the groups that it does not host.
    public BackupStatusResponse backupStatus() throws IOException, InterruptedException {
        return admin(admin -> admin.backupStatus(BackupStatusRequest.getDefaultInstance()));
    }

    /// Describes the history of the client's tenant, and stays with that tenant; see [#stayWith].
    public DescribeHistoryResponse history() throws IOException, InterruptedException {
        return history(0);
    }

    /// Describes that history, with the revision that the tenant had at a time.
    ///
    /// @param second the time in seconds since 1970, or 0 for none
    public DescribeHistoryResponse history(long second) throws IOException, InterruptedException {
        DescribeHistoryRequest request =
                DescribeHistoryRequest.newBuilder().setSecond(second).build();
        DescribeHistoryResponse history = admin(admin -> admin.describeHistory(request));
        stayWith(history.getTenant());
        return history;
    }

    /// Names a tenant in all further calls. If the certificate is then given to another tenant, they
    /// fail instead of reaching that one.
    public void stayWith(String name) {
        if (!name.isEmpty()) {
            tenant = name;
        }
    }

    /// Calls Lattice's own `Inspect` service.
    public <T> T inspect(Function<InspectGrpc.InspectBlockingStub, T> request)
            throws IOException, InterruptedException {
        return call(channel ->
                request.apply(
                        InspectGrpc.newBlockingStub(channel)
                                .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)));
    }

    /// Makes a call on the current endpoint, which need not have a leader. It is repeated only if the
    /// endpoint has refused its token. The request sets its own deadline.
    public <T> T once(Function<Channel, T> request) throws EtcdException {
        Endpoint endpoint = endpoints.get(current);
        endpoint.resetBackoff();
        for (boolean repeated = false; ; repeated = true) {
            try {
                return request.apply(authorized(endpoint.calls(deadline()), false));
            } catch (StatusRuntimeException e) {
                if (repeated || !needsLogin(e)) {
                    throw failure(e.getStatus(), e);
                }
                token = null;
            }
        }
    }

    private boolean needsLogin(StatusRuntimeException failure) {
        if (address.login() instanceof ClusterAddress.Login.Token) {
            return false;
        }
        return is(failure, Refusal.INVALID_TOKEN)
                || is(failure, Refusal.OLD_AUTH_REVISION)
                || ("".equals(token) && is(failure, Refusal.USER_EMPTY));
    }

    /// Opens a watch stream. If it breaks, call [#leave()] to open the next one on another
    /// endpoint.
    public BlockingClientCall<WatchRequest, WatchResponse> watch()
            throws IOException, InterruptedException {
        return call(channel -> WatchGrpc.newBlockingV2Stub(channel).watch());
    }

    /// Opens a lease keep-alive stream. Failover works as for [#watch()].
    public BlockingClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> keepAlive()
            throws IOException, InterruptedException {
        return call(channel -> LeaseGrpc.newBlockingV2Stub(channel).leaseKeepAlive());
    }

    /// Returns the status of the current endpoint.
    public StatusResponse status() throws IOException, InterruptedException {
        return maintenance(node -> node.status(StatusRequest.getDefaultInstance()));
    }

    /// Writes a snapshot of the current endpoint to a file.
    public void saveSnapshot(Path target) throws IOException {
        Iterator<SnapshotResponse> parts =
                once(channel ->
                        MaintenanceGrpc.newBlockingStub(channel)
                                .withDeadlineAfter(SNAPSHOT_HOURS, TimeUnit.HOURS)
                                .snapshot(SnapshotRequest.getDefaultInstance()));
        try (OutputStream out = Files.newOutputStream(target)) {
            while (parts.hasNext()) {
                parts.next().getBlob().writeTo(out);
            }
        } catch (StatusRuntimeException e) {
            throw failure(e.getStatus(), e);
        }
    }

    /// Returns the cluster's current revision.
    public long revision() throws IOException, InterruptedException {
        return range(RangeRequest.newBuilder().setKey(EDGE).setCountOnly(true))
                .getHeader()
                .getRevision();
    }

    public RangeResponse range(RangeRequest.Builder request)
            throws IOException, InterruptedException {
        return kv(kv -> kv.range(request.build()));
    }

    private <T> T call(Function<Channel, T> request) throws IOException, InterruptedException {
        Deadline deadline = deadline();
        requireOneCluster(deadline);
        long began = System.nanoTime();
        // What a running node says explains more than the silence of a dead one that is tried last.
        Map<Integer, StatusRuntimeException> failures = new HashMap<>();
        for (int attempts = 1; ; attempts++) {
            passOverHungEndpoint(deadline);
            int tried = current;
            try {
                T answer =
                        request.apply(
                                authorized(endpoints.get(tried).calls(deadline), needsLeader));
                reached = true;
                return answer;
            } catch (StatusRuntimeException e) {
                boolean hopeless =
                        !reached
                                && attempts >= endpoints.size()
                                && !needsLogin(e)
                                && Mistakes.lasting(e.getStatus()) != null;
                if (hopeless || !(needsLogin(e) || mayPass(e.getStatus()))) {
                    throw failure(e.getStatus(), e);
                }
                failures.put(tried, e);
                if (isLate(began, deadline)) {
                    StatusRuntimeException shown =
                            e.getCause() instanceof ConnectException
                                    ? failures.values().stream()
                                            .filter(other -> other.getCause() == null)
                                            .findFirst()
                                            .orElse(e)
                                    : e;
                    throw failure(shown.getStatus(), shown);
                }
                leave(tried);
            }
            Thread.sleep(PAUSE_MS);
        }
    }

    /// Returns the end of `--command-timeout` for a request that begins now, or null.
    private @Nullable Deadline deadline() {
        Duration timeout = address.transport().commandTimeout();
        return timeout == null ? null : Blocking.deadline(timeout);
    }

    /// Returns whether there is no time for another attempt.
    private boolean isLate(long beganNanos, @Nullable Deadline deadline) {
        long waited = System.nanoTime() - beganNanos;
        Duration dial = address.transport().dialTimeout();
        if (!reached && dial != null && endpoints.stream().noneMatch(Endpoint::isConnected)) {
            return waited >= dial.toNanos();
        }
        if (deadline != null) {
            return deadline.timeRemaining(TimeUnit.MILLISECONDS) < 2 * PAUSE_MS;
        }
        return waited >= (reached ? patienceNanos : Math.min(patienceNanos, FIRST_PATIENCE_NANOS));
    }

    /// Checks once that the endpoints which respond belong to one cluster. Every retried call does this first.
    public void requireOneCluster() throws EtcdException, InterruptedException {
        requireOneCluster(deadline());
    }

    private void requireOneCluster(@Nullable Deadline deadline)
            throws EtcdException, InterruptedException {
        if (compared) {
            return;
        }
        // The first connection of a process is slow, and must not use up the time of the
        // comparison.
        passOverHungEndpoint(deadline);
        Status verdict = EndpointComparison.of(endpoints, deadline);
        if (!verdict.isOk()) {
            throw new EtcdException(String.valueOf(verdict.getDescription()), verdict, null);
        }
        compared = true;
    }

    /// Switches to another endpoint if it connects while the current one neither connects nor fails. A call
    /// to a frozen process would otherwise use up the whole time for retries.
    private void passOverHungEndpoint(@Nullable Deadline deadline) throws InterruptedException {
        long began = System.nanoTime();
        long waited = 0;
        Duration dial = address.transport().dialTimeout();
        long limit =
                Math.min(
                        dial == null ? FIRST_PATIENCE_NANOS : dial.toNanos(),
                        deadline == null
                                ? Long.MAX_VALUE
                                : deadline.timeRemaining(TimeUnit.NANOSECONDS));
        while (endpoints.size() > 1 && endpoints.get(current).isConnecting() && waited < limit) {
            if (waited >= Math.min(HEAD_START_NANOS, limit / 2)) {
                switchToConnectedEndpoint();
            }
            Thread.sleep(CONNECTION_POLL_MS);
            waited = System.nanoTime() - began;
        }
    }

    private void switchToConnectedEndpoint() {
        for (int i = 0; i < endpoints.size(); i++) {
            if (endpoints.get(i).isConnected()) {
                token = null;
                current = i;
                return;
            }
        }
    }

    /// Switches to the next endpoint.
    public void leave() {
        leave(current);
    }

    private void leave(int left) {
        token = null;
        current = (left + 1) % endpoints.size();
        endpoints.get(current).resetBackoff();
    }

    private Channel authorized(Channel channel, boolean withLeader) {
        Metadata headers = new Metadata();
        String named = tenant;
        if (named != null) {
            headers.put(TENANT, named);
        }
        if (address.tenant() != null) {
            headers.put(MAINTENANCE, "true");
        }
        ClusterAddress.Login login = address.login();
        String held = token;
        if (login != null && held == null) {
            held =
                    switch (login) {
                        case ClusterAddress.Login.Password password ->
                                logIn(channel, headers, password);
                        case ClusterAddress.Login.Token(String text) -> text;
                    };
            token = held;
        }
        if (held != null && !held.isEmpty()) {
            headers.put(TOKEN, held);
        }
        if (withLeader) {
            headers.put(WITH_LEADER, "true");
        }
        return ClientInterceptors.intercept(
                channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    /// Returns a token, or an empty string while authentication is disabled.
    private static String logIn(
            Channel channel, Metadata headers, ClusterAddress.Login.Password login) {
        try {
            return AuthGrpc.newBlockingStub(channel)
                    .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                    .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
                    .authenticate(
                            AuthenticateRequest.newBuilder()
                                    .setName(login.user())
                                    .setPassword(login.password())
                                    .build())
                    .getToken();
        } catch (StatusRuntimeException e) {
            if (is(e, Refusal.AUTH_NOT_ENABLED)) {
                return "";
            }
            throw e;
        }
    }

    private static boolean is(StatusRuntimeException failure, Refusal refusal) {
        return refusal.text().equals(failure.getStatus().getDescription());
    }

    public static boolean mayPass(Status status) {
        String text = String.valueOf(status.getDescription());
        return switch (status.getCode()) {
            case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED -> true;
            case RESOURCE_EXHAUSTED -> text.contains("too many requests");
            case FAILED_PRECONDITION -> text.contains("not supported for learner");
            // Tokens expire, and the retry authenticates again.
            case UNAUTHENTICATED -> text.contains("invalid auth token");
            case INVALID_ARGUMENT -> text.contains("revision of auth store is old");
            default -> false;
        };
    }

    public EtcdException failure(Status status, @Nullable Throwable cause) {
        if (status.getCode() == Status.Code.UNIMPLEMENTED
                && endpoints.get(current).lacksHealthCheck()) {
            Status mistake =
                    Status.FAILED_PRECONDITION.withCause(new Mistakes.NoClientPortException());
            return failure(mistake.withDescription(Mistakes.lasting(mistake)), cause);
        }
        String text =
                Objects.requireNonNullElse(Mistakes.of(status), CallFailures.describe(status));
        if (Objects.equals(status.getDescription(), RequireLeader.NO_LEADER.getDescription())) {
            text += "; run `lattice status` to see why";
        }
        return new EtcdException(address.name() + ": " + text, status, cause);
    }

    @Override
    public void close() {
        endpoints.forEach(Endpoint::close);
    }
}
