package io.lattice.statemachine.query;

import io.lattice.proto.command.Command;
import io.lattice.proto.etcdserverpb.HashKVResponse;
import io.lattice.proto.etcdserverpb.HashResponse;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.etcdserverpb.TxnResponse;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.mvcc.KeyReader;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.NotInMemoryException;
import io.lattice.statemachine.txn.Caller;
import io.lattice.statemachine.txn.RangeReader;
import io.lattice.statemachine.txn.ReadOnlyTxn;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import io.lattice.statemachine.txn.ResponseHeaders;
import java.util.Iterator;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Answers read requests from one view. The caller has checked them with [RequestChecks] and keeps the view open until the
/// answer, or the last chunk, is there.
public final class QueryExecutor {
    private final ReadView view;
    private final ResponseHeaders headers;
    private final Caller caller;

    /// Reads from `view`, which the caller closes, and makes the responses' headers with `headers`.
    ///
    /// @param caller may have only what the view's users and roles allow it; else reads end with a [RefusalException]
    public QueryExecutor(ReadView view, ResponseHeaders headers, Caller caller) {
        this.view = view;
        this.headers = headers;
        this.caller = caller;
    }

    /// The same for nobody in particular, who may read keys only where users don't count.
    public QueryExecutor(ReadView view, ResponseHeaders headers) {
        this(view, headers, Caller.UNKNOWN);
    }

    /// The same with headers that hold revisions only.
    public QueryExecutor(ReadView view) {
        this(view, ResponseHeaders.REVISION_ONLY);
    }

    /// Answers a Range.
    ///
    /// @throws RefusalException if the revision is compacted or in the future
    public RangeResponse range(int keyspace, RangeRequest request) {
        return Objects.requireNonNull(range(keyspace, request, Long.MAX_VALUE));
    }

    /// The same, but null if more than `bytesMax` would have to be held for the answer.
    public @Nullable RangeResponse range(int keyspace, RangeRequest request, long bytesMax) {
        requirePermitted(keyspace, request);
        KeyReader reader = view.keyspace(keyspace);
        requireReadable(reader, request.getRevision());
        return RangeReader.readWithin(reader, request, headers.at(reader.revision()), bytesMax);
    }

    /// The same for threads that may not wait for a disk: null if the answer needs one.
    public @Nullable RangeResponse rangeInMemory(int keyspace, RangeRequest request) {
        requirePermitted(keyspace, request);
        KeyReader reader = view.keyspaceInMemory(keyspace);
        requireReadable(reader, request.getRevision());
        try {
            return RangeReader.read(reader, request, headers.at(reader.revision()));
        } catch (NotInMemoryException e) {
            return null;
        }
    }

    /// Answers a Range part by part. First the whole range is looked over, for the length of the answer.
    ///
    /// @param sortBytesMax heap that a sort may take
    /// @param stopped asked now and then whether the answer isn't wanted any more; then reading ends with [ReadStoppedException]
    /// @throws RefusalException if the revision is compacted or in the future
    /// @throws ResponseTooLargeException if there is too much to be sorted
    public LongAnswer longRange(
            int keyspace, RangeRequest request, long sortBytesMax, BooleanSupplier stopped) {
        requirePermitted(keyspace, request);
        KeyReader reader = new StoppableReader(view.keyspace(keyspace), stopped);
        requireReadable(reader, request.getRevision());
        return KeyValueAnswer.ofRange(
                headers.at(reader.revision()), RangeSource.of(reader, request, sortBytesMax));
    }

    /// Answers a write that was applied without an answer ([Outcome.Unanswered]), part by part. Whoever sent it was allowed to.
    ///
    /// @param command a put, a deletion of a range or a transaction
    /// @param before the newest revision before it
    /// @param sortBytesMax heap that sorts may take, all ranges together
    /// @param stopped as in [#longRange]
    /// @throws RefusalException if what the answer would have is compacted
    /// @throws ResponseTooLargeException if there is too much to be sorted
    public LongAnswer applied(
            int keyspace,
            Command command,
            long before,
            long sortBytesMax,
            BooleanSupplier stopped) {
        KeyReader reader = new StoppableReader(view.keyspace(keyspace), stopped);
        try {
            return AppliedAnswer.of(reader, command, before, headers, sortBytesMax);
        } catch (ResponseTooLargeException e) {
            throw e.ofApplied();
        }
    }

    /// Answers a RangeStream chunk by chunk, each made when it is asked for. Header, `more` and `count` are on the last one.
    ///
    /// @param chunkBytes the size that chunks aim at
    /// @throws RefusalException if the revision is compacted or in the future
    public Iterator<RangeResponse> rangeStream(int keyspace, RangeRequest request, int chunkBytes) {
        requirePermitted(keyspace, request);
        KeyReader reader = view.keyspace(keyspace);
        requireReadable(reader, request.getRevision());
        return new RangeChunks(reader, request, chunkBytes, headers.at(reader.revision()));
    }

    /// Answers a transaction that only reads, see [RequestChecks#isReadOnly(TxnRequest)].
    ///
    /// @throws RefusalException if a revision on the taken path is compacted or in the future
    public TxnResponse readOnlyTxn(int keyspace, TxnRequest request) {
        return Objects.requireNonNull(readOnlyTxn(keyspace, request, Long.MAX_VALUE));
    }

