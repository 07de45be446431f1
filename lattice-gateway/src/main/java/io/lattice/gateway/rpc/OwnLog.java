package io.lattice.gateway.rpc;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.lattice.gateway.admission.Route;
import io.lattice.proto.command.Command;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.raft.write.Proposer;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.auth.Requester;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;

/// The authority of every tenant that serves by itself.
record OwnLog(GroupHandle group, WritePacer writes) implements Authority {
    @Override
    public void awaitCurrent(
            int keyspace, Runnable ready, Consumer<StatusRuntimeException> refused) {
        ready.run();
    }

    @Override
    public void write(
            Command command, Reply<?> reply, Proposer.Completion completion, Runnable onRefusal) {
        writes.propose(command, reply, completion, onRefusal);
    }

    @Override
    public CompletableFuture<Void> compacted(int keyspace, long revision) {
        return group.store().compacted(keyspace, revision);
    }

    @Override
    public <Q, A extends Message> void ask(
            int keyspace,
            MethodDescriptor<Q, A> method,
            Q request,
            Runnable permit,
            Reply<A> reply,
            Runnable locally) {
        locally.run();
    }

    @Override
    public void renew(
            Route route,
            long lease,
            Function<AuthState, Requester> permit,
            LongConsumer renewed,
            Consumer<ProposalFailure> failed,
            Runnable locally) {
        locally.run();
    }
}
