package io.lattice.gateway.groups;

import io.grpc.Deadline;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.rpc.Proposals;
import io.lattice.gateway.rpc.Reply;
import io.lattice.proto.command.Command;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.GroupReplica;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Lets administrative work be written as blocking code. All failures are thrown as
/// [StatusRuntimeException].
public final class Blocking {
    private static final Logger LOG = LoggerFactory.getLogger(Blocking.class);
    private static final ThreadFactory THREADS = Thread.ofVirtual().name("lattice-admin").factory();

    private Blocking() {}

    /// Work that blocks.
    @FunctionalInterface
    public interface Work<T> {
        T run() throws InterruptedException;
    }

    /// Work that blocks, and has no result.
    @FunctionalInterface
    public interface Task {
        void run() throws InterruptedException;
    }

    /// A question about one of several subjects.
    @FunctionalInterface
    public interface Question<K, T> {
        T ask(K subject) throws InterruptedException;
    }

    /// Serves a unary call on a virtual thread. The work goes on if the client goes away, so that it
    /// does not stop between two steps.
    public static <T> void serve(StreamObserver<T> observer, Work<T> work) {
        Reply<T> reply = new Reply<>(observer);
        start("lattice-admin", () -> reply.ok(work.run()), reply::fail);
    }

    /// Runs a task on a virtual thread with a name, and passes its failure on as a client would get it.
    public static void start(String name, Task task, Consumer<StatusRuntimeException> failed) {
        Thread.ofVirtual()
                .name(name)
                .start(() -> {
                    try {
                        task.run();
                    } catch (StatusRuntimeException e) {
                        failed.accept(e);
                    } catch (InterruptedException e) {
                        failed.accept(
                                ErrorMapper.status(ProposalFailure.STOPPED)
                                        .withCause(e)
                                        .asRuntimeException());
                    } catch (RuntimeException e) {
                        failed.accept(ErrorMapper.status(e).asRuntimeException());
                    }
                });
    }

    /// Asks about all subjects at once. A subject whose question fails is missing from the result.
    public static <K, T> Map<K, T> askAll(Collection<K> subjects, Question<K, T> question)
            throws InterruptedException {
        Map<K, Future<T>> asked = new LinkedHashMap<>();
        Map<K, T> answers = new LinkedHashMap<>();
        try (ExecutorService threads = Executors.newThreadPerTaskExecutor(THREADS)) {
            subjects.forEach(
                    subject -> asked.put(subject, threads.submit(() -> question.ask(subject))));
            for (Map.Entry<K, Future<T>> one : asked.entrySet()) {
                try {
                    answers.put(one.getKey(), one.getValue().get());
                } catch (ExecutionException e) {
                    if (!(e.getCause() instanceof StatusRuntimeException)) {
                        throw new IllegalStateException(
                                "a call to another node failed unexpectedly", e);
                    }
                    LOG.debug("{} has not responded", one.getKey(), e);
                }
            }
        }
        return answers;
    }

    /// Waits for a result.
    public static <T> T await(Future<T> result, Deadline deadline) throws InterruptedException {
        try {
            return result.get(deadline.timeRemaining(TimeUnit.NANOSECONDS), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw ErrorMapper.status(Objects.requireNonNullElse(e.getCause(), e))
                    .asRuntimeException();
        } catch (TimeoutException e) {
            throw ErrorMapper.status(e).asRuntimeException();
        }
    }

    /// Proposes a command, and waits until this node has applied it.
    ///
    /// @throws RefusalException if the group refuses the command
    public static Outcome.Applied propose(GroupReplica group, Command command, Deadline deadline)
            throws InterruptedException {
        return switch (await(Proposals.propose(group, command), deadline)) {
            case Outcome.Applied applied -> applied;
            case Outcome.Refused(var refusal) -> throw new RefusalException(refusal);
            case Outcome.Unanswered _ -> throw new RefusalException(Refusal.ANSWER_LOST);
        };
    }

    /// Waits until this node has applied all that its group has acknowledged so far.
    public static void catchUp(GroupReplica group, Deadline deadline) throws InterruptedException {
        CompletableFuture<Boolean> current = new CompletableFuture<>();
        group.catchUp(
                System.nanoTime() + deadline.timeRemaining(TimeUnit.NANOSECONDS),
                () -> current.complete(true),
                failure ->
                        current.completeExceptionally(
                                ErrorMapper.status(failure).asRuntimeException()));
        var _ = await(current, deadline);
    }

    /// Waits until this node's state meets a condition, and returns whether it has done so in time.
    public static boolean awaitState(
            GroupHandle group, BooleanSupplier condition, Deadline deadline)
            throws InterruptedException {
        return group.readIndex()
                .awaitState(
                        condition,
                        System.nanoTime() + deadline.timeRemaining(TimeUnit.NANOSECONDS));
    }

    /// Returns the deadline of something that begins now.
    public static Deadline deadline(Duration timeout) {
        return Deadline.after(timeout.toNanos(), TimeUnit.NANOSECONDS);
    }
}
