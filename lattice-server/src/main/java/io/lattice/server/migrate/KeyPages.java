package io.lattice.server.migrate;

import com.google.protobuf.ByteString;

import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.server.client.EtcdClient;
import io.lattice.server.client.EtcdException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Queue;

/// Iterates over all keys of a cluster in key order, fetching one page per range request. A
/// migration uses it to compare two clusters without holding all keys in memory. All pages are read
/// at the given revision. With revision 0, each page is read at the latest revision instead.
/// Confined to one thread.
final class KeyPages {
    private static final int PAGE_BYTES = 4 << 20;

    /// A larger page of several keys is not received. Reading continues with a single key instead.
    private static final int PAGE_BYTES_MAX = 4 * PAGE_BYTES;

    private static final int PAGE_KEYS_FIRST = 16;
    private static final int PAGE_KEYS_MAX = 100;

    private final EtcdClient cluster;
    private final Queue<KeyValue> page = new ArrayDeque<>();
    private final long revision;
    private ByteString from = EtcdClient.EDGE;
    private long keys = PAGE_KEYS_FIRST;
    private boolean more = true;

    /// Creates an iterator that starts at the first key.
    ///
    /// @param revision the revision to read at; 0 reads each page at the current revision
    KeyPages(EtcdClient cluster, long revision) {
        this.cluster = cluster;
        this.revision = revision;
    }

    /// Returns the next key, or null after the last one.
    @Nullable KeyValue next() throws IOException, InterruptedException {
        while (page.isEmpty() && more) {
            readPage();
        }
        return page.poll();
    }

    private RangeResponse fetch() throws IOException, InterruptedException {
        RangeRequest request =
                RangeRequest.newBuilder()
                        .setKey(from)
                        .setRangeEnd(EtcdClient.EDGE)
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
            keys = Math.clamp(fitting, 1, Math.min(PAGE_KEYS_MAX, 4 * keys));
        }
    }
}
