package io.lattice.gateway.auth;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.lattice.gateway.admission.Admitted;
import io.lattice.gateway.admission.RefusableListener;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.json.CallHeaders;
import io.lattice.gateway.rpc.CallLoop;
import io.lattice.gateway.rpc.EndableStreams;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.rpc.LinearizableGate;
import io.lattice.gateway.security.ClientName;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.txn.Permissions;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// A gRPC interceptor that enforces authentication in front of all services of one Raft group. It
/// attaches the caller's [Credentials] to each call, and refuses the call if the user lacks the
/// method's [RequiredRole]. It checks no credentials for tenants that have authentication disabled.
/// Runs on the call's event loop.
///
/// An administrator who looks after a customer and sends no token is the user `root`.
///
/// A simple token ([SimpleTokens]) contains the log index of its login. If this node has not
/// applied that index yet, the call normally waits until the node has caught up. The interceptor
/// also ends an open stream, other than a keepalive stream, when its user loses access
/// ([StreamAccess]).
public final class AuthGate implements ServerInterceptor {
    /// etcd's error text. A proxy presents one certificate for all its clients, and they must not
    /// be authenticated as that certificate's user.
    private static final Status COMMON_NAME =
            Status.INVALID_ARGUMENT.withDescription(
                    "CommonName of client sending a request against gateway will be ignored and not"
                            + " used as expected");

    /// A header that grpc-gateway, on which etcd's proxies are built, adds to forwarded requests.
    private static final Metadata.Key<String> FROM_PROXY =
            Metadata.Key.of("grpcgateway-accept", Metadata.ASCII_STRING_MARSHALLER);

    private final GroupHandle group;
    private final LinearizableGate gate;
    private final Tokens tokens;
    private final boolean certificateUsers;
    private final EndableStreams streams = new EndableStreams();

    /// Creates the interceptor for a Raft group.
    ///
    /// @param gate used to wait for the log entry of a token that this node has not applied yet
    /// @param certificateUsers whether the common name of a client's certificate identifies a user
    AuthGate(GroupHandle group, LinearizableGate gate, Tokens tokens, boolean certificateUsers) {
        this.group = group;
        this.gate = gate;
        this.tokens = tokens;
        this.certificateUsers = certificateUsers;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        Tenant tenant = Tenant.current();
        String commonName = certificateUsers ? call.getAttributes().get(ClientName.COMMON) : null;
        BooleanSupplier enabled = () -> group.auth(tenant.keyspace()).enabled();
        boolean json = Boolean.TRUE.equals(call.getAttributes().get(CallHeaders.JSON));
        Admitted admitted = Admitted.ifAny();
        boolean asRoot =
                admitted != null && admitted.looksAfter() && !headers.containsKey(FROM_PROXY);
        if (json
                && !asRoot
                && commonName != null
                && !commonName.isEmpty()
                && enabled.getAsBoolean()) {
            call.close(COMMON_NAME, new Metadata());
            return new ServerCall.Listener<>() {};
        }
        // A JSON proxy also presents one certificate for all its clients.
        boolean proxied = json || headers.containsKey(FROM_PROXY);
        String user = proxied ? null : commonName;
        Credentials caller =
                new Credentials(tokens, tenant, headers, asRoot ? AuthState.ROOT : user);
        Context context = caller.in(Context.current());
        if (!caller.areAhead(enabled, group.view()::appliedIndex)) {
            return begin(call, headers, next, context, caller);
        }
        Executor loop = CallLoop.current();
        LateListener<Q> late = new LateListener<>(loop);
        LateCall<Q, A> waiting = new LateCall<>(call);
        if (call.getMethodDescriptor().getType().clientSendsOneMessage()) {
            // A request counts against the memory for requests only once it has been read.
            call.request(1);
        }
        gate.awaitApplied(
                () -> late.begin(() -> begin(waiting, headers, next, context, caller)),
                failure -> late.refuse(call, failure));
        return late;
    }

