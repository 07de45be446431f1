package io.lattice.server.migrate;

import com.google.protobuf.ByteString;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/// All keys of a cluster in their order, a page at a time. Belongs to one thread.
final class KeyPages {
    private static final int PAGE_BYTES = 4 << 20;
    private static final int PAGE_KEYS_FIRST = 16;
    private static final int PAGE_KEYS_MAX = 100;

    private final EtcdClient cluster;
    private final Queue<KeyValue> page = new ArrayDeque<>();
    private final long revision;
    private ByteString from = EtcdClient.EDGE;
    private long keys = PAGE_KEYS_FIRST;
    private boolean more = true;

    /// @param revision at which keys are read; 0: each page at the newest one
    KeyPages(EtcdClient cluster, long revision) {
        this.cluster = cluster;
        this.revision = revision;
    }

    /// The next key; null behind the last one.
    @Nullable KeyValue next() throws IOException, InterruptedException {
        while (page.isEmpty() && more) {
            readPage();
        }
        return page.poll();
    }

    private void readPage() throws IOException, InterruptedException {
        RangeResponse response =
                cluster.range(
                        RangeRequest.newBuilder()
                                .setKey(from)
                                .setRangeEnd(EtcdClient.EDGE)
                                .setRevision(revision)
                                .setLimit(keys));
        page.addAll(response.getKvsList());
        more = response.getMore();
        int count = response.getKvsCount();
        if (count > 0) {
            from = response.getKvs(count - 1).getKey().concat(EtcdClient.EDGE);
            // Of about the same size again, as far as that can be known.
            long fitting = (long) PAGE_BYTES * count / Math.max(1, response.getSerializedSize());
            keys = Math.clamp(fitting, 1, Math.min(PAGE_KEYS_MAX, 4 * keys));
        }
    }
}
