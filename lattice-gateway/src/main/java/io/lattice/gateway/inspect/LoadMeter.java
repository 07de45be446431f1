package io.lattice.gateway.inspect;

import com.google.common.base.Strings;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.health.v1.HealthGrpc;
import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.security.ClientName;
import io.lattice.proto.inspect.InspectGrpc;
import io.lattice.proto.inspect.LoadRequest;
import io.lattice.proto.inspect.LoadResponse;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Counts a node's calls while somebody looks. Each `Load` call ends the current window, and counting
/// stops ten seconds after the last one. There is no thread and no timer. While nobody looks, a unary
/// call costs one volatile read, and so does each message of a stream.
///
/// It runs after [TenantAdmission], so a relayed call counts where it came in. Thread-safe.
public final class LoadMeter implements ServerInterceptor {
    private static final long COUNTING_NANOS = TimeUnit.SECONDS.toNanos(10);

    /// With several viewers, each of them needs the windows that the others have ended.
    private static final int WINDOWS_MAX = 16;

    private final String node;
    private final LongSupplier nanos;

    // Guarded by this.
    private final Deque<Window> ended = new ArrayDeque<>();

    /// Null while nobody looks. Written under this.
    private volatile @Nullable Window current;

    private record Window(long beganNanos, LoadTable table) {}

    /// Creates the meter of a node.
    ///
    /// @param nanos a monotonic clock
    public LoadMeter(String node, LongSupplier nanos) {
        this.node = node;
        this.nanos = nanos;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        MethodDescriptor<Q, A> method = call.getMethodDescriptor();
        // A stream may outlast the time in which nobody looks.
        if ((current == null && method.getType() == MethodDescriptor.MethodType.UNARY)
                || !isCounted(method)) {
            return next.startCall(call, headers);
        }
        return new MeteredCall<>(call, this).start(headers, next);
    }

    /// Counts a call that was refused before it reached this interceptor.
    public void countRefusal(Tenant tenant, ClientId client, ServerCall<?, ?> call) {
        LoadTable table = table();
        if (table != null) {
            boolean certified = !Strings.isNullOrEmpty(call.getAttributes().get(ClientName.COMMON));
            String user = certified ? "" : client.name();
            table.row(MeteredCall.label(call, tenant.name(), user, null)).addRefusal();
        }
    }

    /// Health checks have no tenant, and a viewer should not see its own polls.
    private static boolean isCounted(MethodDescriptor<?, ?> method) {
        return !HealthGrpc.SERVICE_NAME.equals(method.getServiceName())
                && !method.getFullMethodName()
                        .equals(InspectGrpc.getLoadMethod().getFullMethodName())
                && !method.getFullMethodName()
                        .equals(InspectGrpc.getStatusMethod().getFullMethodName());
    }

    long nanos() {
        return nanos.getAsLong();
    }

    /// Returns the table to count in, or null if nobody looks.
    @Nullable LoadTable table() {
        Window window = current;
        if (window == null) {
            return null;
        }
        if (isOver(window, nanos())) {
            stop(window);
            return null;
        }
        return window.table();
    }

    private static boolean isOver(Window window, long now) {
        return now - window.beganNanos() > COUNTING_NANOS;
    }

    private synchronized void stop(Window last) {
        if (last.equals(current)) {
            current = null;
            ended.clear();
        }
    }

    /// Starts or continues to count, and returns what was counted since an earlier response.
    LoadResponse read(Viewer viewer, LoadRequest request) {
        long now;
        List<Window> wanted;
        synchronized (this) {
            now = nanos();
            Window last = current;
            if (last == null || isOver(last, now)) {
                ended.clear();
            } else {
                ended.addLast(last);
            }
            if (ended.size() > WINDOWS_MAX) {
                ended.removeFirst();
            }
            current = new Window(now, new LoadTable());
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
