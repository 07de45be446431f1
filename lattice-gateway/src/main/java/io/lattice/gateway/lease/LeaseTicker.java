package io.lattice.gateway.lease;

import io.lattice.proto.command.Command;
import io.lattice.proto.command.LeaseTick;
import io.lattice.proto.command.LeaseTicked;
import io.lattice.proto.command.Proposal;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.polls.PeriodicTask;
import io.lattice.raft.ratis.RaftView;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.raft.write.Proposer;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.keyspace.LeaseClock;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.txn.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Proposes lease ticks while this node is the leader. A tick is a Raft command that advances the
/// replicated clock by which leases expire; see [TickMeter]. Ticks are proposed while leases exist,
/// or while a sweep is unfinished. A sweep is a large deletion, such as that of a revoked lease's
/// keys, which clients see at once but which later ticks write in steps. At most one tick is in
/// flight.
///
/// A scheduler thread polls whether a tick is due. It polls less often when none can be due, that
/// is, on a follower, without leases, or while the clock rests. While expired leases wait to be
/// revoked, it polls again as soon as a tick is applied. If only key deletions remain, which clients
/// cannot observe, it waits for the next regular poll so that other commands can run in between.
///
/// Polls never run on the apply thread, which completes the ticks, because proposing may submit
/// immediately and submitting may block. An instance is started once and stopped once.
public final class LeaseTicker implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LeaseTicker.class);
    private static final Duration TICKING_PAUSE = Duration.ofMillis(20);
    private static final Duration AFTER_CHANGE = Duration.ofMillis(100);
    private static final Duration IDLE_PAUSE = Duration.ofSeconds(1);

    private final GroupHandle group;

    private final TickMeter meter = new TickMeter();
    private final PeriodicTask polling;

    /// Used only by the poll.
    private Duration pause = TICKING_PAUSE;

    private volatile Sighting lastTick = new Sighting(-1, 0);

    /// The time at which a poll first saw a tick.
    private record Sighting(long number, long nanos) {}

    /// Creates the ticker for one group.
    ///
    /// @param scheduler runs the polls; shared by all groups
    /// @param died called if ticking fails unexpectedly, in which case leases would never expire
    public LeaseTicker(
            GroupHandle group, ScheduledExecutorService scheduler, Consumer<Throwable> died) {
        this.group = group;
        this.polling = new PeriodicTask(scheduler, () -> pause, this::poll, died);
    }

    /// Starts polling.
    public void start() {
        group.proposer().beginEntriesWith(this::prelude);
        group.pollAfterChanges(polling, AFTER_CHANGE);
        polling.start();
    }

    /// Returns for how long a clock has rested at least, as this node has seen it.
    long restedMs(LeaseClock clock) {
        Sighting seen = lastTick;
        long ageMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - seen.nanos);
        return seen.number == clock.ticks() && group.store().areLeasesCalm(clock)
                ? Math.min(ageMs, TickMeter.REST_MS)
                : 0;
    }

    /// Tells the meter of a term in which this node is a ready leader, and so has applied all earlier entries.
    private void lead(long term) {
        if (meter.hasBegun(term)) {
            return;
        }
        try (ReadView view = group.store().view()) {
            long restedMs = restedMs(view.leaseClock());
            meter.begin(System.nanoTime(), term, view.leaseClock(), restedMs);
        } catch (StoreUnavailableException e) {
            LOG.debug("this node no longer leads", e);
        }
    }

    private @Nullable Command prelude(long term, List<Proposal> proposals) {
        for (Proposal proposal : proposals) {
            for (Command command : proposal.getCommandsList()) {
                if (maySetDeadline(command)) {
                    lead(term);
                    LeaseTick tick = meter.beforeDeadline(System.nanoTime());
                    return tick == null ? null : commandOf(tick);
                }
            }
        }
        return null;
    }

    private static boolean maySetDeadline(Command command) {
        return switch (command.getOperationCase()) {
            case LEASE_GRANT, LEASE_RENEW, IMPORT_STEP, RESIDENCE_STEP, OPERATION_NOT_SET -> true;
            case ADOPTION_STEP -> command.getAdoptionStep().hasAppend();
            case PUT,
                    DELETE_RANGE,
                    TXN,
                    COMPACT,
                    LEASE_REVOKE,
                    LEASE_TICK,
                    ALARM,
                    AUTH,
                    BACKUP_MARK,
                    PUBLISH_MEMBER,
                    CHANGE_MEMBERS,
                    RAISE_LEVEL ->
                    false;
        };
    }

    private static Command commandOf(LeaseTick tick) {
        return Command.newBuilder().setLeaseTick(tick).build();
    }

    /// Proposes a tick if one is due.
    private void poll() {
        pause = IDLE_PAUSE;
        try {
            StateStore store = group.store();
            long term = leaderTerm();
            lead(term);
            boolean needed;
            LeaseClock clock;
            try (ReadView view = store.view()) {
                needed = store.leaseCount() > 0 || view.isSweeping();
                clock = view.leaseClock();
                if (view.isSweeping()) {
                    meter.endRest(System.nanoTime());
                }
            }
            long now = System.nanoTime();
            if (clock.ticks() != lastTick.number) {
                lastTick = new Sighting(clock.ticks(), now);
            }
            LeaseTick tick = meter.next(now, term, needed, clock);
            if (tick != null) {
                group.proposer().propose(commandOf(tick), new Applied());
            }
            if (term >= 0 && needed) {
                pause = TICKING_PAUSE.plusNanos(meter.restLeftNanos(now));
            }
        } catch (StoreUnavailableException e) {
            // Either a snapshot is being installed, so this node is not the leader, or the node is
            // stopping.
            LOG.debug("not ticking", e);
        }
    }

    /// Returns the term in which this node believes it is the leader, or -1. The term is read
    /// before and after the leadership check, so that the result applies to that term.
    private long leaderTerm() {
        RaftView raft = group.view();
        long term = raft.term();
        return raft.isReadyLeader() && raft.term() == term ? term : -1;
    }

    /// Stops polling. The proposer is responsible for ending a tick that is in flight.
    @Override
    public void close() {
        polling.stop();
    }

    private final class Applied implements Proposer.Completion {
        @Override
        public void done(Outcome outcome) {
            LeaseTicked result =
                    outcome instanceof Outcome.Applied(LeaseTicked ticked, _)
                            ? ticked
                            : LeaseTicked.getDefaultInstance();
            meter.ticked(System.nanoTime(), result);
            if (result.getMore()) {
                polling.runNow();
            }
        }

        @Override
        public void failed(ProposalFailure failure) {
            LOG.debug("a lease tick was not applied: {}", failure);
            switch (failure) {
                case TOO_MANY_REQUESTS, FENCED, STOPPED -> meter.refused();
                case TIMED_OUT, LEADER_LOST, NOT_ON_ALL_VOTERS -> meter.lost();
            }
        }
    }
}
