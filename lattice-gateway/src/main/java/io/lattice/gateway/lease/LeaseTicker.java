package io.lattice.gateway.lease;

import io.lattice.proto.command.Command;
import io.lattice.proto.command.LeaseTick;
import io.lattice.proto.command.LeaseTicked;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.ratis.RaftView;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.raft.write.Proposer;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.keyspace.LeaseClock;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.txn.Outcome;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Proposes ticks while this node leads and there are leases, or keys of revoked ones to be deleted; see [TickMeter]. One is
/// under way at a time.
///
/// Started and stopped once. A thread of its own looks whether a tick is due, less often while none can be: on a follower, and
/// without leases. While ended leases wait to be revoked, it looks again as soon as a tick is applied; while only keys wait to be
/// deleted, which nobody sees, at the next look, so that other commands come in between. Not the thread that completes ticks,
/// which applies the log: proposing may submit at once, and submitting may block.
public final class LeaseTicker implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LeaseTicker.class);
    private static final long POLL_MS = 20;
    private static final long IDLE_LOOK_MS = 100;

    private final GroupHandle group;
    private final Consumer<Throwable> died;
    private final TickMeter meter = new TickMeter();
    private final ScheduledExecutorService scheduler;

    /// Held while a look is taken: a further tick may be due at once.
    private final ReentrantLock polling = new ReentrantLock();

    private volatile boolean stopping;

    /// @param scheduler shared by all groups
    /// @param died told if ticking fails for a reason that nobody expects: leases would never end
    public LeaseTicker(
            GroupHandle group, ScheduledExecutorService scheduler, Consumer<Throwable> died) {
        this.group = group;
        this.scheduler = scheduler;
        this.died = died;
    }

    /// Begins to tick.
    public void start() {
        lookAfter(POLL_MS);
    }

    private void lookAfter(long millis) {
        if (stopping) {
            return;
        }
        try {
            var _ =
                    scheduler.schedule(
                            () -> lookAfter(poll() ? POLL_MS : IDLE_LOOK_MS),
                            millis,
                            TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("the ticker is stopping", e);
        }
    }

    /// Proposes a tick if one is due, and returns whether one will be.
    private boolean poll() {
        polling.lock();
        try {
            StateStore store = group.store();
            long term = leaderTerm();
            boolean needed;
            LeaseClock clock;
            try (ReadView view = store.view()) {
                needed = store.leaseCount() > 0 || view.isSweeping();
                clock = view.leaseClock();
            }
            LeaseTick tick = meter.next(System.nanoTime(), term, needed, clock);
            if (tick != null) {
                group.proposer()
                        .propose(Command.newBuilder().setLeaseTick(tick).build(), new Applied());
            }
            return term >= 0 && needed;
        } catch (StoreUnavailableException e) {
            // A snapshot is being installed, so this node doesn't lead; or it stops.
            LOG.debug("not ticking", e);
        } catch (RuntimeException | Error e) {
            // The division closes under our feet when the node stops.
            if (!stopping) {
                died.accept(e);
            }
        } finally {
            polling.unlock();
        }
        return false;
    }

    private void lookNow() {
        try {
            scheduler.execute(() -> {
                var _ = poll();
            });
        } catch (RejectedExecutionException e) {
            LOG.debug("the ticker is stopping", e);
        }
    }

    /// The term in which this node leads, as far as it knows, or -1. The term is read on both sides of the question, so that
    /// the answer is for that term.
    private long leaderTerm() {
        RaftView raft = group.view();
        long term = raft.term();
        return raft.isReadyLeader() && raft.term() == term ? term : -1;
    }

    /// Stops. What is under way is the proposer's to end.
    @Override
    public void close() {
        stopping = true;
    }

    private final class Applied implements Proposer.Completion {
        @Override
        public void done(Outcome outcome) {
            LeaseTicked result =
                    outcome instanceof Outcome.Applied(LeaseTicked ticked, _)
                            ? ticked
                            : LeaseTicked.getDefaultInstance();
            meter.ticked(System.nanoTime(), result);
            if (result.getMore() && !stopping) {
                lookNow();
            }
        }

        @Override
        public void failed(ProposalFailure failure) {
            LOG.debug("a lease tick was not applied: {}", failure);
            switch (failure) {
                case TOO_MANY_REQUESTS, STOPPED -> meter.refused();
                case TIMED_OUT, LEADER_LOST, NOT_ON_ALL_VOTERS -> meter.lost();
            }
        }
    }
}
