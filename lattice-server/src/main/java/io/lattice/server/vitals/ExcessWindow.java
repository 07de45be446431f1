package io.lattice.server.vitals;

import io.lattice.proto.inspect.Excess;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/// Decides from samples of a counter whether something happens too often. That is so while it does
/// in the last seconds, and for as long as its rule in `config/alerts.yml` would fire. A short
/// burst is therefore forgotten soon. Not thread-safe.
final class ExcessWindow {
    private static final long RECENT_SECONDS = 15;

    /// In the last seconds, fewer events than this are no evidence.
    private static final long RECENT_COUNT_MIN = 5;

    private static final long MEAN_FSYNC_MS_MAX = 100;

    private final Excess.Kind kind;
    private final String subject;
    private final Rule rule;
    private final Deque<Sample> samples = new ArrayDeque<>();

    /// The last time at which the rule's condition did not hold.
    private long calmSecond;

    private record Sample(long second, long count, long total) {}

    /// The range, the `for` clause and the expression of an alert rule.
    private record Rule(long rangeMinutes, long forMinutes, Predicate<Excess> condition) {}

    /// Creates a window whose counters were zero at a time.
    ExcessWindow(Excess.Kind kind, String subject, long second) {
        this.kind = kind;
        this.subject = subject;
        this.rule = rule(kind);
        this.calmSecond = second;
        samples.add(new Sample(second, 0, 0));
    }

    private static Rule rule(Excess.Kind kind) {
        return switch (kind) {
            case FAILED_CALLS -> new Rule(2, 5, ExcessWindow::exceedsOnePercent);
            // The total includes the puts in flight.
            case FAILED_PUTS -> new Rule(2, 10, seen -> 2 * seen.getCount() > seen.getTotal());
            case STALE_ROUTING -> new Rule(5, 10, seen -> seen.getCount() > 0);
            case SLOW_FSYNCS -> new Rule(5, 10, ExcessWindow::exceedsOnePercent);
            case FSYNC_TIME ->
                    new Rule(
                            5,
                            10,
                            seen ->
                                    seen.getTotal() > 1
                                            && seen.getCount()
                                                    > MEAN_FSYNC_MS_MAX * seen.getTotal());
            case SICKNESS -> new Rule(5, 1, seen -> seen.getCount() >= 60);
            case LEADER_CHANGES -> new Rule(15, 0, seen -> seen.getCount() > 3);
            case THROTTLED_CALLS -> new Rule(5, 15, seen -> seen.getCount() > 0);
            case SLOW_CALLS, UNRECOGNIZED ->
                    throw new IllegalArgumentException(
                            "internal error: no alert rule is known for " + kind);
        };
    }

    private static boolean exceedsOnePercent(Excess seen) {
        return 100 * seen.getCount() > seen.getTotal();
    }

    /// Takes a sample. The history begins again if a counter has gone back, as when a group closes.
    void observe(long second, long count, long total) {
        if (count < samples.getLast().count() || total < samples.getLast().total()) {
            samples.clear();
        }
        samples.add(new Sample(second, count, total));
        samples.removeIf(sample ->
                second - sample.second() > TimeUnit.MINUTES.toSeconds(rule.rangeMinutes()));
        if (!rule.condition().test(since(samples.getFirst()))) {
            calmSecond = second;
        }
    }

    Optional<Excess> excess() {
        long now = samples.getLast().second();
        if (now > calmSecond && now - calmSecond >= TimeUnit.MINUTES.toSeconds(rule.forMinutes())) {
            return Optional.of(since(samples.getFirst()));
        }
        return samples.stream()
                .filter(sample -> now - sample.second() <= RECENT_SECONDS)
                .findFirst()
                .map(this::since)
                .filter(recent ->
                        recent.getCount() >= RECENT_COUNT_MIN && rule.condition().test(recent));
    }

    private Excess since(Sample first) {
        Sample last = samples.getLast();
        return Excess.newBuilder()
                .setKind(kind)
                .setSubject(subject)
                .setCount(last.count() - first.count())
                .setTotal(last.total() - first.total())
                .setSeconds(last.second() - first.second())
                .build();
    }
}
