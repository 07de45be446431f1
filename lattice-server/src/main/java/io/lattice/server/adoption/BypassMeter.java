package io.lattice.server.adoption;

import io.grpc.Deadline;
import io.lattice.gateway.groups.Blocking;
import io.lattice.proto.store.DirectClients;
import io.lattice.proto.store.SwitchAttempt;
import java.time.Duration;
import java.time.Instant;

/// Reports the clients that call etcd without the relay. After a switch, such a client would read old data, and renew a
/// lock that Lattice gives to another. One thread polls, and any thread may call [#hasCheckedFor].
final class BypassMeter {
    private static final Duration PAUSE = Duration.ofSeconds(5);

    /// While etcd has this many direct calls between two checks, no switch is near, and its pages are read less often.
    private static final long BUSY_CALLS = 100;

    private static final Duration BUSY_PAUSE = Duration.ofSeconds(20);

    private final BypassCount count;
    private final AdoptionReporter reporter;
    private Deadline due = Blocking.deadline(Duration.ZERO);
    private volatile long checkedFence;

    BypassMeter(BypassCount count, AdoptionReporter reporter) {
        this.count = count;
        this.reporter = reporter;
    }

    /// Returns whether a check that began after an attempt's request was reported.
    boolean hasCheckedFor(SwitchAttempt attempt) {
        return checkedFence == attempt.getFence();
    }

    void poll(SwitchAttempt latest) throws InterruptedException {
        if (due.isExpired() || !hasCheckedFor(latest)) {
            DirectClients found =
                    count.check(reporter.latest().getDirect(), Instant.now().getEpochSecond());
            reporter.update(report -> report.setDirect(found));
            checkedFence = latest.getFence();
            due = Blocking.deadline(found.getCalls() < BUSY_CALLS ? PAUSE : BUSY_PAUSE);
        }
    }
}
