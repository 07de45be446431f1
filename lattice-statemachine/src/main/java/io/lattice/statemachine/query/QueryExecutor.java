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
import io.lattice.statemachine.keyspace.Keyspace;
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

/// Executes read requests (Range, RangeStream, read-only Txn, HashKV and Hash) against one view,
/// which is a consistent snapshot of the store. Each request addresses one keyspace, that is, one
/// tenant's key-value store. It also reconstructs the response to a write if that was too large to
/// build on the apply thread; see [#applied].
///
/// The calling code must validate requests with [RequestChecks] first. It must keep the view open
/// until the response, or its last chunk, has been produced.
public final class QueryExecutor {
    /// The bytes that each key of a transaction's response counts beyond its encoding, about as in a
    /// scan. They bound the number of tiny keys, whose objects take far more heap than their bytes.
    private static final long KEY_OVERHEAD_BYTES = 32;

    private final ReadView view;
    private final ResponseHeaders headers;
    private final Caller caller;

    /// Creates an executor that reads from `view` and creates response headers with `headers`. The
    /// calling code closes the view.
    ///
    /// @param caller the client; a read that the view's users and roles do not permit it throws a
    ///     [RefusalException]
    public QueryExecutor(ReadView view, ResponseHeaders headers, Caller caller) {
        this.view = view;
        this.headers = headers;
        this.caller = caller;
    }

    /// Creates an executor for an anonymous client, which may read keys only while authentication
    /// is disabled.
    public QueryExecutor(ReadView view, ResponseHeaders headers) {
        this(view, headers, Caller.UNKNOWN);
    }

    /// Creates an executor for an anonymous client, with response headers that contain only
    /// revisions.
    public QueryExecutor(ReadView view) {
        this(view, ResponseHeaders.REVISION_ONLY);
    }

    /// Executes a Range request.
    ///
    /// @throws RefusalException if the revision is compacted or in the future
    public RangeResponse range(int keyspace, RangeRequest request) {
        return Objects.requireNonNull(range(keyspace, request, Long.MAX_VALUE));
    }

    /// Executes a Range request, or returns null if the response needs more than `bytesMax` of
    /// memory.
    public @Nullable RangeResponse range(int keyspace, RangeRequest request, long bytesMax) {
        requirePermitted(keyspace, request);
        KeyReader reader = view.keyspace(keyspace);
        requireReadable(reader, request.getRevision());
        return RangeReader.readWithin(reader, request, headers.at(reader.revision()), bytesMax);
    }

    /// Executes a Range request without blocking on disk I/O. Returns null if a disk read is
    /// needed.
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

    /// Executes a Range request and returns a response that is produced in parts. The range is
    /// scanned once in advance to compute the size of the response.
    ///
    /// @param sortBytesMax the heap that a sort may use
    /// @param stopped polled during scans; once it returns true, reading throws
    ///     [ReadStoppedException]
    /// @throws RefusalException if the revision is compacted or in the future
    /// @throws ResponseTooLargeException if there is too much data to sort
    public LongAnswer longRange(
            int keyspace, RangeRequest request, long sortBytesMax, BooleanSupplier stopped) {
        requirePermitted(keyspace, request);
        KeyReader reader = new StoppableReader(view.keyspace(keyspace), stopped);
        requireReadable(reader, request.getRevision());
        return KeyValueAnswer.ofRange(
                headers.at(reader.revision()), RangeSource.of(reader, request, sortBytesMax));
    }

    /// Reconstructs, in parts, the response to a write that was applied without building one
    /// ([Outcome.Unanswered]). Permissions are not checked again, because the write was authorized.
    ///
    /// @param command a Put, DeleteRange or Txn command
    /// @param before the newest revision before the command
    /// @param sortBytesMax the heap that the sorts of all ranges may use together
    /// @param stopped as in [#longRange]
    /// @throws RefusalException if data that the response needs has been compacted
    /// @throws ResponseTooLargeException if there is too much data to sort
    public LongAnswer applied(
            int keyspace,
            Command command,
            long before,
            long sortBytesMax,
            BooleanSupplier stopped) {
        if (!view.keyspaces().get(keyspace).isResident()) {
            // The write was applied, so it must not be reported as fenced.
            throw new RefusalException(Refusal.ANSWER_LOST);
        }
        KeyReader reader = new StoppableReader(view.keyspace(keyspace), stopped);
        try {
            return AppliedAnswer.of(reader, command, before, headers, sortBytesMax);
        } catch (ResponseTooLargeException e) {
            throw e.ofApplied();
        }
    }

