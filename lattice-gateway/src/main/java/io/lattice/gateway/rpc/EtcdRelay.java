package io.lattice.gateway.rpc;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.lattice.gateway.admission.Route;
import io.lattice.proto.command.Command;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.txn.Caller;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Serves the part of a call that only etcd can decide while a tenant follows one. Reads and watches are served from the
/// copy. A call that is held, or that finds the tenant switched, ends with [Refusal#FENCED] and is repeated.
///
/// No method blocks, and the callbacks run on any thread. Thread-safe.
public interface EtcdRelay {
    /// Runs `confirmed` once etcd has shown that it still has these users. The other methods check that themselves.
    ///
    /// @param optional whether the call goes on if etcd cannot be asked
    /// @param login the user that the call logs in, or null. It is enough that this user has lost nothing, because a lock
    ///     holder needs a new token after each copy of the users
    void confirmUsers(
            int keyspace,
            AuthState users,
            boolean optional,
            @Nullable String login,
            Runnable confirmed,
            Consumer<StatusRuntimeException> refused);

    /// Runs `ready` once the copy has every revision that etcd had when this method was called.
    void awaitCurrent(int keyspace, Runnable ready, Consumer<StatusRuntimeException> refused);

    /// Has etcd execute a client's write, and responds once the copy has its revision.
    void write(Command command, CommandResponder<?> answer);

    /// Has etcd answer a question about its leases.
    ///
    /// @param permit throws a [RefusalException] unless the client may ask; it may block
    <Q, A extends Message> void ask(
            int keyspace,
            MethodDescriptor<Q, A> method,
            Q request,
            Runnable permit,
            Reply<A> reply);

    /// Renews a lease in etcd.
    ///
    /// @param permit throws a [RefusalException] unless these users allow the renewal; it may block
    /// @param renewed receives the TTL, or 0 if etcd has no such lease
    /// @param switched runs instead if the tenant has switched, and must renew the lease itself
    void renew(
            Route route,
            long lease,
            Caller caller,
            Consumer<AuthState> permit,
            LongConsumer renewed,
            Runnable switched,
            Consumer<ProposalFailure> failed);
}
