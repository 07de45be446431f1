package io.lattice.cli.backup.undo;

import com.google.protobuf.ByteString;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.KeyPages;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.ResponseOp;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.etcdserverpb.TxnResponse;
import io.lattice.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The history that a running cluster still has. Every read fails once its revision is compacted.
final class LiveHistory implements KeyHistory {
    /// The revision that stands for the present.
    static final long NOW = 0;

    /// A lookup of several keys fails as too large if its response exceeds this size.
    private static final int RESPONSE_BYTES_MAX = 8 << 20;

    /// For each page of a past revision, the cluster counts the remaining keys. So pages are large.
    private static final int PAGE_KEYS_MAX = 5_000;

    private final EtcdClient cluster;

    LiveHistory(EtcdClient cluster) {
        this.cluster = cluster;
    }

    @Override
    public Sequence<KeyValue> keysAt(Prefix prefix, long revision) {
        return new KeyPages(cluster, revision, prefix.start(), prefix.end(), PAGE_KEYS_MAX)::next;
    }

    @Override
    public long count(Prefix prefix, long revision) throws IOException, InterruptedException {
        return cluster.range(
                        RangeRequest.newBuilder()
                                .setKey(prefix.start())
                                .setRangeEnd(prefix.end())
                                .setRevision(revision)
                                .setCountOnly(true))
                .getCount();
    }

    @Override
    public Sequence<KeyValue> changedBy(Prefix prefix, long revision) {
        return PastChanges.of(cluster, prefix, revision);
    }

    @Override
    public Found find(List<ByteString> keys, long revision)
            throws IOException, InterruptedException {
        Map<ByteString, KeyValue> found = new HashMap<>();
        if (!keys.isEmpty()) {
            for (ResponseOp response : read(keys, revision).getResponsesList()) {
                response.getResponseRange().getKvsList().forEach(kv -> found.put(kv.getKey(), kv));
            }
        }
        return found::get;
    }

    private TxnResponse read(List<ByteString> keys, long revision)
            throws IOException, InterruptedException {
        TxnRequest.Builder reads = TxnRequest.newBuilder();
        for (ByteString key : keys) {
            reads.addSuccessBuilder()
                    .setRequestRange(RangeRequest.newBuilder().setKey(key).setRevision(revision));
        }
        int bytesMax = keys.size() == 1 ? Integer.MAX_VALUE : RESPONSE_BYTES_MAX;
        return cluster.kv(kv -> kv.withMaxInboundMessageSize(bytesMax).txn(reads.build()));
    }
}
