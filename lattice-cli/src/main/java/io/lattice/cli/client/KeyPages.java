package io.lattice.cli.client;

import com.google.protobuf.ByteString;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/// Iterates over a range of a cluster's keys in key order. It fetches one page per request, so that
/// the keys need not fit into memory. Confined to one thread.
public final class KeyPages {
    private static final int PAGE_BYTES = 4 << 20;

    /// A larger page of several keys is not received. Reading continues with a single key instead.
    private static final int PAGE_BYTES_MAX = 4 * PAGE_BYTES;

    private static final int PAGE_KEYS_FIRST = 16;
    private static final int PAGE_KEYS_MAX = 100;

    private final EtcdClient cluster;
    private final Queue<KeyValue> page = new ArrayDeque<>();
    private final long revision;
    private final ByteString end;
    private final int keysMax;
    private ByteString from;
    private long keys = PAGE_KEYS_FIRST;
    private boolean more = true;

    /// Creates an iterator over all keys.
    ///
    /// @param revision the revision to read at; 0 reads each page at the current revision
    public KeyPages(EtcdClient cluster, long revision) {
        this(cluster, revision, EtcdClient.EDGE, EtcdClient.EDGE, PAGE_KEYS_MAX);
    }

    /// Creates an iterator over the keys from `from` (inclusive) to `end` (exclusive).
    ///
    /// @param keysMax the most keys in a page; it has fewer if they are large
    public KeyPages(
            EtcdClient cluster, long revision, ByteString from, ByteString end, int keysMax) {
        this.cluster = cluster;
        this.revision = revision;
        this.from = from;
        this.end = end;
        this.keysMax = keysMax;
    }

    /// Returns the next key, or null after the last one.
    public @Nullable KeyValue next() throws IOException, InterruptedException {
        while (page.isEmpty() && more) {
            readPage();
        }
        return page.poll();
    }

    private RangeResponse fetch() throws IOException, InterruptedException {
        RangeRequest request =
                RangeRequest.newBuilder()
                        .setKey(from)
                        .setRangeEnd(end)
                        .setRevision(revision)
                        .setLimit(keys)
                        .build();
        int bytesMax = keys == 1 ? Integer.MAX_VALUE : PAGE_BYTES_MAX;
        return cluster.kv(kv -> kv.withMaxInboundMessageSize(bytesMax).range(request));
    }

    private void readPage() throws IOException, InterruptedException {
        RangeResponse response;
        try {
            response = fetch();
        } catch (EtcdException e) {
            if (keys == 1 || !e.isTooLarge()) {
                throw e;
            }
            keys = 1;
            return;
        }
        page.addAll(response.getKvsList());
        more = response.getMore();
        int count = response.getKvsCount();
        if (count > 0) {
            from = response.getKvs(count - 1).getKey().concat(EtcdClient.EDGE);
            // Sizes the next page on the assumption that its entries are about as large as these.
            long fitting = (long) PAGE_BYTES * count / Math.max(1, response.getSerializedSize());
            keys = Math.clamp(fitting, 1, Math.min(keysMax, 4 * keys));
        }
    }
}
