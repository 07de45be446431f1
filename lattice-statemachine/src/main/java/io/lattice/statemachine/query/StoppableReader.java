package io.lattice.statemachine.query;

import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.KeyReader;
import io.lattice.statemachine.mvcc.KeyRecord;
import io.lattice.statemachine.txn.ForwardingReader;
import java.util.List;
import java.util.function.BooleanSupplier;

/// A key reader that makes the scans of another reader cancellable. It polls a stop condition for
/// each key and throws [ReadStoppedException] once the condition is true.
final class StoppableReader extends ForwardingReader {
    private final BooleanSupplier stopped;

    StoppableReader(KeyReader reader, BooleanSupplier stopped) {
        super(reader);
        this.stopped = stopped;
    }

    @Override
    public void scan(KeyRange range, long revision, KeyReader.Sink sink) {
        reader.scan(range, revision, stoppable(sink));
    }

    @Override
    public void scanWithoutValues(KeyRange range, long revision, KeyReader.Sink sink) {
        reader.scanWithoutValues(range, revision, stoppable(sink));
    }

    @Override
    public List<KeyRecord> withValues(List<KeyRecord> found) {
        requireWanted();
        return reader.withValues(found);
    }

    private KeyReader.Sink stoppable(KeyReader.Sink sink) {
        return (key, record) -> {
            requireWanted();
            return sink.accept(key, record);
        };
    }

    private void requireWanted() {
        if (stopped.getAsBoolean()) {
            throw new ReadStoppedException();
        }
    }
}
