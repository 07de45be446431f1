package io.lattice.server.adoption;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.lattice.gateway.admission.Admitted;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.rpc.EndableStreams;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.rpc.RequireLeader;
import io.lattice.proto.inspect.InspectGrpc;
import io.lattice.proto.store.AdoptionReport;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.txn.Refusal;
import org.jspecify.annotations.Nullable;

/// A gRPC interceptor that keeps the copy of an etcd from misleading its clients. It refuses them before the first copy
/// and after a cancellation, and holds them while the users are outdated. While etcd is out of reach, the tenant has no
/// leader. Thread-safe.
public final class FollowedTenants implements ServerInterceptor {
    private final GroupHandle group;
    private final ClientRelay relay;
    private final EndableStreams streams = new EndableStreams();

    /// Creates the interceptor for the tenants of one Raft group.
    public FollowedTenants(GroupHandle group, ClientRelay relay) {
        this.group = group;
        this.relay = relay;
    }

    /// Ends the idle streams that can no longer be served, and records the clients. Must be called periodically.
    public void poll() {
        streams.endDenied();
        relay.recordClients();
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        int keyspace = Tenant.current().keyspace();
        Keyspace state = group.keyspace(keyspace);
        if (!state.isAdopting() && !state.isClosedCopy()) {
            return next.startCall(call, headers);
        }
        MethodDescriptor<Q, A> method = call.getMethodDescriptor();
        boolean inspects = InspectGrpc.SERVICE_NAME.equals(method.getServiceName());
        // etcd itself answers a keepalive, and a refused one could cost a lock.
        boolean renews = "LeaseKeepAlive".equals(method.getBareMethodName());
        boolean needsLeader = !renews && !inspects && RequireLeader.wanted(headers);
        Status refusal = refusal(state, inspects, renews);
        if (refusal == null && !inspects) {
            refusal = admit(state, needsLeader);
        }
        if (refusal != null) {
            call.close(refusal, new Metadata());
            return new ServerCall.Listener<>() {};
        }
        return method.getType().serverSendsOneMessage()
                ? next.startCall(call, headers)
                : streams.guard(call, headers, next, () -> end(keyspace, needsLeader));
    }

    private @Nullable Status refusal(Keyspace state, boolean inspects, boolean renews) {
        if (state.isClosedCopy()) {
            return inspects ? null : ErrorMapper.status(Refusal.COPY_CANCELLED);
        }
        if (!state.isFollowing()) {
            return ErrorMapper.status(Refusal.COPY_INCOMPLETE);
        }
        if (renews && relay.isReadOnly(state)) {
            return ErrorMapper.status(Refusal.READ_ONLY_COPY);
        }
        AdoptionReport report = state.residence().getAdoption().getReport();
        boolean held = report.getUsersOutdated() && !report.getStopped() && !renews;
        return held && !Admitted.isMaintenance() ? ErrorMapper.status(Refusal.FENCED) : null;
    }

    private @Nullable Status admit(Keyspace state, boolean needsLeader) {
        relay.noteClient(state.id());
        return needsLeader && AdoptionVerdict.isCutOff(state) ? RequireLeader.NO_LEADER : null;
    }

    /// Returns why a stream has to end, or null. It outlasts a switch.
    private @Nullable Status end(int keyspace, boolean needsLeader) {
        Keyspace state = group.keyspace(keyspace);
        if (!state.isArriving() && state.isAdopted()) {
            return null;
        }
        return state.isFollowing() && !state.residence().getAdoption().getReport().getStopped()
                ? admit(state, needsLeader)
                : ErrorMapper.status(Refusal.NOT_RELAYED);
    }
}
