package io.lattice.raft.write;

import io.lattice.statemachine.apply.LogPosition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/// Keeps what followers are to be told.
final class FakeNotifier implements CommitNotifier {
    /// Whether followers have everything on disk.
    volatile boolean stored;

    final List<LogPosition> announced = Collections.synchronizedList(new ArrayList<>());

    @Override
    public boolean leaveToAnswer(String raftId, long index) {
        return stored;
    }

    @Override
    public void tellAll(LogPosition committed) {
        announced.add(committed);
    }
}
