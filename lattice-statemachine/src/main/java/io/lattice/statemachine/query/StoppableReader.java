package io.lattice.statemachine.query;

import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.KeyReader;
import io.lattice.statemachine.txn.ForwardingReader;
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
        super.scan(
                range,
                revision,
                (key, record) -> {
                    if (stopped.getAsBoolean()) {
                        throw new ReadStoppedException();
                    }
                    return sink.accept(key, record);
                });
    }
}