    /// Executes a RangeStream request and returns its chunks, each read on demand. Only the last
    /// chunk has the header, `more` and `count`.
    ///
    /// @param chunkBytes the target size of a chunk
    /// @throws RefusalException if the revision is compacted or in the future
    public Iterator<RangeResponse> rangeStream(int keyspace, RangeRequest request, int chunkBytes) {
        requirePermitted(keyspace, request);
        KeyReader reader = view.keyspace(keyspace);
        requireReadable(reader, request.getRevision());
        return new RangeChunks(reader, request, chunkBytes, headers.at(reader.revision()));
    }

    /// Executes a read-only transaction, as defined by [RequestChecks#isReadOnly(TxnRequest)].
    ///
    /// @throws RefusalException if a revision in the chosen branch is compacted or in the future
    public TxnResponse readOnlyTxn(int keyspace, TxnRequest request) {
        return Objects.requireNonNull(readOnlyTxn(keyspace, request, Long.MAX_VALUE));
    }

    /// Executes a read-only transaction, or returns null if the response needs more than `bytesMax`
    /// of memory.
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
            left -= answer.getSerializedSize() + answer.getKvsCount() * KEY_OVERHEAD_BYTES;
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

    /// Executes a read-only transaction and returns a response that is produced in parts, as
    /// [#longRange] does for a Range request.
    ///
    /// @param sortBytesMax the heap that the sorts of all ranges may use together
    /// @param stopped as in [#longRange]
    /// @throws RefusalException if a revision in the chosen branch is compacted or in the future
    /// @throws ResponseTooLargeException if there is too much data to sort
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

    /// Executes a HashKV request. Revision 0 means the newest revision. A negative revision hashes
    /// no records.
    ///
    /// Key permissions are not checked: a client that may request the hash may know about the whole
    /// keyspace.
    ///
    /// @throws RefusalException if the revision is compacted or in the future
    public HashKVResponse hashKv(int keyspace, long revision) {
        return hashKv(keyspace, revision, () -> false);
    }

    /// Executes a HashKV request like [#hashKv(int, long)], but can be cancelled through `stopped`.
    ///
    /// @throws ReadStoppedException once `stopped` returns true
    public HashKVResponse hashKv(int keyspace, long revision, BooleanSupplier stopped) {
        requireServing(keyspace);
        requireReadable(view.keyspace(keyspace), revision);
        return KeyspaceHash.compute(view, keyspace, revision, headers, stopped);
    }

    /// Executes a Hash request. The hash covers the newest keys with their history, the leases and
    /// the alarms. Replicas that have applied the same entries return the same hash.
    ///
    /// @throws ReadStoppedException once `stopped` returns true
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
        requireOpen(keyspace);
        AuthState auth = view.auth(keyspace);
        if (auth.enabled()) {
            require(caller.permissions(auth).read(request.getKey(), request.getRangeEnd()));
        }
    }

    private void requirePermitted(int keyspace, TxnRequest request) {
        requireOpen(keyspace);
        AuthState auth = view.auth(keyspace);
        if (auth.enabled()) {
            // A read-only transaction attaches no key to a lease.
            require(caller.permissions(auth).txn(request, (_, _) -> true));
        }
    }

    /// Checks that a keyspace belongs to this group, and is not being imported. The copy of a running etcd passes
    /// while it holds a state that etcd has had.
    ///
    /// @throws RefusalException otherwise
    public void requireServing(int keyspace) {
        Keyspace state = view.keyspaces().get(keyspace);
        if (!state.isResident()) {
            throw new RefusalException(Refusal.FENCED);
        }
        if (state.isAdopting() ? state.isIncomplete() : state.isArriving()) {
            throw new RefusalException(
                    state.isAdopting() ? Refusal.COPY_INCOMPLETE : Refusal.ARRIVING);
        }
    }

    /// Checks like [#requireServing], and that the keyspace is not the empty rest of a cancelled adoption.
    public void requireOpen(int keyspace) {
        requireServing(keyspace);
        require(view.keyspaces().get(keyspace).isClosedCopy() ? Refusal.COPY_CANCELLED : null);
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
