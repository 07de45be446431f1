package io.lattice.server.observability;

import static io.lattice.gateway.audit.LogField.keyValue;

import io.grpc.Metadata;
import io.grpc.Status;
import io.lattice.gateway.audit.RequestIds;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Logs slow gRPC calls with their method, duration, status code and request id, but never the
/// content of the request or response. A call is slow if it takes at least the configured
/// threshold, and a threshold of zero disables the log. Calls that may stay open indefinitely, such
/// as Watch, LeaseKeepAlive, Lock and Campaign, are never logged.
///
/// It logs at most ten lines per second, to avoid adding load to a slow node. The next line reports
/// how many calls were omitted. Runs on the event loops.
public final class SlowRequests implements CallMetrics.CallListener {
    private static final Logger LOG = LoggerFactory.getLogger(SlowRequests.class);
    private static final int LINES_PER_SECOND_MAX = 10;

    private final long thresholdNanos;
    private final RequestIds ids;
    private final AtomicLong windowBeganNanos = new AtomicLong(System.nanoTime());
    private final AtomicLong inWindow = new AtomicLong();
    private final AtomicLong leftOut = new AtomicLong();

    /// Creates a logger of slow calls.
    ///
    /// @param threshold the duration from which a call counts as slow; zero disables logging
    public SlowRequests(Duration threshold, RequestIds ids) {
        this.thresholdNanos = threshold.isZero() ? Long.MAX_VALUE : threshold.toNanos();
        this.ids = ids;
    }

    @Override
    public void ended(
            String method, Metadata headers, Status.Code code, long nanos, boolean waits) {
        if (nanos < thresholdNanos || waits) {
            return;
        }
        if (!mayLog()) {
            leftOut.incrementAndGet();
            return;
        }
        LOG.warn(
                "slow request: {} {} {} {} {}",
                keyValue("method", method),
                keyValue("duration_ms", TimeUnit.NANOSECONDS.toMillis(nanos)),
                keyValue("code", code),
                keyValue("request_id", ids.of(headers)),
                keyValue("left_out", leftOut.getAndSet(0)));
    }

    private boolean mayLog() {
        long now = System.nanoTime();
        long began = windowBeganNanos.get();
        if (now - began >= TimeUnit.SECONDS.toNanos(1)
                && windowBeganNanos.compareAndSet(began, now)) {
            inWindow.set(0);
        }
        return inWindow.incrementAndGet() <= LINES_PER_SECOND_MAX;
    }
}
