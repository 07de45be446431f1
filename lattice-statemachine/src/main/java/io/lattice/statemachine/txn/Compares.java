package io.lattice.statemachine.txn;

import io.lattice.proto.etcdserverpb.Compare;
import io.lattice.proto.etcdserverpb.Compare.CompareTarget;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.statemachine.mvcc.KeyReader;
import io.lattice.statemachine.storage.KeyCodec;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Evaluates the compares of one transaction and of the transactions nested in it.
///
/// A compare over a range holds if it holds for every key there. On a missing key, and on a range
/// without keys, a value compare never holds, not even NOT_EQUAL, and any other target counts as
/// zero.
final class Compares {
    private final KeyReader reader;
    private final TxnRequest request;

    /// Null until the first compare over a range is needed.
    private @Nullable Set<Compare> failedRanges;

    /// Creates an evaluator.
    ///
    /// @param request the outermost transaction
    Compares(KeyReader reader, TxnRequest request) {
        this.reader = reader;
        this.request = request;
    }

    /// Returns whether all given compares hold.
    ///
    /// @param compares the compares of the transaction or of one nested in it
    boolean allHold(List<Compare> compares) {
        for (Compare compare : compares) {
            if (!holds(compare)) {
                return false;
            }
        }
        return true;
    }

    private boolean holds(Compare compare) {
        if (!compare.getRangeEnd().isEmpty()) {
            if (failedRanges == null) {
                failedRanges = RangeCompares.failed(reader, request);
            }
            return !failedRanges.contains(compare);
        }
        byte[] key = KeyCodec.current(reader.keyspace(), compare.getKey());
        return holdsFor(
                compare,
                compare.getTarget() == CompareTarget.VALUE
                        ? reader.get(key, reader.revision())
                        : reader.header(key));
    }

    /// Returns whether a compare holds for one key's record.
    ///
    /// @param record the stored record, or null for a missing key
    static boolean holdsFor(Compare compare, byte @Nullable [] record) {
        if (record == null && compare.getTarget() == CompareTarget.VALUE) {
            return false;
        }
        int order = Operand.stored(compare.getTarget(), record).compareTo(Operand.given(compare));
        return switch (compare.getResult()) {
            case EQUAL -> order == 0;
            case NOT_EQUAL -> order != 0;
            case GREATER -> order > 0;
            case LESS -> order < 0;
            // In etcd, a compare with an unknown operator holds.
            case UNRECOGNIZED -> true;
        };
    }
}
