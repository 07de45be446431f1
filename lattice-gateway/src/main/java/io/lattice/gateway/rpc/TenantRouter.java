package io.lattice.gateway.rpc;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.lattice.gateway.admission.Tenant;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Routes each gRPC call to the services of the Raft group that holds the call's tenant. Every
/// group has the same set of services. If this node does not host the tenant's group, the call is
/// refused, so that the client moves to another endpoint. A stream stays with the group on which it
/// started.
///
/// Thread-safe. Routing costs a map lookup per call.
public final class TenantRouter {
    private final Function<String, @Nullable Services> groups;

    /// The gRPC methods of one Raft group's services, by full method name.
    public record Services(Map<String, ServerMethodDefinition<?, ?>> methods) {
        /// Collects all methods of the given services.
        public static Services of(List<ServerServiceDefinition> services) {
            return new Services(
                    services.stream()
                            .flatMap(service -> service.getMethods().stream())
                            .collect(
                                    Collectors.toUnmodifiableMap(
                                            method ->
                                                    method.getMethodDescriptor()
                                                            .getFullMethodName(),
                                            Function.identity())));
        }
    }

    /// Creates the router.
    ///
    /// @param groups returns a group's services by group name, or null if this node does not host
    ///     it
    public TenantRouter(Function<String, @Nullable Services> groups) {
        this.groups = groups;
    }

    /// Returns a service with the same methods as `service` that routes each call to its group.
    ///
    /// @param service the service of any group; only its descriptors are used
    public ServerServiceDefinition route(ServerServiceDefinition service) {
        return ServiceMethods.map(service, this::routed);
    }

    private <Q, R> ServerMethodDefinition<Q, R> routed(ServerMethodDefinition<Q, R> method) {
        MethodDescriptor<Q, R> descriptor = method.getMethodDescriptor();
        return ServerMethodDefinition.create(
                descriptor, (call, headers) -> start(descriptor, call, headers));
    }

    @SuppressWarnings("unchecked") // a method's name says its types, whichever group serves it
    private <Q, R> ServerCall.Listener<Q> start(
            MethodDescriptor<Q, R> method, ServerCall<Q, R> call, Metadata headers) {
        Tenant tenant = Tenant.current();
        Services services = groups.apply(tenant.group());
        if (services == null) {
            call.close(tenant.elsewhere(), new Metadata());
            return new ServerCall.Listener<>() {};
        }
        ServerMethodDefinition<Q, R> target =
                (ServerMethodDefinition<Q, R>) services.methods().get(method.getFullMethodName());
        if (target == null) {
            throw new IllegalStateException("a group doesn't serve " + method.getFullMethodName());
        }
        return target.getServerCallHandler().startCall(call, headers);
    }
}
