package io.lattice.gateway.rpc;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.lattice.gateway.admission.Admitted;
import io.lattice.gateway.admission.Tenant;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.store.AdoptionReport;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.txn.Refusal;
import org.jspecify.annotations.Nullable;

/// A gRPC interceptor that keeps clients away from a tenant that is being imported. Calls fail with
/// `UNAVAILABLE`. A stream that was opened earlier ends before it gets an imported event.
///
/// A complete copy of a running etcd serves clients with the help of an [EtcdRelay]. Their calls are held while the
/// copy is known to have outdated users, and their streams end if it stops following.
///
/// Reads and commands are checked again in the state that serves them. Thread-safe.
public final class ArrivingTenants implements ServerInterceptor {
    private static final Status ARRIVING = ErrorMapper.status(Refusal.ARRIVING);
    private static final Status NOT_RELAYED = ErrorMapper.status(Refusal.NOT_RELAYED);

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
        MethodDescriptor<Q, A> method = call.getMethodDescriptor();
        Refusal refusal = state.isArriving() ? refusal(state, method) : null;
        if (refusal != null) {
            call.close(ErrorMapper.status(refusal), new Metadata());
            return new ServerCall.Listener<>() {};
        }
        if (method.getType().serverSendsOneMessage()) {
            return next.startCall(call, headers);
        }
        if (state.isFollowing()) {
            return streams.guard(
                    call, headers, next, () -> hasStopped(keyspace) ? NOT_RELAYED : null);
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

    private static @Nullable Refusal refusal(Keyspace arriving, MethodDescriptor<?, ?> method) {
        if (!arriving.isFollowing()) {
            return arriving.isAdopting() ? Refusal.COPY_INCOMPLETE : Refusal.ARRIVING;
        }
        AdoptionReport report = arriving.residence().getAdoption().getReport();
        // A keepalive that is held would cost its client a lock, and it reveals no keys.
        boolean renews =
                LeaseGrpc.getLeaseKeepAliveMethod()
                        .getFullMethodName()
                        .equals(method.getFullMethodName());
        boolean outdated = report.getUsersOutdated() && !report.getStopped();
        return outdated && !renews && !Admitted.isMaintenance() ? Refusal.FENCED : null;
    }

    /// Returns whether a tenant that has followed an etcd was stopped or cancelled.
    private boolean hasStopped(int keyspace) {
        Keyspace state = group.keyspace(keyspace);
        return state.isArriving()
                ? !state.isFollowing() || state.residence().getAdoption().getReport().getStopped()
                : !state.isAdopted();
    }
}
