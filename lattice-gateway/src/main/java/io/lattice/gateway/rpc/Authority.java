package io.lattice.gateway.rpc;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.lattice.gateway.admission.Route;
import io.lattice.proto.command.Command;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.raft.write.Proposer;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.auth.Requester;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;

/// Decides a tenant's writes and leases. That is the group's own log, or the etcd that the tenant follows. Reads and
/// watches are always served from the store. A call whose tenant gets another authority meanwhile ends with
/// [Refusal#FENCED], and the router repeats it.
///
/// No method blocks, and the callbacks run on any thread. Thread-safe.
public interface Authority {
    /// Runs `ready` once the store has all that was acknowledged before. The caller has passed a read index.
    void awaitCurrent(int keyspace, Runnable ready, Consumer<StatusRuntimeException> refused);

    /// Executes a client's write, with the contract of [WritePacer#propose(Command, Reply, Proposer.Completion, Runnable)].
    void write(Command command, Reply<?> reply, Proposer.Completion completion, Runnable onRefusal);

    /// Executes a client's write, and responds.
    default void write(Command command, CommandResponder<?> answer) {
        write(command, answer.reply(), answer, () -> {});
    }

    /// Completes once a physical compaction, which was just executed, has removed its data.
    CompletableFuture<Void> compacted(int keyspace, long revision);

    /// Answers a question about leases.
    ///
    /// @param permit throws a [RefusalException] unless the client may have an answer from elsewhere; it may block
    /// @param locally checks the client, and answers from the store
    <Q, A extends Message> void ask(
            int keyspace,
            MethodDescriptor<Q, A> method,
            Q request,
            Runnable permit,
            Reply<A> reply,
            Runnable locally);

    /// Renews a lease.
    ///
    /// @param permit returns the caller, or throws a [RefusalException] unless these users allow the renewal; it may block
    /// @param renewed receives the TTL, or 0 if there is no such lease
    /// @param locally renews the lease through the log, and responds
    void renew(
            Route route,
            long lease,
            Function<AuthState, Requester> permit,
            LongConsumer renewed,
            Consumer<ProposalFailure> failed,
            Runnable locally);
}
