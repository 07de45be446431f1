package io.lattice.gateway.maintenance;

import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.proto.command.ChangeMembers;
import io.lattice.proto.command.ClusterMember;
import io.lattice.proto.command.ClusterMembers;
import io.lattice.proto.command.Command;
import io.lattice.proto.etcdserverpb.Member;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.raft.write.Proposer;
import io.lattice.statemachine.keyspace.AgreedMembers;
import io.lattice.statemachine.txn.MemberChecks;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// Adds, removes, updates and promotes the members of a cluster that has no control plane. A change
/// is first committed to the member list in the replicated state. The leader then updates the Raft
/// configuration to match, one member at a time. Thread-safe.
///
/// An added member does not count toward the quorum until its node is running and has the data. A
/// removal or promotion completes only after it has taken effect in Raft. After the response, the
/// client can therefore stop the removed member or rely on the promoted one.
final class MemberChanges {
    private static final long POLL_MS = 50;

    /// Timeout for a peer's response, for example a learner's report of its progress.
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final MemberDirectory directory;
    private final MemberHealth health;
    private final Duration timeout;
    private final Executor scheduler;

    /// Creates the handler for one Raft group.
    ///
    /// @param timeout how long a change may wait for Raft
    /// @param scheduler runs the polls; shared by all groups
    MemberChanges(
            MemberDirectory directory, MemberHealth health, Duration timeout, Executor scheduler) {
        this.directory = directory;
        this.health = health;
        this.timeout = timeout;
        this.scheduler = scheduler;
    }

    /// Makes a change if it is safe. Call it once all previously acknowledged writes are applied.
    ///
    /// @return the members after the change, as `MemberList` shows them; fails with an exception
    ///     that [ErrorMapper] can map
    CompletableFuture<List<Member>> make(ChangeMembers.Builder wanted) {
        AgreedMembers members = directory.membersBefore(wanted);
        List<String> leaving = directory.leaving();
        if (wanted.hasAdd()) {
            wanted.getAddBuilder().addAllFormer(leaving);
        }
        ChangeMembers change = wanted.addAllFounding(members.all()).build();
        Refusal refusal =
                new MemberChecks(members, directory.published()::containsKey).checkStarted(change);
        if (refusal != null) {
            return refused(refusal);
        }
        return removedBefore(members, change, leaving)
                .thenCompose(_ -> health.allows(members, change))
                .thenCompose(safe -> safe ? propose(change) : refused(Refusal.UNHEALTHY_CLUSTER))
                .thenCompose(after -> {
                    // List the members first: a removed leader closes its store once Raft has
                    // changed.
                    List<Member> listed = directory.list(after);
                    return followed(members, change).thenApply(_ -> listed);
                });
    }

    /// Promotes a learner to a voter, provided that within one second it stores all entries that
    /// are committed at the time of the call.
    CompletableFuture<List<Member>> promote(long id) {
        Optional<ClusterMember> member = directory.members().find(id);
        if (member.isEmpty()) {
            return refused(Refusal.MEMBER_NOT_FOUND);
        }
        ChangeMembers.Builder change = ChangeMembers.newBuilder().setPromote(id);
        Optional<String> raftId = directory.latestRaftIdOf(member.get());
        if (!member.get().getLearner()) {
            return make(change);
        }
        if (raftId.isEmpty()) {
            return refused(Refusal.LEARNER_NOT_READY);
        }
        GroupHandle raft = directory.raft();
        long committed = raft.view().committedIndex();
        return ask(
                        () -> raft.peers().isReadyToVote(raftId.get(), committed, PATIENCE_NANOS),
                        System.nanoTime() + PATIENCE_NANOS)
                .thenCompose(ready -> ready ? make(change) : refused(Refusal.LEARNER_NOT_READY));
    }

    private static <T> CompletableFuture<T> refused(Refusal refusal) {
        return CompletableFuture.failedFuture(new RefusalException(refusal));
    }

