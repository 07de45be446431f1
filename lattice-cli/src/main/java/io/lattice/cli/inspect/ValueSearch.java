package io.lattice.cli.inspect;

import com.google.protobuf.ByteString;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.EtcdException;
import io.lattice.cli.inspect.value.Secrets;
import io.lattice.cli.inspect.value.ValueText;
import io.lattice.proto.console.ValueMatches;
import io.lattice.proto.console.ValueQuery;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.inspect.BrowseRequest;
import io.lattice.proto.inspect.BrowseResponse;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.statemachine.inspect.Prefixes;
import java.io.IOException;

/// Reads one page of a search in values. It uses etcd's Range requests, so permissions, quotas and
/// the audit log apply as to any client. A hidden secret is never compared with the text, because
/// the matches would give it away. An instance reads one page.
public final class ValueSearch {
    private static final int TEXT_CHARS_MAX = 256;

    /// A page ends after the batch with which it reaches one of these bounds.
    private static final int MATCHES_MAX = 200;

    private static final int KEYS_MAX = 10_000;
    private static final int BYTES_MAX = 4 << 20;

    /// The sizes of values are not known in advance, so batches begin with one key and then double.
    private static final int BATCH_KEYS_MAX = 128;

    private final KeyReads reads;
    private final ValueQuery query;
    private final ValueMatches.Builder page = ValueMatches.newBuilder();
    private int batchKeys = 1;

    private ValueSearch(KeyReads reads, ValueQuery query) {
        this.reads = reads;
        this.query = query;
    }

    public static ValueMatches page(KeyReads reads, ValueQuery query)
            throws IOException, InterruptedException {
        int length = query.getText().length();
        if (length == 0 || length > TEXT_CHARS_MAX) {
            throw new IOException(
                    "the search text must have 1 to %d characters, but has %d"
                            .formatted(TEXT_CHARS_MAX, length));
        }
        return new ValueSearch(reads, query).read();
    }

    private ValueMatches read() throws IOException, InterruptedException {
        BrowseRequest first =
                BrowseRequest.newBuilder()
                        .setPrefix(query.getPrefix())
                        .setRevision(
                                query.hasFrom()
                                        ? query.getFrom().getSnapshot()
                                        : query.getRevision())
                        .setLimit(1)
                        .build();
        BrowseResponse counted = reads.browse(first);
        page.setRevisions(counted.getRevisions()).setTotal(counted.getTotal());
        ByteString from =
                query.hasFrom() ? query.getFrom().getKey() : Prefixes.start(query.getPrefix());
        while (page.getEntriesCount() < MATCHES_MAX
                && page.getReadKeys() < KEYS_MAX
                && page.getReadBytes() < BYTES_MAX) {
            RangeResponse batch = batch(from);
            batch.getKvsList().forEach(this::examine);
            if (!batch.getMore()) {
                return page.build();
            }
            from = batch.getKvsList().getLast().getKey().concat(EtcdClient.EDGE);
            if (batch.getSerializedSize() < BYTES_MAX / 4) {
                batchKeys = Math.min(2 * batchKeys, BATCH_KEYS_MAX);
            }
        }
        page.getNextBuilder().setSnapshot(page.getRevisions().getRead()).setKey(from);
        return page.build();
    }

    private RangeResponse batch(ByteString from) throws IOException, InterruptedException {
        RangeRequest request =
                RangeRequest.newBuilder()
                        .setKey(from)
                        .setRangeEnd(Prefixes.end(query.getPrefix()))
                        .setRevision(page.getRevisions().getRead())
                        .setLimit(batchKeys)
                        .build();
        try {
            return reads.range(request, batchKeys == 1 ? Integer.MAX_VALUE : BYTES_MAX);
        } catch (EtcdException e) {
            if (batchKeys == 1 || !e.isTooLarge()) {
                throw e;
            }
            batchKeys = 1;
            return batch(from);
        }
    }

    private void examine(KeyValue kv) {
        page.setReadKeys(page.getReadKeys() + 1)
                .setReadBytes(page.getReadBytes() + kv.getSerializedSize());
        if (!query.getReveal() && Secrets.isSecret(kv.getKey(), kv.getValue())) {
            page.setHiddenKeys(page.getHiddenKeys() + 1);
        } else if (ValueText.contains(kv.getValue(), query.getText())) {
            page.addEntriesBuilder()
                    .setKey(kv.getKey())
                    .setValueBytes(kv.getValue().size())
                    .setModRevision(kv.getModRevision())
                    .setLease(kv.getLease());
        }
    }
}
