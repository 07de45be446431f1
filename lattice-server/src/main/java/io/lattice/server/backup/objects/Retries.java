package io.lattice.server.backup.objects;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Decides whether a request to a bucket is made again after the SDK's own quick attempts have
/// failed. A server that has never responded is not waited for, because its address is probably
/// wrong. Thread-safe.
final class Retries {

    private static final long PAUSE_MS_MIN = 200;
    private static final long PAUSE_MS_MAX = 5_000;
    private static final long WARNING_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final Supplier<Duration> timeMax;
    private final Consumer<String> warnings;
    private final AtomicLong warnedNanos = new AtomicLong(System.nanoTime() - WARNING_NANOS);
    private volatile boolean reached;

    /// Creates the policy.
    ///
    /// @param timeMax how long after its first failure a request may be made again
    Retries(Supplier<Duration> timeMax, Consumer<String> warnings) {
        this.timeMax = timeMax;
        this.warnings = warnings;
    }

    /// Returns a policy that waits for at least a given time.
    Retries atLeast(Duration time) {
        Retries longer =
                new Retries(time.compareTo(timeMax.get()) > 0 ? () -> time : timeMax, warnings);
        longer.reached = reached;
        return longer;
    }

    /// Notes that the server has responded.
    void noteResponse() {
        reached = true;
    }

    /// Begins the attempts of one request.
    Attempts begin() {
        return new Attempts();
    }

    /// The attempts of one request. One thread owns them.
    final class Attempts {

        private long firstFailureNanos;
        private long pauseMs;

        /// Pauses before the next attempt, or throws the failure if there is to be none.
        void pauseOrThrow(IOException failure) throws IOException {
            long now = System.nanoTime();
            if (pauseMs == 0) {
                firstFailureNanos = now;
            }
            if (Thread.currentThread().isInterrupted()
                    || now - firstFailureNanos >= timeMax.get().toNanos()
                    || !S3Failures.isTransient(failure, reached)) {
                throw failure;
            }
            noteResponse();
            long warned = warnedNanos.get();
            if (now - warned >= WARNING_NANOS && warnedNanos.compareAndSet(warned, now)) {
                warnings.accept(
                        "%s; trying again for up to %d s"
                                .formatted(
                                        failure.getMessage(),
                                        timeMax.get()
                                                .minusNanos(now - firstFailureNanos)
                                                .toSeconds()));
            }
            pauseMs = Math.clamp(2 * pauseMs, PAUSE_MS_MIN, PAUSE_MS_MAX);
            try {
                Thread.sleep(ThreadLocalRandom.current().nextLong(pauseMs / 2, pauseMs));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                failure.addSuppressed(e);
                throw failure;
            }
        }
    }
}
