package io.lattice.statemachine.txn;

import io.lattice.proto.etcdserverpb.Compare;
import io.lattice.proto.etcdserverpb.Compare.CompareTarget;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.KeyReader;
import io.lattice.statemachine.mvcc.WriteTxn;
import io.lattice.statemachine.storage.KeyCodec;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Estimates the work of applying a transaction, so that the gateway (the layer that serves etcd's
/// API) can delay or refuse an expensive one before it reaches the log. Commands are applied one at
/// a time, so an expensive transaction delays all later writes of its Raft group. One unit is one
/// scanned key or one KiB read, which takes about half a microsecond. Both branches count, since
/// the state may change before the transaction is applied.
///
/// The estimate has no effect on the result of applying the transaction. An instance is used by one
/// thread at a time.
public final class TxnWork {
    private static final int BYTES_PER_UNIT = 1 << 10;
    private static final int LOOKUP_UNITS = 4;
    private static final int PUT_UNITS = 10;
    private static final int SEEK_UNITS = 16;

    /// A count scans parts of two blocks of keys.
    private static final int COUNT_UNITS = 128;

    /// A range steps over the keys and deleted ranges that earlier operations have touched.
    private static final int STEPS_PER_UNIT = 8;

    private final TxnRequest request;
    private int operations;
    private int puts;
    private int ranges;
    private int rangeDeletes;
    private boolean comparesRange;
    private boolean dependsOnData;
    private boolean attachesToLease;

    /// Examines the request, without reading the store.
    public TxnWork(TxnRequest request) {
        this.request = request;
        NestedTxns.walk(request, this::count, this::count);
    }

    private void count(Compare compare) {
        operations++;
        comparesRange |= !compare.getRangeEnd().isEmpty();
        dependsOnData |= comparesRange || compare.getTarget() == CompareTarget.VALUE;
    }

    private void count(RequestOp operation) {
        operations++;
        puts += operation.hasRequestPut() ? 1 : 0;
        attachesToLease |= operation.getRequestPut().getLease() != 0;
        ranges += operation.getRequestRange().getRangeEnd().isEmpty() ? 0 : 1;
        rangeDeletes += operation.getRequestDeleteRange().getRangeEnd().isEmpty() ? 0 : 1;
        dependsOnData |= ranges + rangeDeletes > 0 || operation.getRequestPut().getIgnoreValue();
    }

    /// Returns the number of compares and operations, in both branches and through all nesting.
    public int operations() {
        return operations;
    }

    /// Returns whether the transaction scans ranges, compares values or writes stored values again.
    public boolean dependsOnData() {
        return dependsOnData;
    }

    /// Returns whether the transaction compares, reads or deletes a range, which may hold any number of keys.
    public boolean hasRanges() {
        return comparesRange || ranges + rangeDeletes > 0;
    }

    /// Returns whether a put of the transaction names a lease.
    public boolean attachesToLease() {
        return attachesToLease;
    }

    /// Returns the work that follows from the request alone.
    public long fixedUnits() {
        long intervals = (long) ranges + rangeDeletes;
        return (long) puts * PUT_UNITS
                + (long) (operations - puts) * LOOKUP_UNITS
                + intervals * (operations - ranges) / STEPS_PER_UNIT;
    }

    /// Estimates the work in the reader's state by performing the transaction's reads. Stops soon
    /// after the work exceeds the limit. May block on disk I/O.
    ///
    /// @param elapsedUnits supplies the CPU time used so far, in units. It accounts for entries
    ///     that a scan skips without returning them, such as deleted keys
    public long estimate(KeyReader reader, long limit, LongSupplier elapsedUnits) {
        DryRun run = new DryRun(reader, limit, elapsedUnits);
        if (!run.isOver()) {
            var _ = RangeCompares.failed(run, request);
            NestedTxns.walk(request, run::compare, run::execute);
        }
        return run.units();
    }

    /// A reader that adds up what is read through it, and reads nothing more beyond the limit.
    private final class DryRun extends ForwardingReader {
        private final long limit;
        private final LongSupplier elapsedUnits;

        /// Enforces the same response budget as the apply thread, so both stop reading at the same
        /// point.
        private final KeyReader forResponse = new ResponseBudget().bound(this);

        private long counted = fixedUnits();
        private long elapsed;

        DryRun(KeyReader stored, long limit, LongSupplier elapsedUnits) {
            super(stored);
            this.limit = limit;
            this.elapsedUnits = elapsedUnits;
        }

        long units() {
            return Math.max(counted, elapsed);
        }

        boolean isOver() {
            return units() > limit;
        }

        void compare(Compare compare) {
            if (compare.getRangeEnd().isEmpty() && compare.getTarget() == CompareTarget.VALUE) {
                var _ = get(KeyCodec.current(keyspace(), compare.getKey()), revision());
            }
        }

        void execute(RequestOp operation) {
            switch (operation.getRequestCase()) {
                case REQUEST_RANGE -> range(operation.getRequestRange());
                case REQUEST_PUT -> put(operation.getRequestPut());
                case REQUEST_DELETE_RANGE -> delete(operation.getRequestDeleteRange());
                case REQUEST_TXN, REQUEST_NOT_SET -> {}
            }
        }

        private void range(RangeRequest range) {
            if (TxnExecutor.checkRevision(this, range) == null) {
                var _ = RangeReader.read(forResponse, range, ResponseHeader.getDefaultInstance());
            }
        }

        private void put(PutRequest put) {
            if (put.getIgnoreValue()) {
                byte[] record = get(KeyCodec.current(keyspace(), put.getKey()), revision());
                counted += record == null ? 0 : (long) PUT_UNITS * record.length / BYTES_PER_UNIT;
            } else if (put.getPrevKv()) {
                var _ = forResponse.get(KeyCodec.current(keyspace(), put.getKey()), revision());
            }
        }

        private void delete(DeleteRangeRequest delete) {
            KeyRange range = KeyRange.of(keyspace(), delete.getKey(), delete.getRangeEnd());
            if (delete.getPrevKv()) {
                forResponse.scan(range, revision(), (_, _) -> true);
            }
            if (!range.isSingle()) {
                int[] keys = {0};
                scanHeaders(range, (_, _) -> ++keys[0] < WriteTxn.TOLD_MAX);
            }
        }

        @Override
        public byte @Nullable [] get(byte[] key, long revision) {
            byte[] record = isOver() ? null : super.get(key, revision);
            counted += record == null ? 0 : record.length / BYTES_PER_UNIT;
            return record;
        }

        @Override
        public void scan(KeyRange range, long revision, KeyReader.Sink sink) {
            timed(SEEK_UNITS, () -> reader.scan(range, revision, counting(sink)));
        }

        @Override
        public void scanHeaders(KeyRange range, KeyReader.Sink sink) {
            timed(SEEK_UNITS, () -> reader.scanHeaders(range, counting(sink)));
        }

        /// Returns 0: the response of a dry run is discarded.
        @Override
        public long count(KeyRange range, long revision) {
            timed(
                    COUNT_UNITS,
                    () -> {
                        var _ = reader.count(range, revision);
                    });
            return 0;
        }

        private void timed(int units, Runnable read) {
            if (!isOver()) {
                counted += units;
                read.run();
                elapsed = elapsedUnits.getAsLong();
            }
        }

        private KeyReader.Sink counting(KeyReader.Sink sink) {
            return (key, record) -> {
                counted += 1 + (key.length + record.length) / BYTES_PER_UNIT;
                return !isOver() && sink.accept(key, record);
            };
        }
    }
}
