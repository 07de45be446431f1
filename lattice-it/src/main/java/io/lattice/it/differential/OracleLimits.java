package io.lattice.it.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.lattice.proto.etcdserverpb.CompactionRequest;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.HashKVRequest;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.TxnRequest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/// Keeps the differential tests from sending requests that break etcd 3.7.3, the oracle, or that
/// get a nondeterministic response from it.
///
/// - A put with `ignore_value` or `ignore_lease` panics during apply if an open-ended delete
///   (`range_end` "\0") in the same txn removed its key.
/// - After a txn with such a delete and a put, a compaction at exactly its revision loses the key,
///   and the next read kills the server. A hash at exactly that revision uses the wrong generation
///   of the key.
/// - Once a compaction's background work is done, HashKV at exactly the compacted revision is
///   served from a cache of ten hashes computed during compaction, and reports the previous compact
///   revision.
final class OracleLimits {
    private static final ByteString FROM_KEY = ByteString.copyFrom(new byte[] {0});

    private final Set<Long> deletedFromKey = new HashSet<>();
    private final Set<Long> compactedAt = new HashSet<>();

    /// Generates at least five and fewer than `max` steps, skipping unsafe requests.
    static List<Step> safeSteps(Random random, int max, Function<Random, Step> source) {
        int count = 5 + random.nextInt(max - 5);
        List<Step> steps = new ArrayList<>();
        while (steps.size() < count) {
            Step step = source.apply(random);
            if (isSafe(step.request())) {
                steps.add(step);
            }
        }
        return steps;
    }

    /// Returns whether the request is safe to send to the oracle.
    static boolean isSafe(Message request) {
        return !(request instanceof TxnRequest txn) || !(deletesFromKey(txn) && putsIgnoring(txn));
    }

    /// Returns the request, or the closest variant that is safe to send at revision `current`.
    Message adjust(Message request, long current) {
        if (request instanceof CompactionRequest compaction) {
            long revision = compaction.getRevision();
            while (deletedFromKey.contains(revision)) {
                revision--;
            }
            return compaction.toBuilder().setRevision(revision).build();
        }
        if (request instanceof HashKVRequest hash) {
            long revision = hash.getRevision();
            if (revision == 0 && deletedFromKey.contains(current)) {
                revision = current;
            }
            while (deletedFromKey.contains(revision) || compactedAt.contains(revision)) {
                revision++;
            }
            return hash.toBuilder().setRevision(revision).build();
        }
        return request;
    }

    /// Records that a request was applied and created `revision`.
    void applied(Message request, long revision) {
        if (request instanceof TxnRequest txn && deletesFromKey(txn)) {
            deletedFromKey.add(revision);
        }
    }

    /// Records a completed compaction.
    void compacted(long revision) {
        compactedAt.add(revision);
    }

    private static boolean deletesFromKey(TxnRequest txn) {
        return anyOp(
                txn, op -> op.hasRequestDeleteRange() && isFromKey(op.getRequestDeleteRange()));
    }

    private static boolean isFromKey(DeleteRangeRequest delete) {
        return delete.getRangeEnd().equals(FROM_KEY);
    }

    private static boolean putsIgnoring(TxnRequest txn) {
        return anyOp(
                txn,
                op ->
                        op.hasRequestPut()
                                && (op.getRequestPut().getIgnoreValue()
                                        || op.getRequestPut().getIgnoreLease()));
    }

    private static boolean anyOp(TxnRequest txn, Predicate<RequestOp> test) {
        for (List<RequestOp> branch : List.of(txn.getSuccessList(), txn.getFailureList())) {
            for (RequestOp op : branch) {
                if (test.test(op) || (op.hasRequestTxn() && anyOp(op.getRequestTxn(), test))) {
                    return true;
                }
            }
        }
        return false;
    }
}
