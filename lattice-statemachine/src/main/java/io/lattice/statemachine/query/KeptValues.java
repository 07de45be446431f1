package io.lattice.statemachine.query;

import com.google.protobuf.ByteString;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.statemachine.mvcc.KeyReader;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.storage.KeyCodec;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// Checks the total size of the stored values that a transaction rewrites through puts with
/// `ignore_value`. The gateway runs this check before it proposes the transaction, and refuses the
/// request as too large if the values exceed both 16 MiB and the size limit of a request.
///
/// These values are not in the request, so a small request can write a lot of data. Every node
/// applies a transaction as a whole, and applies it again after a crash. A transaction whose writes
/// do not fit in memory could therefore take all nodes down permanently.
public final class KeptValues {
    /// Limit on the total size of the rewritten values, counting both branches of the transaction.
    private static final long BYTES_MAX = 16 << 20;

    private final Set<ByteString> keys = new HashSet<>();

    private final long bytesMax;

    /// Collects the keys that the transaction puts with `ignore_value`.
    ///
    /// @param valueBytesMax the maximum size of a value
    public KeptValues(TxnRequest request, int valueBytesMax) {
        this.bytesMax = Math.max(BYTES_MAX, valueBytesMax);
        add(request.getSuccessList());
        add(request.getFailureList());
    }

    private void add(List<RequestOp> operations) {
        for (RequestOp operation : operations) {
            if (operation.hasRequestTxn()) {
                add(operation.getRequestTxn().getSuccessList());
                add(operation.getRequestTxn().getFailureList());
            } else if (operation.getRequestPut().getIgnoreValue()) {
                keys.add(operation.getRequestPut().getKey());
            }
        }
    }

    /// Returns whether at most one value is rewritten. More have to be measured, because a stored
    /// value may exceed this node's request limit.
    public boolean areFew() {
        return keys.size() <= 1;
    }

    /// Returns whether the values, as currently stored, fit the limit. May block on disk I/O.
    public boolean fit(ReadView view, int keyspace) {
        KeyReader reader = view.keyspace(keyspace);
        long bytes = 0;
        for (ByteString key : keys) {
            byte[] record = reader.get(KeyCodec.current(keyspace, key), reader.revision());
            bytes += record == null ? 0 : record.length;
            if (bytes > bytesMax) {
                return false;
            }
        }
        return true;
    }
}
