package io.lattice.gateway.rpc;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.lattice.gateway.admission.Tenant;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.txn.Refusal;

/// A gRPC interceptor that keeps clients away from a tenant that is being imported. Calls fail with
/// `UNAVAILABLE`. A stream that was opened earlier ends before it gets an imported event.
///
/// The copy of a running etcd is left to the next interceptor.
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

    /// Ends the idle streams that can no longer be served. Must be called periodically.
    public void endRefused() {
        streams.endDenied();
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        int keyspace = Tenant.current().keyspace();
        Keyspace state = group.keyspace(keyspace);
        if (state.isArriving() && !state.isAdopting()) {
            call.close(ARRIVING, new Metadata());
            return new ServerCall.Listener<>() {};
        }
        if (call.getMethodDescriptor().getType().serverSendsOneMessage() || state.isArriving()) {
            return next.startCall(call, headers);
        }
        // Only an unused tenant can begin to arrive.
        return state.isUnused()
                ? streams.guard(
                        call,
                        headers,
                        next,
                        () -> group.keyspace(keyspace).isArriving() ? ARRIVING : null)
                : next.startCall(call, headers);
    }
}