    /// The same, but null if more than `bytesMax` would have to be held for the answer.
    public @Nullable TxnResponse readOnlyTxn(int keyspace, TxnRequest request, long bytesMax) {
        requirePermitted(keyspace, request);
        KeyReader reader = view.keyspace(keyspace);
        ReadOnlyTxn txn = ReadOnlyTxn.of(reader, request);
        TxnResponse.Builder response = head(txn, reader);
        ResponseHeader inner = ResponseHeaders.REVISION_ONLY.at(reader.revision());
        long left = bytesMax;
        for (RangeRequest range : txn.ranges()) {
            RangeResponse answer = RangeReader.readWithin(reader, range, inner, left);
            if (answer == null) {
                return null;
            }
            left -= answer.getSerializedSize();
            if (left < 0) {
                return null;
            }
            response.addResponsesBuilder().setResponseRange(answer);
        }
        return response.build();
    }

    private TxnResponse.Builder head(ReadOnlyTxn txn, KeyReader reader) {
        return TxnResponse.newBuilder()
                .setHeader(headers.at(reader.revision()))
                .setSucceeded(txn.succeeded());
    }

    /// Answers a transaction that only reads part by part, as [#longRange] does a Range.
    ///
    /// @param sortBytesMax heap that sorts may take, all ranges together
    /// @param stopped as there
    /// @throws RefusalException if a revision on the taken path is compacted or in the future
    /// @throws ResponseTooLargeException if there is too much to be sorted
    public LongAnswer longTxn(
            int keyspace, TxnRequest request, long sortBytesMax, BooleanSupplier stopped) {
        requirePermitted(keyspace, request);
        KeyReader reader = new StoppableReader(view.keyspace(keyspace), stopped);
        ReadOnlyTxn txn = ReadOnlyTxn.of(reader, request);
        ResponseHeader inner = ResponseHeaders.REVISION_ONLY.at(reader.revision());
        long each = sortBytesMax / Math.max(1, txn.ranges().size());
        return new TxnAnswer(
                head(txn, reader).build(),
                txn.ranges().stream()
                        .<LongAnswer>map(range ->
                                KeyValueAnswer.ofRange(inner, RangeSource.of(reader, range, each)))
                        .toList());
    }

    /// Answers a HashKV; revision 0 stands for the newest; a negative one has no records.
    ///
    /// Whoever may ask for it may know all of the keyspace.
    ///
    /// @throws RefusalException if the revision is compacted or in the future
    public HashKVResponse hashKv(int keyspace, long revision) {
        return hashKv(keyspace, revision, () -> false);
    }

    /// As [#hashKv(int, long)], until `stopped`.
    ///
    /// @throws ReadStoppedException then
    public HashKVResponse hashKv(int keyspace, long revision, BooleanSupplier stopped) {
        requireReadable(view.keyspace(keyspace), revision);
        return KeyspaceHash.compute(view, keyspace, revision, headers, stopped);
    }

    /// Answers a Hash: over the newest keys with their history, the leases and the alarms. Replicas that have applied the
    /// same have the same.
    ///
    /// @throws ReadStoppedException when `stopped`
    public HashResponse hash(int keyspace, BooleanSupplier stopped) {
        CRC32C crc = new CRC32C();
        byte[] keys = new byte[Integer.BYTES];
        KeyCodec.putInt(keys, 0, hashKv(keyspace, 0, stopped).getHash());
        crc.update(keys);
        byte[] lower = KeyCodec.keyspaceStart(keyspace);
        try (Cursor leases =
                view.stored().cursor(Family.LEASES, lower, KeyCodec.keyspaceEnd(keyspace))) {
            while (leases.valid()) {
                crc.update(leases.key());
                crc.update(leases.value());
                leases.next();
            }
        }
        view.alarms(keyspace).forEach(alarm -> crc.update(alarm.toByteArray()));
        return HashResponse.newBuilder()
                .setHeader(headers.at(view.revision(keyspace)))
                .setHash((int) crc.getValue())
                .build();
    }

    private void requirePermitted(int keyspace, RangeRequest request) {
        AuthState auth = view.auth(keyspace);
        if (auth.enabled()) {
            require(caller.permissions(auth).read(request.getKey(), request.getRangeEnd()));
        }
    }

    private void requirePermitted(int keyspace, TxnRequest request) {
        AuthState auth = view.auth(keyspace);
        if (auth.enabled()) {
            // It only reads, and so attaches nothing to a lease.
            require(caller.permissions(auth).txn(request, (_, _) -> true));
        }
    }

    private static void require(@Nullable Refusal refusal) {
        if (refusal != null) {
            throw new RefusalException(refusal);
        }
    }

    private static void requireReadable(KeyReader reader, long revision) {
        if (revision > reader.revision()) {
            throw new RefusalException(Refusal.FUTURE_REVISION);
        }
        if (revision > 0 && revision < reader.compactRevision()) {
            throw new RefusalException(Refusal.COMPACTED);
        }
    }
}
