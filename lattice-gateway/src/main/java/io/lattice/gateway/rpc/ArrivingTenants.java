package io.lattice.gateway.rpc;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.lattice.gateway.admission.Tenant;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.inspect.InspectGrpc;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.txn.Refusal;
import org.jspecify.annotations.Nullable;

/// A gRPC interceptor that keeps clients away from a tenant that is being imported. Calls fail with
/// `UNAVAILABLE`. A stream that was opened earlier ends before it gets an imported event.
///
/// The copy of a running etcd also serves `Inspect` and serializable ranges, and refuses the rest with `FAILED_PRECONDITION`.
///
/// Reads and commands are checked again in the state that serves them. Thread-safe.
public final class ArrivingTenants implements ServerInterceptor {

    private static final Status ARRIVING = ErrorMapper.status(Refusal.ARRIVING);

    private final GroupHandle group;
    private final EndableStreams streams = new EndableStreams();

    /// Creates the interceptor for the tenants of one Raft group.
    public ArrivingTenants(GroupHandle group) {
        this.group = group;
    }

    private @Nullable Status refusal(int keyspace) {
        return group.keyspace(keyspace).isArriving() ? ARRIVING : null;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        int keyspace = Tenant.current().keyspace();
        Keyspace state = group.keyspace(keyspace);
        if (state.isAdopting() && mayReadCopy(call.getMethodDescriptor())) {
            return next.startCall(call, headers);
        }
        if (state.isArriving()) {
            call.close(
                    state.isAdopting() ? ErrorMapper.status(Refusal.ADOPTING) : ARRIVING,
                    new Metadata());
            return new ServerCall.Listener<>() {};
        }
        // Only an unused tenant can begin to arrive.
        return state.isUnused() && !call.getMethodDescriptor().getType().serverSendsOneMessage()
                ? streams.guard(call, headers, next, () -> refusal(keyspace))
                : next.startCall(call, headers);
    }

    private static boolean mayReadCopy(MethodDescriptor<?, ?> method) {
        return InspectGrpc.SERVICE_NAME.equals(method.getServiceName())
                || KVGrpc.getRangeMethod().getFullMethodName().equals(method.getFullMethodName());
    }
}
