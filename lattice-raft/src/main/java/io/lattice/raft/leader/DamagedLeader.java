package io.lattice.raft.leader;

import io.lattice.raft.ratis.RaftView;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// Ends the leadership of a member whose store is damaged, if the handover of a sick leader has not
/// done so. That handover is off without `raft.compare_health`, and needs a healthy successor. Ratis
/// also refuses it while a new member waits for a snapshot, which a damaged leader never sends.
///
/// Used by the Raft ticker.
public final class DamagedLeader {
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(2);

    /// The pause between two attempts, in which a follower that lags can catch up.
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final RaftView view;
    private final Leadership leadership;
    private final BooleanSupplier damaged;
    private long dueNanos = System.nanoTime();

    /// Creates the check of one member.
    ///
    /// @param damaged reports whether the member's store is damaged
    public DamagedLeader(RaftView view, Leadership leadership, BooleanSupplier damaged) {
        this.view = view;
        this.leadership = leadership;
        this.damaged = damaged;
    }

    /// Transfers the leadership or steps down if that is due. The only voter keeps leading.
    public void tick(long now) {
        if (!damaged.getAsBoolean() || !view.leads() || view.voters().all().size() < 2) {
            dueNanos = now + PATIENCE_NANOS;
        } else if (now - dueNanos >= 0) {
            dueNanos = now + RETRY_NANOS;
            leadership.handOver("its store is damaged");
        }
    }
}
