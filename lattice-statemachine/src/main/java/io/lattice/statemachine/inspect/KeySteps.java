package io.lattice.statemachine.inspect;

import io.lattice.proto.inspect.ScanPosition;
import io.lattice.statemachine.mvcc.KeyReader;
import io.lattice.statemachine.mvcc.RecordCodec;
import org.jspecify.annotations.Nullable;

/// Passes the records of a scan on for as long as a page's budget lasts, and remembers where the next
/// page begins.
final class KeySteps implements KeyReader.Sink {
    private final PageBudget budget;
    private final KeyReader.Sink sink;
    private byte @Nullable [] unread;

    KeySteps(PageBudget budget, KeyReader.Sink sink) {
        this.budget = budget;
        this.sink = sink;
    }

    @Override
    public boolean accept(byte[] key, byte[] record) {
        return skip(key) && sink.accept(key, record);
    }

    @Override
    public boolean skip(byte[] key) {
        if (!budget.admits()) {
            unread = key;
        }
        return unread == null;
    }

    /// Returns where the next page begins, or null if the budget has not ended the scan.
    @Nullable ScanPosition next(long snapshot) {
        return unread == null
                ? null
                : ScanPosition.newBuilder()
                        .setSnapshot(snapshot)
                        .setKey(RecordCodec.userKey(unread))
                        .build();
    }
}
