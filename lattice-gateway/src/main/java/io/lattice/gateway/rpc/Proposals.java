package io.lattice.gateway.rpc;

import io.lattice.gateway.admission.Route;
import io.lattice.proto.command.Command;
import io.lattice.proto.etcdserverpb.AlarmRequest;
import io.lattice.proto.store.BackupMark;
import io.lattice.raft.GroupReplica;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.raft.write.Proposer;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Proposes the commands of background tasks and of administrative calls.
public final class Proposals {

    private static final int MARK_ATTEMPTS_MAX = 8;

    private Proposals() {}

    /// Proposes a command. The future fails with a `StatusRuntimeException` if the outcome is not
    /// known. It may complete on the apply thread, so dependent actions must not block.
    public static CompletableFuture<Outcome> propose(GroupReplica group, Command command) {
        CompletableFuture<Outcome> outcome = new CompletableFuture<>();
        group.propose(
                command,
                new Proposer.Completion() {
                    @Override
                    public void done(Outcome found) {
                        outcome.complete(found);
                    }

                    @Override
                    public void failed(ProposalFailure failure) {
                        outcome.completeExceptionally(
                                ErrorMapper.status(failure).asRuntimeException());
                    }
                });
        return outcome;
    }

    /// Proposes a command that changes nothing. Once it is applied, this node has caught up with the
    /// group, and its store has a new read view.
    public static CompletableFuture<Outcome> proposeNoOp(GroupReplica group, Route route) {
        return propose(group, route.command().setAlarm(AlarmRequest.getDefaultInstance()).build());
    }

    /// Changes a tenant's backup mark, and completes with the changed mark. If another change comes
    /// first, `change` is called again with the newer mark. The group must have
    /// [io.lattice.statemachine.keyspace.FeatureLevel#BACKUPS].
    ///
    /// @param change returns the changed mark, or null if the change no longer applies; the future
    ///     then fails with a [RefusalException]. It must not block
    public static CompletableFuture<BackupMark> changeMark(
            GroupReplica group,
            Route route,
            Function<BackupMark.Builder, BackupMark.@Nullable Builder> change) {
        return changeMark(group, route, change, MARK_ATTEMPTS_MAX);
    }

    private static CompletableFuture<BackupMark> changeMark(
            GroupReplica group,
            Route route,
            Function<BackupMark.Builder, BackupMark.@Nullable Builder> change,
            int attemptsLeft) {
        BackupMark known = group.keyspace(route.keyspace()).backup();
        BackupMark.Builder changed = change.apply(known.toBuilder());
        if (changed == null || attemptsLeft == 0) {
            return CompletableFuture.failedFuture(new RefusalException(Refusal.STALE_BACKUP_MARK));
        }
        BackupMark mark = changed.setVersion(known.getVersion() + 1).build();
        // Asynchronously, because proposing may block the apply thread.
        return propose(group, route.command().setBackupMark(mark).build())
                .thenComposeAsync(outcome -> {
                    if (!(outcome instanceof Outcome.Refused(var refusal))) {
                        return CompletableFuture.completedFuture(mark);
                    }
                    return refusal == Refusal.STALE_BACKUP_MARK
                            ? changeMark(group, route, change, attemptsLeft - 1)
                            : CompletableFuture.failedFuture(new RefusalException(refusal));
                });
    }
}
