package io.lattice.gateway.rpc;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.health.v1.HealthGrpc;
import io.lattice.gateway.admission.Limit;
import io.lattice.gateway.admission.Pools;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.admission.TenantAdmission;
import io.lattice.gateway.admission.TenantMeter;
import io.lattice.gateway.admission.Tenants;
import io.lattice.gateway.methods.MethodTrait;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A gRPC interceptor that enforces a tenant's limits for the whole duration of each call. It does
/// four things:
///
/// - It counts the call against the tenant's limit on concurrent calls or streams.
/// - It counts responses that the client has not read yet.
/// - It throttles the messages of a client stream to the tenant's rate.
/// - It ends a long-lived call when the client loses access to the tenant.
///
/// gRPC's health calls have no tenant: unary ones are not limited, and their streams have a
/// separate limit. The interceptor runs after [TenantAdmission]. Thread-safe. Calls start
/// on the event loops.
public final class CallLimits implements ServerInterceptor {

    private final TenantAdmission admission;
    private final Supplier<Tenants> tenants;
    private final Pools pools;
    private final CallPlaces places;
    private final EndableStreams lasting = new EndableStreams();

    /// Creates the interceptor. The caller has to call [#endDenied] periodically.
    public CallLimits(
            TenantAdmission admission,
            Supplier<Tenants> tenants,
            Pools pools,
            ResponseMemory memory) {
        this.admission = admission;
        this.tenants = tenants;
        this.pools = pools;
        this.places = new CallPlaces(pools, memory);
    }

    /// Ends the idle calls whose clients have lost access to their tenant.
    public void endDenied() {
        lasting.endDenied();
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        MethodDescriptor<Q, A> method = call.getMethodDescriptor();
        boolean unary = method.getType() == MethodDescriptor.MethodType.UNARY;
        if (HealthGrpc.SERVICE_NAME.equals(method.getServiceName())) {
            return unary
                    ? next.startCall(call, headers)
                    : places.startHealthStream(call, headers, next);
        }
        if (unary && !MethodTrait.LASTING.appliesTo(method)) {
            return places.start(call, headers, next);
        }
        Tenant tenant = Tenant.current();
        int keyspace = tenant.keyspace();
        ServerCallHandler<Q, A> service =
                method.getType().clientSendsOneMessage()
                        ? next
                        : (stream, metadata) ->
                                new PacedStream<>(
                                                stream,
                                                () -> meter(tenant),
                                                pools.of(Limit.LEASES).of(keyspace))
                                        .start(metadata, next);
        Supplier<@Nullable Status> denial = admission.access();
        return places.start(
                call,
                headers,
                (guarded, metadata) -> lasting.guard(guarded, metadata, service, denial));
    }

    /// Returns the tenant's current rate meter. The tenant's quota may change while a stream is
    /// open, and a changed quota has a different meter.
    private TenantMeter meter(Tenant admitted) {
        return Objects.requireNonNullElse(tenants.get().ofKeyspace(admitted.keyspace()), admitted)
                .meter();
    }
}
