package io.lattice.cli.console;

import com.google.protobuf.ByteString;
import io.lattice.cli.backup.undo.Goal;
import io.lattice.cli.backup.undo.Plan;
import io.lattice.cli.backup.undo.Prefix;
import io.lattice.cli.backup.undo.Undo;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.EtcdException;
import io.lattice.cli.terminal.Progress;
import io.lattice.proto.console.EditPreview;
import io.lattice.proto.console.EditResult;
import io.lattice.proto.console.KeyEdit;
import io.lattice.proto.console.PreviewQuery;
import io.lattice.proto.console.UndoPlanView;
import io.lattice.proto.console.UndoQuery;
import io.lattice.proto.console.UndoResult;
import io.lattice.proto.etcdserverpb.Compare;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.etcdserverpb.TxnResponse;
import io.lattice.statemachine.inspect.Prefixes;
import io.lattice.statemachine.txn.Refusal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// Makes the changes that a console with `--write` allows. An edit is a transaction that is guarded
/// by what the user has seen, and it is never repeated. Thread-safe.
final class Edits implements AutoCloseable {
    private static final long CALL_SECONDS = 20;

    private final EtcdClient cluster;
    private final Path workDirectory;
    private final Lock undoing = new ReentrantLock();

    // Guarded by the lock. Only the latest plan can be written.
    private @Nullable Plan plan;
    private long planId;

    Edits(EtcdClient cluster, Path workDirectory) {
        this.cluster = cluster;
        this.workDirectory = workDirectory;
    }

    EditResult edit(KeyEdit edit) throws IOException, InterruptedException {
        TxnRequest txn = txn(edit);
        // The read finds an endpoint that works.
        var _ = cluster.range(RangeRequest.newBuilder().setKey(edit.getKey()).setCountOnly(true));
        try {
            TxnResponse response =
                    cluster.once(channel ->
                            KVGrpc.newBlockingStub(channel)
                                    .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
                                    .txn(txn));
            return EditResult.newBuilder()
                    .setOutcome(
                            response.getSucceeded()
                                    ? EditResult.Outcome.DONE
                                    : EditResult.Outcome.CONFLICT)
                    .setRevision(response.getHeader().getRevision())
                    .build();
        } catch (EtcdException e) {
            if (e.is(Refusal.LEASE_NOT_FOUND)) {
                return EditResult.newBuilder().setOutcome(EditResult.Outcome.CONFLICT).build();
            }
            if (!e.isTransient()) {
                throw e;
            }
            return EditResult.newBuilder().setOutcome(EditResult.Outcome.UNKNOWN).build();
        }
    }

    EditPreview preview(PreviewQuery query) throws IOException, InterruptedException {
        return EditPreviews.of(cluster, query);
    }

    private TxnRequest txn(KeyEdit edit) throws IOException, InterruptedException {
        ByteString key = edit.getKey();
        if (key.isEmpty()) {
            throw CallRefusedException.bad("the key or prefix must not be empty", null);
        }
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        Compare.Builder guard =
                txn.addCompareBuilder()
                        .setKey(key)
                        .setTarget(Compare.CompareTarget.MOD)
                        .setModRevision(edit.getRevision());
        RequestOp.Builder change = txn.addSuccessBuilder();
        switch (edit.getChangeCase()) {
            case VALUE, RESTORE_REVISION ->
                    change.getRequestPutBuilder()
                            .setKey(key)
                            .setValue(EditPreviews.valueOf(cluster, edit))
                            .setLease(edit.getRevision() == 0 ? edit.getLease() : 0)
                            .setIgnoreLease(edit.getRevision() != 0);
            case DELETE_KEY -> change.getRequestDeleteRangeBuilder().setKey(key);
            case DELETE_PREFIX -> {
                // No key may be deleted that the user has not seen counted.
                guard.setRangeEnd(Prefixes.end(key))
                        .setTarget(Compare.CompareTarget.CREATE)
                        .setResult(Compare.CompareResult.LESS)
                        .setCreateRevision(edit.getRevision() + 1);
                change.getRequestDeleteRangeBuilder().setKey(key).setRangeEnd(Prefixes.end(key));
            }
            case CHANGE_NOT_SET ->
                    throw CallRefusedException.bad(
                            "the edit request contains no change. Set one of value, restore_revision, delete_key or delete_prefix.",
                            null);
        }
        return txn.build();
    }

    /// Plans to reverse a revision, as `lattice undo --revision` does.
    UndoPlanView planUndo(UndoQuery query) throws IOException, InterruptedException {
        undoing.lockInterruptibly();
        try {
            dropPlan();
            Plan made =
                    new Undo(
                                    cluster,
                                    new Prefix(query.getPrefix()),
                                    query.getIncludeLeased(),
                                    workDirectory,
                                    Progress.NONE)
                            .plan(new Goal.Reverse(query.getRevision()), null, null);
            plan = made;
            return made.summary().toBuilder().setId(++planId).build();
        } finally {
            undoing.unlock();
        }
    }

    /// Writes the plan that the user has seen.
    UndoResult undo(long id) throws IOException, InterruptedException {
        undoing.lockInterruptibly();
        try {
            Plan seen = plan;
            if (seen == null || id != planId) {
                throw new IOException(
                        "this undo plan was already applied, or was replaced by a newer one. Start the undo again to get a new plan.");
            }
            plan = null;
            try (seen) {
                seen.write(Progress.NONE);
                return seen.result();
            }
        } finally {
            undoing.unlock();
        }
    }

    private void dropPlan() throws IOException {
        Plan dropped = plan;
        plan = null;
        if (dropped != null) {
            dropped.close();
        }
    }

    @Override
    public void close() throws IOException {
        undoing.lock();
        try {
            dropPlan();
        } finally {
            undoing.unlock();
        }
    }
}
