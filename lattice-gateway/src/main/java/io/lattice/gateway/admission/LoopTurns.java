package io.lattice.gateway.admission;

import io.netty.util.concurrent.FastThreadLocal;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Shares the time of one event loop between clients, however many connections and streams each has
/// on it. In each round, a client may use the loop for [#TURN_NANOS]. Its further work waits for the next
/// round, in arrival order. A round ends as soon as the loop has polled its sockets, so a lone client
/// still gets the whole loop.
///
/// Each connection and each stream has at most one task waiting here. Confined to the event loop.
public final class LoopTurns {
    public static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /// A client that has left the loop alone for this long begins a new turn, so that its short bursts stay whole.
    private static final long PAUSE_NANOS = 2 * TURN_NANOS;

    /// The received bytes that may wait for their clients' turns.
    private static final int HELD_BYTES_MAX = 2 << 20;

    /// A round also ends when it has had this many clients.
    private static final int CLIENTS_MAX = 1_024;

    private static final FastThreadLocal<LoopTurns> OF_THREAD = new FastThreadLocal<>();

    private final ScheduledExecutorService loop;
    private final LongSupplier clock;
    private final Map<ClientId, Turn> turns = new HashMap<>();
    private boolean ending;
    private long heldBytes;

    /// One client's part of the current round.
    public final class Turn {
        private final ArrayDeque<Runnable> waiting = new ArrayDeque<>(1);
        private long spentNanos;
        private long chargedNanos;

        /// Whether the running task has waited, and so is ahead of those that still do.
        private boolean resuming;

        /// Returns whether the client may begin further work.
        public boolean isOpen() {
            return spentNanos < TURN_NANOS && (resuming || waiting.isEmpty());
        }

        /// Charges the client for the time since a reading of [LoopTurns#now].
        ///
        /// @return the current reading
        public long charge(long sinceNanos) {
            long now = now();
            if (sinceNanos - chargedNanos > PAUSE_NANOS && waiting.isEmpty()) {
                spentNanos = 0;
            }
            chargedNanos = now;
            spentNanos += now - sinceNanos;
            if (spentNanos >= TURN_NANOS) {
                endRoundSoon();
            }
            return now;
        }

        /// Runs a task in a later round, when the turn is open.
        public void await(Runnable task) {
            waiting.addLast(task);
            endRoundSoon();
        }

        private void resume() {
            spentNanos = 0;
            resuming = true;
            try {
                for (int left = waiting.size(); left > 0 && isOpen(); left--) {
                    waiting.removeFirst().run();
                }
            } finally {
                resuming = false;
            }
        }
    }

    /// Creates the turns of a loop.
    ///
    /// @param clock returns nanoseconds
    public LoopTurns(ScheduledExecutorService loop, LongSupplier clock) {
        this.loop = loop;
        this.clock = clock;
    }

    /// Returns the turns of the loop on which the caller runs.
    public static LoopTurns of(ScheduledExecutorService loop) {
        LoopTurns turns = OF_THREAD.getIfExists();
        if (turns == null) {
            turns = new LoopTurns(loop, System::nanoTime);
            OF_THREAD.set(turns);
        }
        return turns;
    }

    public long now() {
        return clock.getAsLong();
    }

    /// Returns a client's turn, which is valid until the running task of the loop ends.
    public Turn turnOf(ClientId client) {
        if (turns.size() >= CLIENTS_MAX) {
            endRoundSoon();
        }
        return turns.computeIfAbsent(client, _ -> new Turn());
    }

    /// Returns whether more received bytes may wait for a turn.
    public boolean mayHoldBytes() {
        return heldBytes < HELD_BYTES_MAX;
    }

    /// Counts received bytes that wait, or with a negative number, that no longer do.
    public void hold(long bytes) {
        heldBytes += bytes;
    }

    private void endRoundSoon() {
        if (!ending && !loop.isShutdown()) {
            ending = true;
            // The loop polls its sockets before it runs a scheduled task, unlike before a queued
            // one.
            var _ = loop.schedule(this::endRound, 0, TimeUnit.NANOSECONDS);
        }
    }

    private void endRound() {
        ending = false;
        turns.values().removeIf(turn -> turn.waiting.isEmpty());
        try {
            List.copyOf(turns.values()).forEach(Turn::resume);
        } finally {
            if (turns.values().stream().anyMatch(turn -> !turn.waiting.isEmpty())) {
                endRoundSoon();
            }
        }
    }
}
