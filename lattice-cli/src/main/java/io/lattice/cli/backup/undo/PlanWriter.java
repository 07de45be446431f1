package io.lattice.cli.backup.undo;

import com.google.protobuf.ByteString;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.EtcdException;
import io.lattice.cli.terminal.Progress;
import io.lattice.proto.etcdserverpb.Compare;
import io.lattice.proto.etcdserverpb.Compare.CompareResult;
import io.lattice.proto.etcdserverpb.Compare.CompareTarget;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.etcdserverpb.TxnResponse;
import io.lattice.proto.peer.Committed;
import io.lattice.statemachine.txn.Refusal;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Sends the writes of a plan, and records what became of each.
///
/// Each write is a nested transaction with its own guard, so a conflict affects only its key. A write
/// that is sent again fails its guard. The key is then read, and counts as done if it has the wanted
/// state. A restored key that [Recreations] finds only after its write is deleted again.
final class PlanWriter implements Batches.Sender<KeyStep> {
    /// About what a guarded write adds to a request, apart from its key and its value.
    private static final int WRITE_BYTES = 48;

    private final EtcdClient cluster;
    private final Leases leases;
    private final Recreations recreations;
    private final StepFile result;
    private final Progress progress;

    PlanWriter(EtcdClient cluster, Recreations recreations, StepFile result, Progress progress) {
        this.recreations = recreations;
        this.cluster = cluster;
        this.leases = new Leases(cluster);
        this.result = result;
        this.progress = progress;
    }

    @Override
    public int bytes(KeyStep write) {
        return 2 * write.key().size() + write.value().size() + WRITE_BYTES;
    }

    @Override
    public Batches.Conclusion send(List<KeyStep> batch) throws IOException, InterruptedException {
        List<KeyStep> settling = new ArrayList<>();
        List<KeyStep> writes = new ArrayList<>();
        for (KeyStep write : batch) {
            if (leases.isKnownToBeGone(write.lease())) {
                settling.add(write.as(Verdict.LEASE_GONE));
            } else if (recreations.includes(write)) {
                settling.add(write.as(Verdict.CONFLICT));
            } else {
                writes.add(write);
            }
        }
        Committed committed = commit(writes);
        List<KeyStep> applied = new ArrayList<>();
        List<KeyStep> failed = new ArrayList<>();
        for (int i = 0; i < writes.size(); i++) {
            (committed.held.get(i) ? applied : failed).add(writes.get(i));
        }
        List<ByteString> keys = failed.stream().map(KeyStep::key).toList();
        KeyHistory.Found now = new LiveHistory(cluster).find(keys, LiveHistory.NOW);
        for (KeyStep write : failed) {
            boolean reached = write.isReachedBy(now.get(write.key()));
            settling.add(write.as(reached ? Verdict.ALREADY_BACK : Verdict.CONFLICT));
        }
        return () -> {
            for (KeyStep step : settling) {
                settle(step, step.verdict());
            }
            if (!applied.isEmpty()) {
                settleApplied(applied, committed.revision);
            }
        };
    }

    private void settleApplied(List<KeyStep> writes, long revision)
            throws IOException, InterruptedException {
        recreations.readBefore(revision);
        List<KeyStep> mistaken = new ArrayList<>();
        for (KeyStep write : writes) {
            if (recreations.includes(write)) {
                mistaken.add(
                        new KeyStep(Verdict.DELETE, write.key(), ByteString.EMPTY, 0, revision));
                settle(write, Verdict.CONFLICT);
            } else {
                settle(write, write.verdict());
            }
        }
        var _ = commit(mistaken);
    }

    /// The outcome of a transaction.
    ///
    /// @param held for each write, whether its guard held
    private record Committed(long revision, List<Boolean> held) {}

    private Committed commit(List<KeyStep> writes) throws IOException, InterruptedException {
        if (writes.isEmpty()) {
            return new Committed(0, List.of());
        }
        if (writes.size() == 1) {
            // Without nesting, a single write fits even the tightest limits.
            TxnResponse response = cluster.kv(kv -> kv.txn(guarded(writes.getFirst())));
            return new Committed(
                    response.getHeader().getRevision(), List.of(response.getSucceeded()));
        }
        TxnRequest.Builder all = TxnRequest.newBuilder();
        writes.forEach(write -> all.addSuccessBuilder().setRequestTxn(guarded(write)));
        TxnResponse response = cluster.kv(kv -> kv.txn(all.build()));
        return new Committed(
                response.getHeader().getRevision(),
                response.getResponsesList().stream()
                        .map(nested -> nested.getResponseTxn().getSucceeded())
                        .toList());
    }

    private static TxnRequest guarded(KeyStep write) {
        RequestOp.Builder operation = RequestOp.newBuilder();
        if (write.verdict() == Verdict.DELETE) {
            operation.setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(write.key()));
        } else {
            operation.setRequestPut(
                    PutRequest.newBuilder()
                            .setKey(write.key())
                            .setValue(write.value())
                            .setLease(write.lease()));
        }
        return TxnRequest.newBuilder()
                .addCompare(
                        Compare.newBuilder()
                                .setKey(write.key())
                                .setTarget(CompareTarget.MOD)
                                .setResult(CompareResult.EQUAL)
                                .setModRevision(write.guard()))
                .addSuccess(operation)
                .build();
    }

    @Override
    public void refused(KeyStep write, EtcdException refusal) throws IOException {
        if (refusal.is(Refusal.LEASE_NOT_FOUND)) {
            leases.noteGone(write.lease());
            settle(write, Verdict.LEASE_GONE);
        } else if (refusal.is(Refusal.PERMISSION_DENIED)) {
            // Attaching a key to a lease also takes the permission to write all keys of that lease.
            settle(write, Verdict.DENIED);
        } else if (refusal.isTooLarge()) {
            settle(write, Verdict.TOO_LARGE);
        } else {
            throw refusal;
        }
    }

    private void settle(KeyStep write, Verdict verdict) throws IOException {
        result.add(write.as(verdict));
        progress.advance(1);
    }
}
