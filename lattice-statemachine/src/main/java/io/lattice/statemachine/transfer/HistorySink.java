package io.lattice.statemachine.transfer;

import io.lattice.proto.history.HistoryRecord;
import java.io.IOException;

/// Receives the records of a history in order.
@FunctionalInterface
public interface HistorySink {

    /// Receives the next record.
    void accept(HistoryRecord record) throws IOException;
}
