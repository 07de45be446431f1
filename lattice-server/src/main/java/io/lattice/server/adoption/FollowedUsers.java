package io.lattice.server.adoption;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.lattice.gateway.admission.Admitted;
import io.lattice.gateway.admission.RefusableListener;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.auth.Credentials;
import io.lattice.gateway.methods.MethodTrait;
import io.lattice.gateway.rpc.CallLoop;
import io.lattice.gateway.rpc.CallPlace;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.rpc.StreamHandover;
import io.lattice.proto.etcdserverpb.AuthenticateRequest;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.etcdserverpb.WatchRequest;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.auth.KeyAccess;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.txn.Caller;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import io.lattice.statemachine.txn.RequestChecks;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/// A gRPC interceptor that serves a request from the copy of an etcd only after that etcd has confirmed the copy's
/// users. A user that etcd has deleted is therefore refused at once, although the copy learns of that later.
///
/// If etcd cannot be asked, only its user `root` is served, or everybody if it has authentication disabled. The calls
/// that repair an adoption never depend on etcd. Runs on the call's event loop, behind `AuthGate`.
public final class FollowedUsers implements ServerInterceptor {
    private final GroupHandle group;
    private final ClientRelay relay;

    /// Creates the interceptor for the tenants of one Raft group.
    public FollowedUsers(GroupHandle group, ClientRelay relay) {
        this.group = group;
        this.relay = relay;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        Keyspace state = group.keyspace(Tenant.current().keyspace());
        if (!state.isFollowing() || Admitted.isMaintenance()) {
            return next.startCall(call, headers);
        }
        AtomicBoolean waiting = new AtomicBoolean();
        ServerCall<Q, A> guarded = StreamHandover.preventedWhile(waiting::get, call);
        return new Listener<>(next.startCall(guarded, headers), call, state, waiting);
    }

    /// The frequent requests that the relay serves are left out, because it confirms the users in the same round trip.
    /// Its other requests are not, because only `AuthGate` may have checked their caller, and against earlier users.
    private boolean needsConfirmation(String method, Object request, AuthState users) {
        return switch (request) {
            case PutRequest _, DeleteRangeRequest _, LeaseKeepAliveRequest _ -> false;
            case RangeRequest range -> range.getSerializable();
            case TxnRequest txn -> RequestChecks.isSerializable(txn);
            case WatchRequest watch -> watch.hasCreateRequest();
            case AuthenticateRequest login -> !hasRootRole(users, login.getName());
            default -> !MethodTrait.REPAIRS.appliesTo(method);
        };
    }

    private static boolean hasRootRole(AuthState users, String name) {
        KeyAccess access = users.access(name);
        return access != null && access.isRoot();
    }

    /// Holds a call's events while a request waits for etcd. Flow control bounds their number.
    private final class Listener<Q> extends RefusableListener<Q> {
        private final ServerCall<Q, ?> call;
        private final Keyspace atStart;
        private final Context context = Context.current();
        private final Executor loop = CallLoop.current();
        private final CallPlace place = CallPlace.current();
        private final Caller caller = Credentials.current();
        private final ArrayDeque<Runnable> held = new ArrayDeque<>(0);
        private final AtomicBoolean waiting;
        private boolean over;

        Listener(
                ServerCall.Listener<Q> service,
                ServerCall<Q, ?> call,
                Keyspace atStart,
                AtomicBoolean waiting) {
            super(service, Context.current());
            this.call = call;
            this.atStart = atStart;
            this.waiting = waiting;
        }

        @Override
        public void onMessage(Q request) {
            if (waiting.get()) {
                held.add(() -> onMessage(request));
                return;
            }
            Keyspace now = group.keyspace(atStart.id());
            MethodDescriptor<Q, ?> method = call.getMethodDescriptor();
            // AuthGate has checked a single request already, against users at least as new as those
            // at the start.
            AuthState users = (method.getType().clientSendsOneMessage() ? atStart : now).auth();
            if (!now.isFollowing()
                    || !needsConfirmation(method.getFullMethodName(), request, users)) {
                super.onMessage(request);
                return;
            }
            waiting.set(true);
            place.hold();
            relay.confirmUsers(
                    now.id(),
                    users,
                    mayBeUnconfirmed(users),
                    () -> onLoop(() -> resume(request)),
                    failure -> onLoop(() -> close(failure.getStatus())));
        }

        /// etcd can neither delete nor restrict its user `root`.
        private boolean mayBeUnconfirmed(AuthState users) {
            try {
                return !users.enabled() || caller.in(users).name().equals(AuthState.ROOT);
            } catch (RefusalException e) {
                // The service refuses the token, which makes the client log in again.
                return e.refusal() == Refusal.INVALID_TOKEN;
            }
        }

        private void onLoop(Runnable task) {
            CallLoop.later(
                    loop,
                    context.wrap(() -> {
                        place.release();
                        if (!over) {
                            task.run();
                        }
                    }));
        }

        private void resume(Q request) {
            waiting.set(false);
            try {
                super.onMessage(request);
                while (!waiting.get() && !over && !held.isEmpty()) {
                    held.remove().run();
                }
            } catch (RuntimeException e) {
                close(ErrorMapper.status(e));
            }
        }

        private void close(Status status) {
            refuse();
            call.close(status, new Metadata());
        }

        @Override
        public void onHalfClose() {
            if (waiting.get()) {
                held.add(super::onHalfClose);
            } else {
                super.onHalfClose();
            }
        }

        @Override
        public void onCancel() {
            over = true;
            super.onCancel();
        }

        @Override
        public void onComplete() {
            over = true;
            super.onComplete();
        }
    }
}
