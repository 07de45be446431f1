package io.lattice.gateway.routing;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.lattice.gateway.admission.Admitted;
import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.admission.EpochCheck;
import io.lattice.gateway.admission.LiveTenants;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.groups.MemberChoice;
import io.lattice.gateway.kv.KvService;
import io.lattice.gateway.rpc.EndableStreams;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.rpc.ResponseMemory;
import io.lattice.gateway.watch.WatchService;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.WatchGrpc;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.write.ProposalFailure;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Routes each gRPC call to the Raft group that holds the call's tenant. Every group has the same
/// set of services. If this node does not serve the group, the call is relayed to a node that does.
/// The same happens while its own member is sick ([Diversion]).
///
/// A call that the fence has refused, or that found no such node, has left no trace. It is routed
/// again until the request timeout, because etcd's clients do not repeat a write. A call with any
/// other outcome is never repeated. See [RoutedCall].
///
/// Thread-safe.
public final class TenantRouter implements Router {
    private static final Status STOPPED = ErrorMapper.status(ProposalFailure.STOPPED);

    private final LiveTenants tenants;
    private final Function<String, @Nullable GroupServices> groups;
    private final Predicate<Admitted> decidable;
    private final EpochCheck epochs;
    private final MemberChoice members;
    private final ResponseMemory memory;
    private final RoutingCounts counts;
    private final long timeoutNanos;

    /// The relayed calls that would not end by themselves.
    private final EndableStreams relayed = new EndableStreams();

    private volatile boolean stopping;

    /// Creates the router.
    ///
    /// @param groups returns a group's services, or null if this node does not serve the group
    /// @param decidable tests whether this node's manifest is recent enough for a call, which waits
    ///     otherwise
    /// @param memory counts the relayed responses that clients have not read
    /// @param timeout how long a call is routed again
    public TenantRouter(
            LiveTenants tenants,
            Function<String, @Nullable GroupServices> groups,
            Predicate<Admitted> decidable,
            EpochCheck epochs,
            MemberChoice members,
            ResponseMemory memory,
            RoutingCounts counts,
            Duration timeout) {
        this.tenants = tenants;
        this.groups = groups;
        this.decidable = decidable;
        this.epochs = epochs;
        this.members = members;
        this.memory = memory;
        this.counts = counts;
        this.timeoutNanos = timeout.toNanos();
    }

    /// Returns a service that routes each call of the described service to its group.
    public ServerServiceDefinition route(ServiceDescriptor service) {
        List<MethodDescriptor<?, ?>> methods =
                service.getMethods().stream()
                        .<MethodDescriptor<?, ?>>map(TenantRouter::onTheWire)
                        .toList();
        ServiceDescriptor.Builder descriptor =
                ServiceDescriptor.newBuilder(service.getName())
                        .setSchemaDescriptor(service.getSchemaDescriptor());
        methods.forEach(descriptor::addMethod);
        ServerServiceDefinition.Builder routed =
                ServerServiceDefinition.builder(descriptor.build());
        methods.forEach(method -> routed.addMethod(routed(method)));
        return routed.build();
    }

    /// Ends the relayed streams and waiting calls, because this node stops.
    public void stop() {
        stopping = true;
        relayed.endDenied();
    }

    /// Returns a method with the marshallers for the responses that its service sends.
    private static MethodDescriptor<?, ?> onTheWire(MethodDescriptor<?, ?> method) {
        return switch (method.getServiceName()) {
            case KVGrpc.SERVICE_NAME -> KvService.onTheWire(method);
            case WatchGrpc.SERVICE_NAME -> WatchService.onTheWire();
            case null, default -> method;
        };
    }

    private <Q, A> ServerMethodDefinition<Q, A> routed(MethodDescriptor<Q, A> method) {
        return ServerMethodDefinition.create(
                method,
                method.getType().clientSendsOneMessage()
                        ? (call, headers) -> RoutedCall.start(this, call, headers)
                        : (call, headers) -> ResumableStream.start(this, call, headers));
    }

    @Override
    @SuppressWarnings("unchecked") // A method's name says its types, whichever group serves it.
    public <Q, A> ServerCall.Listener<Q> start(
            Tenant tenant, ServerCall<Q, A> call, Metadata headers, Executor loop) {
        if (!decidable.test(Admitted.current())) {
            call.close(TenantFence.FENCED, new Metadata());
            return new ServerCall.Listener<>() {};
        }
        GroupServices services = groups.apply(tenant.group());
        if (services == null) {
            return this.<Q, A>relay(tenant, () -> members.choose(tenant.group()), loop)
                    .startCall(call, headers);
        }
        GroupHandle.Member healthy =
                services.diversion().target(call.getMethodDescriptor().getFullMethodName());
        if (healthy != null) {
            ServerCallHandler<Q, A> relay =
                    relay(tenant, () -> members.connected(tenant.group(), healthy), loop);
            return services.diversion().through(healthy, relay).startCall(call, headers);
        }
        ServerMethodDefinition<Q, A> target =
                (ServerMethodDefinition<Q, A>)
                        Objects.requireNonNull(
                                services.methods()
                                        .get(call.getMethodDescriptor().getFullMethodName()));
        return target.getServerCallHandler().startCall(call, headers);
    }

    private <Q, A> ServerCallHandler<Q, A> relay(
            Tenant tenant, Supplier<MemberChoice.@Nullable Member> target, Executor loop) {
        counts.relayed().increment();
        ServerCallHandler<Q, A> relay =
                (call, headers) ->
                        OutgoingRelay.start(
                                tenant,
                                call,
                                headers,
                                members,
                                target,
                                memory.of(tenant.keyspace(), ClientId.current()),
                                loop);
        return (call, headers) ->
                TenantFence.isLasting(call.getMethodDescriptor())
                        ? relayed.guard(call, headers, relay, () -> stopping ? STOPPED : null)
                        : relay.startCall(call, headers);
    }

    @Override
    public boolean follow(Tenant refused, Metadata trailers) {
        String group = trailers.get(TenantFence.MOVED_TO);
        String epoch = trailers.get(TenantFence.MOVED_AT);
        if (group != null && epoch != null) {
            tenants.noteMove(refused.name(), group, Long.parseLong(epoch));
        }
        Tenant now = tenants.get().named(refused.name());
        return now != null && !now.route().equals(refused.route());
    }

    @Override
    public Tenant readmit(Metadata headers) {
        Tenant before = Tenant.current();
        Tenant now = Objects.requireNonNullElse(tenants.get().named(before.name()), before);
        Status denied = Admitted.current().refusal(tenants.get());
        if (denied != null) {
            throw denied.asRuntimeException();
        }
        StatusRuntimeException outdated = epochs.refusal(now.name(), headers);
        if (outdated != null) {
            throw outdated;
        }
        return now;
    }

    @Override
    public void countDelayed() {
        counts.delayed().increment();
    }

    @Override
    public long timeoutNanos() {
        return timeoutNanos;
    }
}
