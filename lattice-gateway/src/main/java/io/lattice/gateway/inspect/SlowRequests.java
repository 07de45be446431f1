package io.lattice.gateway.inspect;

import static io.lattice.gateway.audit.LogField.keyValue;

import io.grpc.Metadata;
import io.grpc.Status;
import io.lattice.gateway.admission.CallTrace;
import io.lattice.gateway.audit.LogField;
import io.lattice.gateway.audit.RequestIds;
import io.lattice.proto.inspect.StageTime.Stage;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Logs slow calls with their client, their keys, their sizes and where their time went, but never a value or a password.
///
/// It logs at most ten lines per second, to avoid adding load to a slow node. The next line reports how many calls were
/// omitted. Runs on the event loops.
public final class SlowRequests {
    private static final Logger LOG = LoggerFactory.getLogger(SlowRequests.class);
    private static final int LINES_PER_SECOND_MAX = 10;

    /// From this duration, a call counts as slow in the record if the log is turned off.
    private static final Duration THRESHOLD_DEFAULT = Duration.ofMillis(500);

    private final boolean logs;
    private final long thresholdNanos;
    private final RequestIds ids;
    private final AtomicLong windowBeganNanos = new AtomicLong(System.nanoTime());
    private final AtomicLong inWindow = new AtomicLong();
    private final AtomicLong leftOut = new AtomicLong();

    /// A call that has ended.
    ///
    /// @param method its full name
    /// @param request describes the request without its values
    record SlowCall(
            String method,
            LoadTable.Label caller,
            Metadata headers,
            Status.Code code,
            long requestBytes,
            long responseBytes,
            CallTrace trace,
            Supplier<String> request) {}

    /// Creates the log.
    ///
    /// @param threshold the duration from which a call counts as slow; zero disables logging
    public SlowRequests(Duration threshold, RequestIds ids) {
        this.logs = !threshold.isZero();
        this.thresholdNanos = (logs ? threshold : THRESHOLD_DEFAULT).toNanos();
        this.ids = ids;
    }

    boolean isSlow(long nanos) {
        return nanos >= thresholdNanos;
    }

    void log(SlowCall call) {
        if (!logs) {
            return;
        }
        if (!mayLog()) {
            leftOut.incrementAndGet();
            return;
        }
        CallTrace trace = call.trace();
        LOG.warn(
                "slow request: {} {} {} {} {} {} {} {} {} {} {} {} {} {} {} {} (earlier slow requests that were not logged) {}",
                keyValue("method", call.method()),
                millis("duration_ms", trace.elapsedNanos()),
                keyValue("code", call.code()),
                keyValue("client", orDash(call.caller().client())),
                keyValue("user", orDash(call.caller().user())),
                keyValue("address", call.caller().address()),
                keyValue("tenant", call.caller().tenant()),
                keyValue("request_bytes", call.requestBytes()),
                keyValue("response_bytes", call.responseBytes()),
                millis("queue_ms", trace.nanosIn(Stage.QUEUE)),
                millis("disk_ms", trace.nanosIn(Stage.DISK)),
                millis("members_ms", trace.nanosIn(Stage.MEMBERS)),
                millis("executing_ms", trace.nanosIn(Stage.EXECUTING)),
                millis("sending_ms", trace.nanosIn(Stage.SENDING)),
                keyValue("request_id", ids.of(call.headers())),
                keyValue("left_out", leftOut.getAndSet(0)),
                keyValue("request", call.request().get()));
    }

    private static LogField millis(String name, long nanos) {
        return keyValue(name, TimeUnit.NANOSECONDS.toMillis(nanos));
    }

    private static String orDash(String name) {
        return name.isEmpty() ? "-" : name;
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
