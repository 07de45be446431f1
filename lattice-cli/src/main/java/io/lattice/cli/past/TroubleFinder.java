package io.lattice.cli.past;

import io.lattice.gateway.inspect.LoadRows;
import io.lattice.proto.inspect.Interval;
import io.lattice.proto.inspect.LoadRow;
import io.lattice.proto.inspect.WorkTimes;
import io.lattice.server.record.RecordFolder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/// Finds the periods of trouble in the intervals of all nodes. An interval has trouble if
///
/// - an ordinary request was slow or failed,
/// - a node was sick, was paused, or took half a second for an fsync, or
/// - the mean time of a method, of a node's fsyncs or of a link was five times its usual one, and long enough to matter.
///
/// It keeps only a few numbers of each interval. Not thread-safe.
final class TroubleFinder {
    private static final int STEP = RecordFolder.INTERVAL_SECONDS;
    private static final long STALL_MICROS = 500_000;
    private static final int PAUSED_PERCENT_MAX = 10;
    private static final int UNUSUAL_FACTOR = 5;
    private static final int REQUESTS_MIN = 10;
    private static final double REQUEST_MILLIS_MIN = 25;
    private static final double FSYNC_OR_LINK_MILLIS_MIN = 50;

    /// Periods with no more calm between them are one.
    private static final long CALM_SECONDS_MAX = 10;

    private static final long BASELINE_SECONDS_MAX = 600;

    /// By the second at which they begin. A step without a record of any node is absent.
    private final NavigableMap<Long, Step> steps = new TreeMap<>();

    private final Map<String, List<Mean>> means = new HashMap<>();

    /// A time from its first second up to its end.
    record Span(long first, long end) {}

    /// What all nodes say about ten seconds.
    private static final class Step {
        private long badRequests;
        private boolean trouble;
    }

    private record Mean(Step step, double millis, boolean matters) {}

    void add(String node, Interval interval) {
        List<LoadRow> methods = LoadRows.ordinary(interval.getTenantsList());
        LoadRow requests = LoadRows.total(methods);
        long bad = requests.getSlowCalls() + LoadRows.failed(requests);
        boolean trouble =
                bad > 0
                        || interval.getUnlistedTrouble()
                        || !interval.getSickness().isEmpty()
                        || interval.getFsyncs().getLongestMicros() >= STALL_MICROS
                        || interval.getPauses().getLongestMicros() >= STALL_MICROS
                        || interval.getPauses().getMicros() / 10
                                >= PAUSED_PERCENT_MAX * Math.max(1_000, interval.getMillis());
        // The interval of a process that was paused for days must not fill the memory.
        long end =
                Math.min(
                        interval.getEndSecond(),
                        interval.getFirstSecond() + RecordFolder.HOUR_SECONDS);
        for (long second = interval.getFirstSecond(); second < end; second += STEP) {
            stepAt(second).trouble |= trouble;
        }
        Step step = stepAt(interval.getFirstSecond());
        step.badRequests += bad;
        for (LoadRow method : methods) {
            if (method.getTimedCalls() >= REQUESTS_MIN) {
                add(
                        node + " " + method.getMethod(),
                        step,
                        LoadRows.meanMillis(method),
                        REQUEST_MILLIS_MIN);
            }
        }
        add(node + " fsync", step, interval.getFsyncs());
        interval.getPeersList()
                .forEach(peer -> add(node + " to " + peer.getNode(), step, peer.getRoundTrips()));
    }

    private Step stepAt(long second) {
        return steps.computeIfAbsent(second, _ -> new Step());
    }

    private void add(String series, Step step, WorkTimes times) {
        if (times.getCount() > 0) {
            // One outlier among a few runs says nothing.
            long micros = times.getMicros() - (times.getCount() > 1 ? times.getLongestMicros() : 0);
            double millis = (double) micros / 1e3 / (double) Math.max(1, times.getCount() - 1);
            add(
                    series,
                    step,
                    millis,
                    times.getCount() > 1 ? FSYNC_OR_LINK_MILLIS_MIN : Double.MAX_VALUE);
        }
    }

    private void add(String series, Step step, double millis, double millisMin) {
        means.computeIfAbsent(series, _ -> new ArrayList<>())
                .add(new Mean(step, millis, millis >= millisMin));
    }

    /// Returns the periods of trouble, oldest first. Call it after the last interval.
    List<Span> periods() {
        for (List<Mean> series : means.values()) {
            // Trouble may fill most of the time, so the usual value is that of the best tenth.
            series.sort(Comparator.comparingDouble(Mean::millis));
            double usual = series.get(series.size() / 10).millis();
            series.forEach(mean ->
                    mean.step().trouble |=
                            mean.matters() && mean.millis() >= UNUSUAL_FACTOR * usual);
        }
        return spans(steps, true, CALM_SECONDS_MAX);
    }

    private static List<Span> spans(Map<Long, Step> steps, boolean trouble, long gapSecondsMax) {
        List<Span> spans = new ArrayList<>();
        steps.forEach((second, step) -> {
            if (step.trouble == trouble) {
                boolean continues =
                        !spans.isEmpty() && second - spans.getLast().end() <= gapSecondsMax;
                spans.add(new Span(continues ? spans.removeLast().first() : second, second + STEP));
            }
        });
        return spans;
    }

    /// Returns the part of a time for which some node has a record.
    Optional<Span> recorded(Span asked) {
        NavigableMap<Long, Step> within = within(asked);
        return within.isEmpty()
                ? Optional.empty()
                : Optional.of(new Span(within.firstKey(), within.lastKey() + STEP));
    }

    private NavigableMap<Long, Step> within(Span span) {
        return steps.subMap(span.first(), true, span.end(), false);
    }

    /// Returns the number of slow and failed requests in a time.
    long badRequests(Span span) {
        return within(span).values().stream().mapToLong(step -> step.badRequests).sum();
    }

    /// Returns the step of a time with the most slow and failed requests, or 0 if there were none.
    long worstSecond(Span span) {
        return within(span).entrySet().stream()
                .filter(step -> step.getValue().badRequests > 0)
                .max(Comparator.comparingLong(step -> step.getValue().badRequests))
                .map(Map.Entry::getKey)
                .orElse(0L);
    }

    /// Returns up to ten minutes of the last calm time before a second. Call it after [#periods].
    Optional<Span> calmBefore(long second) {
        List<Span> calm = spans(steps.headMap(second), false, 0).reversed();
        // The last calm step may hold the beginning of the trouble.
        return calm.stream()
                .filter(span -> span.end() - span.first() > STEP)
                .map(span ->
                        new Span(
                                Math.max(span.first(), span.end() - STEP - BASELINE_SECONDS_MAX),
                                span.end() - STEP))
                .findFirst()
                .or(() -> calm.stream().findFirst());
    }
}
