package io.lattice.server.adoption;

import com.google.common.collect.Maps;
import io.grpc.StatusRuntimeException;
import io.lattice.proto.etcdserverpb.Member;
import io.lattice.proto.store.DirectClients;
import io.lattice.proto.store.SwitchAttempt;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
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

    /// A relayed keepalive is a short stream. Only streams that outlast this many pages count.
    private static final int PAGES_MAX = 4;

    private final SourceCluster source;
    private final SourceMember followed;
    private final SourceLink link;
    private final AdoptionReporter reporter;
    private final Semaphore due = new Semaphore(0);
    private final AtomicLong askedFence = new AtomicLong();
    private volatile long checkedFence;

    /// The calls so far by member, or empty if the last check has failed.
    private Map<String, Long> calls = Map.of();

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
            while (true) {
                long fence = askedFence.get();
                DirectClients found = check(metrics);
                reporter.update(report -> report.setDirect(found));
                checkedFence = fence;
                var _ = due.tryAcquire(PAUSE.toNanos(), TimeUnit.NANOSECONDS);
            }
        } catch (InterruptedException e) {
            LOG.debug("the session has ended", e);
        }
    }

    private DirectClients check(SourceMetrics metrics) throws InterruptedException {
        long now = Instant.now().getEpochSecond();
        DirectClients.Builder found =
                DirectClients.newBuilder().setCheckedSecond(now).setQuietSecond(now);
        Map<String, Long> before = calls;
        try {
            for (EtcdCounters member : readAll(metrics)) {
                long known = before.getOrDefault(member.member(), member.calls());
                // A member that has restarted counts from 0.
                found.setCalls(
                                found.getCalls()
                                        + member.calls()
                                        - (member.calls() < known ? 0 : known))
                        .setStreams(found.getStreams() + member.streams());
            }
        } catch (IOException | StatusRuntimeException e) {
            calls = Map.of();
            return found.setFailure(SourceException.describe(e)).build();
        }
        if (found.getCalls() == 0
                && found.getStreams() == 0
                && before.keySet().equals(calls.keySet())) {
            found.setQuietSecond(reporter.latest().getDirect().getQuietSecond());
        }
        return found.build();
    }

    /// Returns the counters of all members, and remembers their calls.
    private Collection<EtcdCounters> readAll(SourceMetrics metrics)
            throws IOException, InterruptedException {
        Map<String, EtcdCounters> all = new HashMap<>();
        for (SourceMember member : source.members()) {
            EtcdCounters counters = read(metrics, member);
            all.merge(
                    counters.member(),
                    counters,
                    (one, other) -> one.streams() < other.streams() ? one : other);
        }
        for (Member member : followed.members()) {
            if (all.values().stream().noneMatch(counters -> counters.isOf(member.getID()))) {
                throw unmetered(member);
            }
        }
        calls = Map.copyOf(Maps.transformValues(all, EtcdCounters::calls));
        return all.values();
    }

    private static SourceException unmetered(Member member) {
        String name = "%x %s".formatted(member.getID(), member.getName()).strip();
        return new SourceException(
                member.getIsLearner()
                        ? "found the learner %s; allowed only voting members, so promote or remove it"
                                .formatted(name)
                        : "found no endpoint for the member %s; allowed a source that lists every member"
                                .formatted(name));
    }

    private EtcdCounters read(SourceMetrics metrics, SourceMember member)
            throws IOException, InterruptedException {
        long own = member.equals(followed) ? 1 : 0;
        long streams = Long.MAX_VALUE;
        for (int pages = 1; ; pages++) {
            String page = metrics.page(member);
            EtcdCounters counters = EtcdCounters.parse(page, source.access().label());
            // The metrics of a restored etcd would hide the clients of the member with its ID.
            link.requireKnown(member.endpoint(), SourceProcess.of(page));
            streams = Math.clamp(counters.streams() - own, 0, streams);
            // A client that makes calls is found anyway, so etcd is spared further pages.
            boolean called =
                    counters.calls() > calls.getOrDefault(counters.member(), Long.MAX_VALUE);
            if (streams == 0 || called || pages == PAGES_MAX) {
                return new EtcdCounters(counters.member(), counters.calls(), streams);
            }
        }
    }
}
