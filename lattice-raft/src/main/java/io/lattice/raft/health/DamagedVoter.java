package io.lattice.raft.health;

import io.lattice.raft.leader.Leadership;
import io.lattice.raft.ratis.RaftView;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// Keeps a member whose store is damaged from leading, also without `raft.compare_health`.
///
/// Such a member stands for election only if no healthy voter can win, as when it alone has the newest
/// entries. It then only passes on its log, and hands over as soon as a healthy voter has that log.
///
/// The Raft ticker calls [#tick]. Any thread may call [#mayStand].
public final class DamagedVoter {
    /// How long a damaged leader waits for a healthy follower to catch up. It then steps down anyway,
    /// because that follower may need a snapshot, which a damaged leader never sends.
    private static final long CATCH_UP_NANOS = TimeUnit.SECONDS.toNanos(10);

    /// The pause between two attempts to hand over.
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(2);

    /// After this many election timeouts without a leader, the member no longer trusts the others to
    /// win. Their reports may be absent, and do not give the terms of their last entries.
    private static final int LEADERLESS_TIMEOUTS = 8;

    private final RaftView view;
    private final Leadership leadership;
    private final GroupHealth health;
    private final BooleanSupplier unfit;
    private final long leaderlessNanosMax;

    private volatile long leaderlessSinceNanos = System.nanoTime();
    private long leadingSinceNanos = System.nanoTime();
    private long attemptNanos = System.nanoTime();

    /// Creates the check of one member.
    ///
    /// @param unfit reports whether the member's store is damaged and the group has another voter
    public DamagedVoter(
            RaftView view,
            Leadership leadership,
            GroupHealth health,
            BooleanSupplier unfit,
            Duration electionTimeoutMax) {
        this.view = view;
        this.leadership = leadership;
        this.health = health;
        this.unfit = unfit;
        this.leaderlessNanosMax = LEADERLESS_TIMEOUTS * electionTimeoutMax.toNanos();
    }

    /// Returns whether the member may ask for votes.
    public boolean mayStand() {
        return !unfit.getAsBoolean()
                || health.isNeededAsLeader()
                || System.nanoTime() - leaderlessSinceNanos >= leaderlessNanosMax;
    }

    /// Transfers the leadership or steps down if that is due.
    public void tick(long now) {
        boolean damaged = unfit.getAsBoolean();
        if (!damaged || view.leader() != null || health.lacksMajority()) {
            leaderlessSinceNanos = now;
        }
        if (!damaged || !view.leads()) {
            leadingSinceNanos = now;
            attemptNanos = now;
        } else if (now - attemptNanos >= 0
                && (hasSuccessor() || now - leadingSinceNanos >= CATCH_UP_NANOS)) {
            attemptNanos = now + RETRY_NANOS;
            leadership.handOver("its store is damaged");
        }
    }

    private boolean hasSuccessor() {
        return view.hasCommittedInTerm()
                && leadership.othersThatKeepUp().stream().anyMatch(id -> !health.isDamaged(id));
    }
}
