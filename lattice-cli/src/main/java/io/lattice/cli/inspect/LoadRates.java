package io.lattice.cli.inspect;

import io.lattice.gateway.inspect.LoadRows;
import io.lattice.proto.console.LoadRate;
import io.lattice.proto.console.LoadView;
import io.lattice.proto.inspect.LoadResponse;
import io.lattice.proto.inspect.LoadRow;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Turns samples of the load into rates. Each node's sums are divided by the time that they cover.
public final class LoadRates {
    private static final int ROWS_MAX = 1_000;

    private final LoadRate.Builder rate = LoadRate.newBuilder();
    private long timedCalls;
    private long nanos;

    private LoadRates() {}

    /// Returns the view of successive samples. The last one says which nodes are missing.
    public static LoadView of(List<LoadSampler.Sample> samples, LoadDimension by) {
        List<LoadResponse> responses =
                samples.stream().flatMap(sample -> sample.responses().stream()).toList();
        Map<String, Double> seconds = new TreeMap<>();
        responses.forEach(response ->
                seconds.merge(response.getNode(), (double) response.getNanos() / 1e9, Double::sum));
        LoadRates total = new LoadRates();
        Map<String, LoadRates> groups = new HashMap<>();
        for (LoadResponse response : responses) {
            double covered = seconds.getOrDefault(response.getNode(), 0.0);
            for (LoadRow row : response.getRowsList()) {
                total.add(row, covered);
                groups.computeIfAbsent(by.nameOf(row), _ -> new LoadRates()).add(row, covered);
            }
        }
        return LoadView.newBuilder()
                .setSeconds(seconds.values().stream().max(Double::compare).orElse(0.0))
                .setTotal(total.named("total"))
                .addAllRows(
                        groups.entrySet().stream()
                                .map(group -> group.getValue().named(group.getKey()))
                                .sorted(
                                        Comparator.comparingDouble(LoadRate::getCallsPerSecond)
                                                .thenComparingDouble(LoadRate::getEventsPerSecond)
                                                .reversed()
                                                .thenComparing(LoadRate::getName))
                                .limit(ROWS_MAX)
                                .toList())
                .addAllNodes(seconds.keySet())
                .addAllMissing(samples.getLast().missing())
                .build();
    }

    private void add(LoadRow row, double seconds) {
        double calls = (double) row.getCalls() / seconds;
        rate.setCalls(rate.getCalls() + row.getCalls())
                .setReceivedBytes(rate.getReceivedBytes() + row.getReceivedBytes())
                .setCallsPerSecond(rate.getCallsPerSecond() + calls)
                .setWritesPerSecond(rate.getWritesPerSecond() + (LoadRows.isWrite(row) ? calls : 0))
                .setErrorsPerSecond(rate.getErrorsPerSecond() + (double) row.getErrors() / seconds)
                .setRefusedPerSecond(
                        rate.getRefusedPerSecond() + (double) row.getRefused() / seconds)
                .setEventsPerSecond(rate.getEventsPerSecond() + (double) row.getEvents() / seconds)
                .setReceivedBytesPerSecond(
                        rate.getReceivedBytesPerSecond()
                                + (double) row.getReceivedBytes() / seconds)
                .setSentBytesPerSecond(
                        rate.getSentBytesPerSecond() + (double) row.getSentBytes() / seconds)
                .setSlowestMillis(
                        Math.max(rate.getSlowestMillis(), (double) row.getSlowestNanos() / 1e6));
        timedCalls += row.getTimedCalls();
        nanos += row.getNanos();
    }

    private LoadRate named(String name) {
        return rate.setName(name)
                .setMeanMillis(timedCalls == 0 ? 0 : (double) nanos / 1e6 / (double) timedCalls)
                .build();
    }
}
