package io.lattice.statemachine.txn;

import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeRequest.SortOrder;
import io.lattice.proto.etcdserverpb.RangeRequest.SortTarget;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.KeyReader;
import io.lattice.statemachine.mvcc.KeyRecord;
import io.lattice.statemachine.mvcc.RecordCodec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Executes one Range request against a key reader: it fetches, filters, sorts, limits and counts
/// the keys. The same code serves standalone reads and ranges inside a transaction. The caller must
/// have validated the revision.
///
/// The steps run in etcd's order, because clients can observe it. Without a sort order and without
/// filters, the limit applies to the scan. A request with a sort target but sort order NONE
/// therefore sorts only the first limit + 1 keys.
public final class RangeReader {
    private static final Comparator<KeyRecord> BY_KEY =
            (a, b) -> Arrays.compareUnsigned(a.key(), b.key());
    private static final Comparator<KeyRecord> BY_VERSION =
            (a, b) ->
                    Long.compare(RecordCodec.version(a.record()), RecordCodec.version(b.record()));
    private static final Comparator<KeyRecord> BY_CREATE =
            (a, b) ->
                    Long.compare(
                            RecordCodec.createRevision(a.record()),
                            RecordCodec.createRevision(b.record()));
    private static final Comparator<KeyRecord> BY_MOD =
            (a, b) ->
                    Long.compare(
                            RecordCodec.modRevision(a.record()),
                            RecordCodec.modRevision(b.record()));
    private static final Comparator<KeyRecord> BY_VALUE =
            (a, b) -> RecordCodec.compareValues(a.record(), b.record());

    private RangeReader() {}

    /// Returns the response to a Range request. Its `count` is the number of all keys in the range,
    /// regardless of the limit and the filters.
    ///
    /// @param header the response's header, at the reader's newest revision
    public static RangeResponse read(
            KeyReader reader, RangeRequest request, ResponseHeader header) {
        return Objects.requireNonNull(read(reader, request, header, true, Long.MAX_VALUE));
    }

    /// Reads like [#read(KeyReader, RangeRequest, ResponseHeader)], but returns null if the
    /// response needs more than `bytesMax` of memory. A read of a single key without filters never
    /// returns null.
    public static @Nullable RangeResponse readWithin(
            KeyReader reader, RangeRequest request, ResponseHeader header, long bytesMax) {
        return read(reader, request, header, true, bytesMax);
    }

    /// Reads like [#readWithin], but `count` covers only the fetched keys. This avoids scanning the
    /// rest of the range.
    public static @Nullable RangeResponse readUncounted(
            KeyReader reader, RangeRequest request, ResponseHeader header, long bytesMax) {
        return read(reader, request, header, false, bytesMax);
    }

    /// Returns the number of keys in the request's range at its revision.
    public static long count(KeyReader reader, RangeRequest request) {
        return reader.count(rangeOf(reader, request), revisionOf(reader, request));
    }

    /// Returns whether the request has the default sort order: NONE, or ascending by key.
    public static boolean isDefaultOrder(RangeRequest request) {
        return request.getSortOrder() == SortOrder.NONE
                || (request.getSortTarget() == SortTarget.KEY
                        && request.getSortOrder() == SortOrder.ASCEND);
    }

    /// Returns whether the request filters by mod revision or create revision.
    public static boolean hasRevisionFilters(RangeRequest request) {
        return request.getMinModRevision() != 0
                || request.getMaxModRevision() != 0
                || request.getMinCreateRevision() != 0
                || request.getMaxCreateRevision() != 0;
    }

    /// Returns whether the response must be sorted into an order other than ascending key order.
    public static boolean isSorted(RangeRequest request) {
        return request.getSortTarget() != SortTarget.KEY
                || request.getSortOrder() == SortOrder.DESCEND;
    }

    private static @Nullable RangeResponse read(
            KeyReader reader,
            RangeRequest request,
            ResponseHeader header,
            boolean counted,
            long bytesMax) {
        RangeResponse.Builder response = RangeResponse.newBuilder().setHeader(header);
        if (request.getCountOnly()) {
            return response.setCount(count(reader, request)).build();
        }
        long revision = revisionOf(reader, request);
        KeyRange range = rangeOf(reader, request);
        if (range.isSingle() && !hasRevisionFilters(request)) {
            byte[] record = reader.get(range.lower(), revision);
            if (record != null) {
                response.setCount(1).addKvs(keyValue(range.lower(), record, request));
            }
            return response.build();
        }
        long fetchLimit = fetchLimit(request);
        List<KeyRecord> found = new ArrayList<>();
        long[] bytes = {0};
        boolean sorted = isSorted(request);
        scan(
                reader,
                request,
                range,
                (key, record) -> {
                    byte[] needed = needed(record, request);
                    found.add(new KeyRecord(key, needed));
                    if (found.size() == fetchLimit && !sorted) {
                        // This key only shows that there are more, so its value is never sent.
                        return false;
                    }
                    bytes[0] +=
                            key.length
                                    + (request.getKeysOnly()
                                            ? needed.length
                                            : RecordCodec.wholeBytes(needed));
                    return found.size() != fetchLimit && bytes[0] <= bytesMax;
                });
        if (bytes[0] > bytesMax) {
            return null;
        }
        long count = found.size();
        if (counted && fetchLimit > 0 && count == fetchLimit) {
            count += reader.count(range.behind(found.getLast().key()), revision);
        }
        List<KeyRecord> kept = filter(found, request);
        sort(kept, request);
        return assemble(reader, response.setCount(count), kept, request);
    }