    private <Q, A> ServerCall.Listener<Q> begin(
            ServerCall<Q, A> call,
            Metadata headers,
            ServerCallHandler<Q, A> next,
            Context context,
            Credentials caller) {
        Context outer = context.attach();
        try {
            int keyspace = Tenant.current().keyspace();
            var method = call.getMethodDescriptor();
            if (caller.hasToken() && refuseRestricted(call, caller, keyspace)) {
                return new ServerCall.Listener<>() {};
            }
            if (!method.getType().clientSendsOneMessage()) {
                var _ = caller.introduce(group.auth(keyspace));
            }
            RequiredRole need = RequiredRole.of(method.getFullMethodName());
            // Locks are checked at each step, and keepalives one by one.
            boolean guarded =
                    !method.getType().serverSendsOneMessage()
                            && !LeaseGrpc.SERVICE_NAME.equals(method.getServiceName());
            StreamAccess access =
                    guarded ? new StreamAccess(() -> group.auth(keyspace), caller) : null;
            ServerCall.Listener<Q> service =
                    access == null
                            ? next.startCall(call, headers)
                            : guard(call, headers, next, access);
            return new Listener<>(
                    service, call, access == null ? context : access.in(context), need, access) {
                @Override
                @Nullable Status refusal(RequiredRole needed) {
                    return AuthGate.this.refusal(keyspace, caller, needed);
                }
            };
        } finally {
            context.detach(outer);
        }
    }

    /// Applies the limit or block of a client whose token could not be looked up when its call was
    /// admitted. An invalid token gets its usual error instead, so that the client logs in again.
    private boolean refuseRestricted(ServerCall<?, ?> call, Credentials caller, int keyspace) {
        Admitted admitted = Admitted.ifAny();
        if (admitted == null || !admitted.awaitsUser()) {
            return false;
        }
        AuthState auth = group.auth(keyspace);
        String user = caller.introduce(auth);
        // A login ignores the token, and so would not fail with that error.
        boolean logsIn =
                AuthGrpc.getAuthenticateMethod()
                        .getFullMethodName()
                        .equals(call.getMethodDescriptor().getFullMethodName());
        return (!user.isEmpty() || !auth.enabled() || logsIn) && admitted.refuseAs(user, call);
    }

    private <Q, A> ServerCall.Listener<Q> guard(
            ServerCall<Q, A> call,
            Metadata headers,
            ServerCallHandler<Q, A> next,
            StreamAccess access) {
        Context context = access.in(Context.current());
        Context outer = context.attach();
        try {
            return streams.guard(call, headers, next, access::denial);
        } finally {
            context.detach(outer);
        }
    }

    /// Ends the idle streams whose users have lost access.
    void endDenied() {
        streams.endDenied();
    }

    private @Nullable Status refusal(int keyspace, Credentials caller, RequiredRole need) {
        AuthState auth = group.auth(keyspace);
        if (need == RequiredRole.NOTHING || !auth.enabled()) {
            return null;
        }
        try {
            Permissions permissions = caller.permissions(auth);
            Refusal refusal = need == RequiredRole.ROOT ? permissions.root() : permissions.user();
            return refusal == null ? null : ErrorMapper.status(refusal);
        } catch (RefusalException e) {
            return ErrorMapper.status(e);
        }
    }

    /// A call listener that checks the required role for each request and runs the service with the
    /// caller's credentials.
    private abstract static class Listener<Q> extends RefusableListener<Q> {
        private final ServerCall<Q, ?> call;
        private final RequiredRole need;
        private final @Nullable StreamAccess access;

        Listener(
                ServerCall.Listener<Q> service,
                ServerCall<Q, ?> call,
                Context context,
                RequiredRole need,
                @Nullable StreamAccess access) {
            super(service, context);
            this.access = access;
            this.call = call;
            this.need = need;
        }

        abstract @Nullable Status refusal(RequiredRole needed);

        @Override
        public void onMessage(Q message) {
            if (isRefused()) {
                return;
            }
            if (access != null) {
                // First, so that no change of roles falls between this check and the later ones.
                access.serve(message);
            }
            Status refusal = need == RequiredRole.NOTHING ? null : refusal(need.of(message));
            if (refusal == null) {
                super.onMessage(message);
            } else {
                refuse();
                call.close(refusal, new Metadata());
            }
        }
    }
}
