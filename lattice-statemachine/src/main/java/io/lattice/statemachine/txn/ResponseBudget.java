package io.lattice.statemachine.txn;

import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.KeyReader;
import org.jspecify.annotations.Nullable;

/// Limits the memory used by the responses to the commands of one log entry, which stay in memory
/// until they are sent. An entry can hold many commands. Their responses may take 16 MiB together,
/// and each may take 2 MiB and scan 2,000 keys.
///
/// If a command exceeds the budget, its response is abandoned and must be reconstructed later, off
/// the apply thread. The budget never affects what is applied. Used only on the apply thread.
public final class ResponseBudget {
    /// Limit for one command. A larger response is produced while its client reads it, so that it
    /// does not delay the apply thread.
    private static final long COMMAND_BYTES_MAX = 2 << 20;

    private static final long ENTRY_BYTES_MAX = 16 << 20;

    /// Keys that one command's response may scan here, which takes about a millisecond.
    private static final int COMMAND_KEYS_MAX = 2_000;

    private int scannedKeys;
    private long taken;
    private long takenBefore;
    private boolean exceeded;

    /// Reserves memory for a key. Returns false if the budget is exceeded, which abandons the
    /// command's response.
    private boolean take(long bytes) {
        long after = taken + bytes;
        exceeded |= after > ENTRY_BYTES_MAX || after - takenBefore > COMMAND_BYTES_MAX;
        taken = exceeded ? taken : after;
        return !exceeded;
    }

    /// Ends a command and returns whether its response was abandoned. The next command can still
    /// get a response if that fits.
    public boolean endCommand() {
        boolean was = exceeded;
        taken = was ? takenBefore : taken;
        takenBefore = taken;
        exceeded = false;
        scannedKeys = 0;
        return was;
    }

    /// Wraps a reader for building a response. The wrapper stops reading once the budget is
    /// exceeded.
    KeyReader bound(KeyReader reader) {
        return new Bounded(reader);
    }

    private final class Bounded extends ForwardingReader {
        Bounded(KeyReader reader) {
            super(reader);
        }

        @Override
        public byte @Nullable [] get(byte[] key, long revision) {
            byte[] record = exceeded ? null : super.get(key, revision);
            return record != null && take(record.length) ? record : null;
        }

        @Override
        public void scan(KeyRange range, long revision, KeyReader.Sink sink) {
            if (exceeded) {
                return;
            }
            super.scan(
                    range,
                    revision,
                    (key, record) -> {
                        exceeded |= !range.isSingle() && ++scannedKeys > COMMAND_KEYS_MAX;
                        return take(key.length + (long) record.length) && sink.accept(key, record);
                    });
        }

        @Override
        public long count(KeyRange range, long revision) {
            return exceeded ? 0 : super.count(range, revision);
        }
    }
}