    private static RangeResponse assemble(
            KeyReader reader,
            RangeResponse.Builder response,
            List<KeyRecord> found,
            RangeRequest request) {
        long limit = request.getLimit();
        boolean more = limit > 0 && found.size() > limit;
        List<KeyRecord> kept = more ? found.subList(0, (int) limit) : found;
        return response.addAllKvs(readKeyValues(reader, kept, request)).setMore(more).build();
    }

    /// Scans a range at the request's revision. Values are omitted where that saves a lookup,
    /// unless the request sorts by them. [#readKeyValues] reads those that the response needs.
    public static void scan(
            KeyReader reader, RangeRequest request, KeyRange range, KeyReader.Sink sink) {
        long revision = revisionOf(reader, request);
        if (request.getSortTarget() == SortTarget.VALUE) {
            reader.scan(range, revision, sink);
        } else {
            reader.scanWithoutValues(range, revision, sink);
        }
    }

    /// Returns the key-values of a response for the records that [#scan] has found.
    public static List<KeyValue> readKeyValues(
            KeyReader reader, List<KeyRecord> found, RangeRequest request) {
        List<KeyValue> keyValues = new ArrayList<>(found.size());
        for (KeyRecord each : request.getKeysOnly() ? found : reader.withValues(found)) {
            keyValues.add(keyValue(each.key(), each.record(), request));
        }
        return keyValues;
    }

    /// Returns the part of a record that the response needs.
    private static byte[] needed(byte[] record, RangeRequest request) {
        return request.getKeysOnly() && request.getSortTarget() != SortTarget.VALUE
                ? RecordCodec.headerOf(record)
                : record;
    }

    /// Returns the key range of a request.
    public static KeyRange rangeOf(KeyReader reader, RangeRequest request) {
        return KeyRange.of(reader.keyspace(), request.getKey(), request.getRangeEnd());
    }

    /// Returns the main revision at which a request reads.
    public static long revisionOf(KeyReader reader, RangeRequest request) {
        return request.getRevision() <= 0 ? reader.revision() : request.getRevision();
    }

    /// Returns how many keys the scan must fetch; 0 or less means all. This is one more than the
    /// request's limit, to determine `more`, unless sorting or filtering needs all keys.
    public static long fetchLimit(RangeRequest request) {
        if (!isDefaultOrder(request) || hasRevisionFilters(request)) {
            return 0;
        }
        long limit = request.getLimit();
        return limit > 0 && limit < Long.MAX_VALUE ? limit + 1 : limit;
    }

    private static List<KeyRecord> filter(List<KeyRecord> found, RangeRequest request) {
        if (!hasRevisionFilters(request)) {
            return found;
        }
        List<KeyRecord> kept = new ArrayList<>();
        for (KeyRecord each : found) {
            if (passes(each.record(), request)) {
                kept.add(each);
            }
        }
        return kept;
    }

    /// Returns whether a record passes the request's revision filters.
    public static boolean passes(byte[] record, RangeRequest request) {
        return isWithin(
                        RecordCodec.modRevision(record),
                        request.getMinModRevision(),
                        request.getMaxModRevision())
                && isWithin(
                        RecordCodec.createRevision(record),
                        request.getMinCreateRevision(),
                        request.getMaxCreateRevision());
    }

    private static boolean isWithin(long revision, long min, long max) {
        return (min == 0 || revision >= min) && (max == 0 || revision <= max);
    }

    private static void sort(List<KeyRecord> found, RangeRequest request) {
        if (!isSorted(request)) {
            return;
        }
        boolean descending = request.getSortOrder() == SortOrder.DESCEND;
        Comparator<KeyRecord> order =
                switch (request.getSortTarget()) {
                    case KEY, UNRECOGNIZED -> BY_KEY;
                    case VERSION -> BY_VERSION;
                    case CREATE -> BY_CREATE;
                    case MOD -> BY_MOD;
                    case VALUE -> BY_VALUE;
                };
        found.sort(descending ? order.reversed() : order);
    }

    /// Converts a key and its record to the key-value of a response. With `keys_only`, the value is
    /// omitted. The lease is then omitted too, unless the sort target is the value, because etcd
    /// serves such requests from its index, which has no leases.
    public static KeyValue keyValue(byte[] key, byte[] record, RangeRequest request) {
        if (!request.getKeysOnly()) {
            return RecordCodec.toKeyValue(key, record);
        }
        KeyValue.Builder keyValue =
                KeyValue.newBuilder()
                        .setKey(RecordCodec.userKey(key))
                        .setCreateRevision(RecordCodec.createRevision(record))
                        .setModRevision(RecordCodec.modRevision(record))
                        .setVersion(RecordCodec.version(record));
        if (request.getSortTarget() == SortTarget.VALUE) {
            keyValue.setLease(RecordCodec.lease(record));
        }
        return keyValue.build();
    }
}