    private CompletableFuture<List<ClusterMember>> propose(ChangeMembers change) {
        CompletableFuture<List<ClusterMember>> after = new CompletableFuture<>();
        directory
                .raft()
                .proposer()
                .propose(
                        Command.newBuilder().setChangeMembers(change).build(),
                        new Proposer.Completion() {
                            @Override
                            public void done(Outcome outcome) {
                                switch (outcome) {
                                    case Outcome.Applied(var response, _) ->
                                            after.complete(
                                                    ((ClusterMembers) response).getMembersList());
                                    case Outcome.Unanswered _ ->
                                            throw new IllegalStateException(
                                                    "the response to a membership change was unexpectedly dropped");
                                    case Outcome.Refused(var refusal) ->
                                            after.completeExceptionally(
                                                    new RefusalException(refusal));
                                }
                            }

                            @Override
                            public void failed(ProposalFailure failure) {
                                after.completeExceptionally(
                                        ErrorMapper.status(failure).asRuntimeException());
                            }
                        });
        return after;
    }

    /// Waits until a removal or promotion has taken effect in Raft, and fails on timeout. Other
    /// changes complete immediately.
    private CompletableFuture<Void> followed(AgreedMembers before, ChangeMembers change) {
        long deadlineNanos = System.nanoTime() + timeout.toNanos() / 2;
        return switch (change.getChangeCase()) {
            case REMOVE ->
                    before.find(change.getRemove())
                            .flatMap(directory::raftIdOf)
                            .map(raftId -> removed(raftId, deadlineNanos))
                            .orElse(CompletableFuture.completedFuture(null));
            case PROMOTE ->
                    ask(() -> votes(change.getPromote()), deadlineNanos)
                            .thenCompose(MemberChanges::inTime);
            case ADD, UPDATE, CHANGE_NOT_SET -> CompletableFuture.completedFuture(null);
        };
    }

    /// Waits for pending removals if the request removes an unknown member. The client may be
    /// retrying after a timeout, and will stop the member when it gets "member not found".
    private CompletableFuture<Void> removedBefore(
            AgreedMembers members, ChangeMembers change, List<String> leaving) {
        if (!change.hasRemove() || members.find(change.getRemove()).isPresent()) {
            return CompletableFuture.completedFuture(null);
        }
        long deadlineNanos = System.nanoTime() + timeout.toNanos() / 2;
        return CompletableFuture.allOf(
                leaving.stream()
                        .map(raftId -> removed(raftId, deadlineNanos))
                        .toArray(CompletableFuture<?>[]::new));
    }

    /// Waits until a node has left the Raft configuration. Skips the wait if the node is down and
    /// the other voters form a quorum without it.
    private CompletableFuture<Void> removed(String raftId, long deadlineNanos) {
        GroupHandle raft = directory.raft();
        return raft.peers()
                .isDispensable(raftId, PATIENCE_NANOS)
                .thenCompose(dispensable ->
                        dispensable
                                ? done(true)
                                : ask(
                                        () -> raft.peers().isOut(raftId, PATIENCE_NANOS),
                                        deadlineNanos))
                .thenCompose(MemberChanges::inTime);
    }

    private static CompletableFuture<Void> inTime(boolean followed) {
        return followed
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.failedFuture(
                        ErrorMapper.status(ProposalFailure.TIMED_OUT).asRuntimeException());
    }

    private static CompletableFuture<Boolean> done(boolean isDone) {
        return CompletableFuture.completedFuture(isDone);
    }

    /// Completes with whether a member is a voter in a committed configuration and knows that it
    /// is.
    private CompletableFuture<Boolean> votes(long id) {
        GroupHandle raft = directory.raft();
        String raftId = raft.agreedMembers().find(id).flatMap(directory::latestRaftIdOf).orElse("");
        OptionalLong index = raft.voterAt(raftId);
        return index.isEmpty()
                ? done(false)
                : raft.peers().isReadyToVote(raftId, index.getAsLong(), PATIENCE_NANOS);
    }

    /// Polls until the result is true. Completes with false when the deadline passes.
    private CompletableFuture<Boolean> ask(
            Supplier<CompletableFuture<Boolean>> question, long deadlineNanos) {
        return question.get()
                .thenCompose(yes -> {
                    if (yes || System.nanoTime() - deadlineNanos >= 0) {
                        return done(yes);
                    }
                    Executor later =
                            CompletableFuture.delayedExecutor(
                                    POLL_MS, TimeUnit.MILLISECONDS, scheduler);
                    return CompletableFuture.runAsync(() -> {}, later)
                            .thenCompose(_ -> ask(question, deadlineNanos));
                });
    }
}
