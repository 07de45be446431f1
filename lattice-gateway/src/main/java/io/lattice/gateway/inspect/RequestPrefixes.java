package io.lattice.gateway.inspect;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.etcdserverpb.WatchRequest;
import io.lattice.proto.v3electionpb.CampaignRequest;
import io.lattice.proto.v3lockpb.LockRequest;
import io.lattice.proto.v3lockpb.UnlockRequest;
import org.jspecify.annotations.Nullable;

/// Finds the prefix under which a request counts in the load: its first key up to the third slash, or
/// else up to the last one. In a key without a slash, colons count instead.
final class RequestPrefixes {
    private static final int LEVELS_MAX = 3;
    private static final int BYTES_MAX = 128;

    private RequestPrefixes() {}

    /// Returns the prefix that a request shares with the earlier requests of its call.
    ///
    /// @param before the prefix of those requests, or null if none of them had a key
    static @Nullable ByteString with(@Nullable ByteString before, Object request) {
        ByteString key = keyOf(request);
        if (key == null) {
            return before;
        }
        int length = Math.min(key.size(), before == null ? BYTES_MAX : before.size());
        byte separator = separator(key);
        int end = 0;
        int levels = 0;
        for (int at = 0;
                at < length
                        && levels < LEVELS_MAX
                        && (before == null || before.byteAt(at) == key.byteAt(at));
                at++) {
            if (key.byteAt(at) == separator) {
                end = at + 1;
                levels++;
            }
        }
        // A substring would keep the whole key in memory.
        return end == 0
                ? ByteString.EMPTY
                : UnsafeByteOperations.unsafeWrap(key.substring(0, end).toByteArray());
    }

    private static byte separator(ByteString key) {
        for (int at = 0; at < Math.min(key.size(), BYTES_MAX); at++) {
            if (key.byteAt(at) == '/') {
                return '/';
            }
        }
        return ':';
    }

    private static @Nullable ByteString keyOf(Object request) {
        return switch (request) {
            case RangeRequest range -> range.getKey();
            case PutRequest put -> put.getKey();
            case DeleteRangeRequest delete -> delete.getKey();
            case TxnRequest txn -> keyOf(txn);
            case WatchRequest watch ->
                    watch.hasCreateRequest() ? watch.getCreateRequest().getKey() : null;
            case LockRequest lock -> lock.getName();
            case UnlockRequest unlock -> unlock.getKey();
            case CampaignRequest campaign -> campaign.getName();
            default -> null;
        };
    }

    private static @Nullable ByteString keyOf(TxnRequest txn) {
        if (txn.getCompareCount() > 0) {
            return txn.getCompare(0).getKey();
        }
        RequestOp first =
                txn.getSuccessCount() > 0 ? txn.getSuccess(0) : RequestOp.getDefaultInstance();
        return switch (first.getRequestCase()) {
            case REQUEST_RANGE -> first.getRequestRange().getKey();
            case REQUEST_PUT -> first.getRequestPut().getKey();
            case REQUEST_DELETE_RANGE -> first.getRequestDeleteRange().getKey();
            case REQUEST_TXN -> keyOf(first.getRequestTxn());
            case REQUEST_NOT_SET -> null;
        };
    }
}
