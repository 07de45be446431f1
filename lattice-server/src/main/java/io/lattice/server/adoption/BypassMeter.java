package io.lattice.server.adoption;

import io.lattice.proto.store.DirectClients;
import io.lattice.proto.store.SwitchAttempt;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Finds the clients that call etcd without the relay, from the metrics of all its members. After a switch, such a
/// client would read old data, and renew a lock that Lattice gives to another. One thread runs it, and any thread may
/// call [#hasCheckedFor].
final class BypassMeter implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(BypassMeter.class);

    private static final Duration PAUSE = Duration.ofSeconds(5);

    private final SourceCluster source;
    private final SourceMember followed;
    private final SourceLink link;
    private final AdoptionReporter reporter;
    private final Semaphore due = new Semaphore(0);
    private final AtomicLong askedFence = new AtomicLong();
    private volatile long checkedFence;

    /// Creates the meter.
    ///
    /// @param followed the member on which the adoption has its own watch
    BypassMeter(
            SourceCluster source,
            SourceMember followed,
            SourceLink link,
            AdoptionReporter reporter) {
        this.source = source;
        this.followed = followed;
        this.link = link;
        this.reporter = reporter;
    }

    /// Returns whether a check that began after an attempt's request was reported. Otherwise it asks for one.
    boolean hasCheckedFor(SwitchAttempt attempt) {
        if (askedFence.getAndSet(attempt.getFence()) != attempt.getFence()) {
            due.release();
        }
        return checkedFence == attempt.getFence();
    }

    @Override
    public void run() {
        try (SourceMetrics metrics = source.access().openMetrics()) {
            BypassCount count =
                    new BypassCount(source.members(), followed, member -> read(metrics, member));
            while (true) {
                long fence = askedFence.get();
                DirectClients found =
                        count.check(reporter.latest().getDirect(), Instant.now().getEpochSecond());
                reporter.update(report -> report.setDirect(found));
                checkedFence = fence;
                var _ = due.tryAcquire(PAUSE.toNanos(), TimeUnit.NANOSECONDS);
            }
        } catch (InterruptedException e) {
            LOG.debug("the session has ended", e);
        }
    }

    private EtcdCounters read(SourceMetrics metrics, SourceMember member)
            throws IOException, InterruptedException {
        String page = metrics.page(member);
        EtcdCounters counters = EtcdCounters.parse(page, source.access().label());
        // The metrics of a restored etcd would hide the clients of the member with its ID.
        link.requireKnown(member.endpoint(), SourceProcess.of(page));
        return counters;
    }
}
