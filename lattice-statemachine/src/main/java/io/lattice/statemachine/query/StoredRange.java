package io.lattice.statemachine.query;

import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.KeyReader;
import io.lattice.statemachine.mvcc.KeyRecord;
import io.lattice.statemachine.txn.RangeReader;
import java.util.ArrayList;
import java.util.List;

/// Produces the key-values of a large Range request in ascending key order, the order in which they
/// are stored. Between batches it keeps only its position in the range, and buffers no key-values.
final class StoredRange implements RangeSource {
    private final KeyReader reader;
    private final RangeRequest request;
    private final long revision;
    private KeyRange rest;
    private byte[] last;
    private long count;
    private boolean more;
    private long bytes;

    /// The number of key-values in the response.
    private final long total;

    /// The number of key-values not yet returned.
    private long left;

    StoredRange(KeyReader reader, RangeRequest request) {
        this.reader = reader;
        this.request = request;
        this.revision = RangeReader.revisionOf(reader, request);
        this.rest = RangeReader.rangeOf(reader, request);
        this.last = rest.lower();
        measure();
        this.total = left;
    }

    private void measure() {
        long fetchLimit = RangeReader.fetchLimit(request);
        long limit = RangeSource.limitOf(request);
        RangeReader.scan(
                reader,
                request,
                rest,
                (key, record) -> {
                    count++;
                    last = key;
                    if (RangeReader.passes(record, request)) {
                        if (left == limit) {
                            more = true;
                        } else {
                            left++;
                            bytes += RangeSource.bytesOf(key, record, request);
                        }
                    }
                    return count != fetchLimit;
                });
        if (fetchLimit > 0 && count == fetchLimit) {
            count += reader.count(rest.behind(last), revision);
        }
    }

    @Override
    public long count() {
        return count;
    }

    @Override
    public boolean more() {
        return more;
    }

    @Override
    public long bytes() {
        return bytes;
    }

    @Override
    public boolean hasNext() {
        return left > 0;
    }

    @Override
    public List<KeyValue> next(long bytesMax) {
        List<KeyRecord> found = new ArrayList<>();
        long[] size = {0};
        RangeReader.scan(
                reader,
                request,
                rest,
                (key, record) -> {
                    last = key;
                    if (RangeReader.passes(record, request)) {
                        found.add(new KeyRecord(key, record));
                        size[0] += RangeSource.bytesOf(key, record, request);
                    }
                    return found.size() < left && size[0] < bytesMax;
                });
        if (found.isEmpty()) {
            throw new IllegalStateException("a view of the store has changed: keys are missing");
        }
        left -= found.size();
        rest = rest.behind(last);
        return RangeReader.readKeyValues(reader, found, request);
    }

    @Override
    public void rewind() {
        rest = RangeReader.rangeOf(reader, request);
        left = total;
    }
}
