package io.lattice.server.adoption;

import io.grpc.Attributes;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.lattice.gateway.admission.Admitted;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.methods.MethodTrait;
import io.lattice.gateway.security.ClientName;
import io.lattice.proto.store.Adoption;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.keyspace.Keyspace;

/// A gRPC interceptor that applies [CopyAccess] to every call of a tenant that follows an etcd, whatever has become of the
/// tenant's rules and the node's configuration since the start. The calls that repair an adoption are left alone,
/// because they neither return the copy's data nor write to it.
///
/// Runs on the call's event loop, before `AuthGate`.
public record CopyClients(GroupHandle group, CopyAccess access) implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        Tenant tenant = Tenant.current();
        Keyspace state = group.keyspace(tenant.keyspace());
        if (!state.isAdopting() || MethodTrait.REPAIRS.appliesTo(call.getMethodDescriptor())) {
            return next.startCall(call, headers);
        }
        Adoption adoption = state.residence().getAdoption();
        Status refusal = access.refusal(Admitted.current(), tenant.name(), adoption);
        if (refusal != null) {
            call.close(refusal, new Metadata());
            return new ServerCall.Listener<>() {};
        }
        boolean needsLogin = access.credentials(adoption) == Adoption.Credentials.PASSWORD;
        return next.startCall(needsLogin ? withoutCommonName(call) : call, headers);
    }

    /// An etcd that asks for no certificate takes no user from one, so its users must log in here too.
    private static <Q, A> ServerCall<Q, A> withoutCommonName(ServerCall<Q, A> call) {
        Attributes attributes = call.getAttributes().toBuilder().discard(ClientName.COMMON).build();
        return new SimpleForwardingServerCall<>(call) {
            @Override
            public Attributes getAttributes() {
                return attributes;
            }
        };
    }
}
