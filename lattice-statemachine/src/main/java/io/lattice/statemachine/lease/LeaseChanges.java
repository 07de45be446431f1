package io.lattice.statemachine.lease;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/// Collects the ids of the leases of one keyspace that are granted, renewed or revoked, until it is
/// closed. It may miss changes of the log entry that was being applied when it was opened.
///
/// The apply thread adds ids, and one other thread takes them.
public final class LeaseChanges implements AutoCloseable {
    private final int keyspace;
    private final Consumer<LeaseChanges> onClose;

    /// For each changed lease, the index of the last log entry before its latest change.
    private final Map<Long, Long> changedAfter = new ConcurrentHashMap<>();

    LeaseChanges(int keyspace, Consumer<LeaseChanges> onClose) {
        this.keyspace = keyspace;
        this.onClose = onClose;
    }

    void add(LeaseId lease, long indexBefore) {
        if (lease.keyspace() == keyspace) {
            changedAfter.put(lease.id(), indexBefore);
        }
    }

    /// Returns the changed leases. Those that a later entry than `appliedIndex` has changed are
    /// returned again by the next call.
    public List<Long> take(long appliedIndex) {
        List<Long> ids = new ArrayList<>();
        changedAfter.forEach((id, indexBefore) -> {
            ids.add(id);
            if (indexBefore < appliedIndex) {
                changedAfter.remove(id, indexBefore);
            }
        });
        return ids;
    }

    @Override
    public void close() {
        onClose.accept(this);
    }
}
