package io.lattice.statemachine.txn;

import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.KeyReader;
import org.jspecify.annotations.Nullable;

/// Memory for the answers to the commands of one log entry, which exist until they are sent. What is applied doesn't depend on
/// it. Apply thread only.
public final class ResponseBudget {
    /// More is made while its client takes it, so that applying isn't held up by it.
    private static final long COMMAND_BYTES_MAX = 2 << 20;

    private static final long ENTRY_BYTES_MAX = 16 << 20;

    /// Keys that one command's response may scan here, which takes about a millisecond.
    private static final int COMMAND_KEYS_MAX = 2_000;

    private int scannedKeys;
    private long taken;
    private long takenBefore;
    private boolean exceeded;

    /// Takes room for a key; false if there isn't enough. Then the command's answer is given up.
    private boolean take(long bytes) {
        long after = taken + bytes;
        exceeded |= after > ENTRY_BYTES_MAX || after - takenBefore > COMMAND_BYTES_MAX;
        taken = exceeded ? taken : after;
        return !exceeded;
    }

    /// Ends a command and says whether its answer had to be given up. The next one may have a smaller answer.
    public boolean endCommand() {
        boolean was = exceeded;
        taken = was ? takenBefore : taken;
        takenBefore = taken;
        exceeded = false;
        scannedKeys = 0;
        return was;
    }

    /// The same reader for building an answer: it stops where there is no more room.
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
