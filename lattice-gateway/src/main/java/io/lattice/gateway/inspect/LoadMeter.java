package io.lattice.gateway.inspect;

import com.google.protobuf.ByteString;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerTransportFilter;
import io.grpc.health.v1.HealthGrpc;
import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.methods.MethodTrait;
import io.lattice.gateway.security.ClientName;
import io.lattice.gateway.wire.ClientAddresses;
import io.lattice.proto.inspect.InspectGrpc;
import io.lattice.proto.inspect.LoadRequest;
import io.lattice.proto.inspect.LoadResponse;
import io.lattice.proto.inspect.TenantLoad;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Counts a node's calls in windows, for `lattice top` and for the node's record. Each `Load` call ends the current window, and
/// so does each interval of the record. There is no thread and no timer.
///
/// It runs after [TenantAdmission], so a relayed call counts where it came in. Thread-safe.
public final class LoadMeter extends ServerTransportFilter implements ServerInterceptor {
    /// How long the ended windows are kept after the last `Load` call.
    private static final long KEPT_NANOS = TimeUnit.SECONDS.toNanos(10);

    /// With several viewers, each of them needs the windows that the others have ended.
    private static final int WINDOWS_MAX = 16;

    /// The bound on what is kept for the record of the windows that viewers have ended.
    private static final int UNRECORDED_BYTES_MAX = 64 << 10;

    private static final Attributes.Key<Origin> ORIGIN =
            Attributes.Key.create("lattice-load-origin");

    /// A viewer should not see its own polls.
    private static final Set<String> POLLS =
            Set.of(
                    InspectGrpc.getLoadMethod().getFullMethodName(),
                    InspectGrpc.getStatusMethod().getFullMethodName(),
                    InspectGrpc.getReadRecordMethod().getFullMethodName());

    private final String node;
    private final SlowRequests slow;
    private final LongSupplier nanos;

    /// It has an entry for each method that the node serves, at most.
    private final Map<String, Method> methods = new ConcurrentHashMap<>();

    // Guarded by this.
    private final Deque<Window> ended = new ArrayDeque<>();
    private List<TenantLoad> unrecorded = List.of();
    private long viewedNanos;

    /// Written under this.
    private volatile Window current;

    private record Window(long beganNanos, LoadTable table) {}

    /// The names of a connection, which would take too long to make for each call.
    private record Origin(String client, String address) {
        static Origin of(Attributes connection) {
            return new Origin(
                    ClientId.shortened(
                            Objects.requireNonNullElse(connection.get(ClientName.COMMON), "")),
                    ClientAddresses.of(connection));
        }
    }

    /// How the calls of a method are counted.
    private record Method(String name, boolean counted, boolean timed) {
        static Method of(MethodDescriptor<?, ?> method) {
            return new Method(
                    String.valueOf(method.getBareMethodName()),
                    // Health checks have no tenant.
                    !HealthGrpc.SERVICE_NAME.equals(method.getServiceName())
                            && !POLLS.contains(method.getFullMethodName()),
                    method.getType().clientSendsOneMessage()
                            && !MethodTrait.UNTIMED.appliesTo(method));
        }
    }

    /// What is known of a call when it begins.
    record CallSource(Tenant tenant, String client, String address, String method) {
        LoadTable.Label label(String user, @Nullable ByteString prefix) {
            return new LoadTable.Label(
                    tenant.name(),
                    tenant.route().tenantId(),
                    client,
                    ClientId.shortened(user),
                    address,
                    method,
                    prefix);
        }
    }

    /// Creates the meter of a node.
    ///
    /// @param nanos a monotonic clock
    public LoadMeter(String node, SlowRequests slow, LongSupplier nanos) {
        this.node = node;
        this.slow = slow;
        this.nanos = nanos;
        this.current = new Window(nanos.getAsLong(), new LoadTable());
        this.viewedNanos = current.beganNanos();
    }

    /// Expects [ClientName] to have seen the connection.
    @Override
    public Attributes transportReady(Attributes transport) {
        return transport.toBuilder().set(ORIGIN, Origin.of(transport)).build();
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        Method method = methodOf(call);
        if (!method.counted()) {
            return next.startCall(call, headers);
        }
        CallSource source = sourceOf(call, Tenant.current(), method);
        return method.timed()
                ? new MeteredCall<>(call, headers, source, this).start(next)
                : new MeteredStream<>(call, source, this).start(headers, next);
    }

    /// Counts a call that was refused before it reached this interceptor.
    public void countRefusal(Tenant tenant, ClientId client, ServerCall<?, ?> call) {
        CallSource source = sourceOf(call, tenant, methodOf(call));
        table().row(source.label(source.client().isEmpty() ? client.name() : "", null))
                .addRefusal();
    }

    private Method methodOf(ServerCall<?, ?> call) {
        MethodDescriptor<?, ?> method = call.getMethodDescriptor();
        Method known = methods.get(method.getFullMethodName());
        return known != null
                ? known
                : methods.computeIfAbsent(method.getFullMethodName(), _ -> Method.of(method));
    }

    private static CallSource sourceOf(ServerCall<?, ?> call, Tenant tenant, Method method) {
        Origin known = call.getAttributes().get(ORIGIN);
        Origin origin = known != null ? known : Origin.of(call.getAttributes());
        return new CallSource(tenant, origin.client(), origin.address(), method.name());
    }

    SlowRequests slow() {
        return slow;
    }

    /// Returns the table to count in.
    LoadTable table() {
        return current.table();
    }

    /// Begins a new window, and returns all that the record does not have yet. The caller holds the lock.
    private LoadSummary endWindow(long now) {
        Window last = current;
        current = new Window(now, new LoadTable());
        ended.addLast(last);
        if (ended.size() > WINDOWS_MAX) {
            ended.removeFirst();
        }
        if (now - viewedNanos > KEPT_NANOS) {
            ended.clear();
        }
        LoadSummary summary = new LoadSummary().addAll(unrecorded);
        last.table().addTo(summary);
        return summary;
    }

    /// Returns what was counted since the previous call of this method.
    public synchronized LoadSummary takeForRecord() {
        LoadSummary summary = endWindow(nanos.getAsLong());
        unrecorded = List.of();
        return summary;
    }

    /// Returns what was counted since an earlier response.
    LoadResponse read(Viewer viewer, LoadRequest request) {
        long now;
        List<Window> wanted;
        synchronized (this) {
            now = nanos.getAsLong();
            viewedNanos = now;
            unrecorded = endWindow(now).heaviest(UNRECORDED_BYTES_MAX);
            wanted =
                    ended.stream()
                            .filter(window ->
                                    request.hasFrom()
                                            && window.beganNanos() - request.getFrom() >= 0)
                            .toList();
        }
        LoadTable sum = new LoadTable();
        wanted.forEach(window -> window.table().addTo(sum, viewer));
        return LoadResponse.newBuilder()
                .setNode(node)
                .setNanos(wanted.isEmpty() ? 0 : now - wanted.getFirst().beganNanos())
                .addAllRows(sum.rows())
                .setNext(now)
                .build();
    }
}
