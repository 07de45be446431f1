package io.lattice.cp.agent;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/// Times the pauses between the polls (rounds) in which [CpAgent] reads the control plane. A change
/// notification or the end of the agent's watch shortens the pause, but rounds always keep a
/// minimum interval. Thread-safe.
final class RoundPauses {
    /// The pause after a round that failed or left no watch open.
    static final Duration RETRY = Duration.ofSeconds(1);

    /// The minimum pause between two rounds.
    private static final long DISTANCE_MS = 25;

    // Guarded by this.
    private boolean told;
    private boolean hurried;

    /// Signals that the control plane's documents changed.
    synchronized void tell() {
        told = true;
        notifyAll();
    }

    /// Signals that the watch has ended, so the next round must run soon.
    synchronized void hurry() {
        hurried = true;
        notifyAll();
    }

    /// Waits for the given time, or less if a change or the end of the watch is signaled.
    synchronized void await(Duration time) throws InterruptedException {
        long begin = System.nanoTime();
        long distance = TimeUnit.MILLISECONDS.toNanos(DISTANCE_MS);
        long retry = Math.min(RETRY.toNanos(), time.toNanos());
        while (true) {
            long waited = System.nanoTime() - begin;
            long left = (told ? distance : hurried ? retry : time.toNanos()) - waited;
            if (left <= 0) {
                return;
            }
            // Round up to avoid a busy loop.
            wait(left / 1_000_000 + 1);
        }
    }

    /// Returns whether a change was signaled since the previous call, and clears the signals.
    synchronized boolean takeTold() {
        boolean was = told;
        told = false;
        hurried = false;
        return was;
    }
}
