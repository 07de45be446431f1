package io.lattice.cli.past;

import io.lattice.gateway.inspect.LoadRows;
import io.lattice.proto.console.ChartPoint;
import io.lattice.proto.console.ChartView;
import io.lattice.proto.inspect.Interval;
import io.lattice.proto.inspect.LoadRow;
import io.lattice.proto.inspect.TenantLoad;
import io.lattice.server.record.RecordFolder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/// Turns the nodes' records into the points of the console's charts.
public final class PastCharts {
    private static final int POINTS_MAX = 360;
    private static final int SECONDS_MIN = 60;
    private static final int SECONDS_MAX = 72 * RecordFolder.HOUR_SECONDS;

    private PastCharts() {}

    /// Returns the charts of the time up to a second. They begin and end with a step that some node has recorded.
    public static ChartView of(Records records, long nowSecond, int seconds) throws IOException {
        int length = Math.clamp(seconds, SECONDS_MIN, SECONDS_MAX);
        // Nodes sum only within an hour.
        int step =
                IntStream.iterate(
                                RecordFolder.INTERVAL_SECONDS,
                                shorter -> shorter + RecordFolder.INTERVAL_SECONDS)
                        .filter(tried ->
                                RecordFolder.HOUR_SECONDS % tried == 0
                                        && length <= POINTS_MAX * tried)
                        .findFirst()
                        .orElseThrow();
        long first = (nowSecond - length) / step * step;
        NavigableMap<Long, List<Interval>> steps = new TreeMap<>();
        records.read(
                Records.during(first, nowSecond + step).setStepSeconds(step),
                (_, interval) ->
                        steps.computeIfAbsent(
                                        Math.max(first, interval.getFirstSecond() / step * step),
                                        _ -> new ArrayList<>())
                                .add(interval));
        ChartView.Builder view =
                ChartView.newBuilder().setStepSeconds(step).addAllMissing(records.missing());
        if (!steps.isEmpty()) {
            for (long second = steps.firstKey(); second <= steps.lastKey(); second += step) {
                view.addPoints(point(steps.getOrDefault(second, List.of())).setSecond(second));
            }
        }
        return view.build();
    }

    private static ChartPoint.Builder point(List<Interval> nodes) {
        List<TenantLoad> loads =
                nodes.stream().flatMap(node -> node.getTenantsList().stream()).toList();
        LoadRow requests = LoadRows.total(LoadRows.ordinary(loads));
        List<LoadRow> methods =
                loads.stream().flatMap(load -> load.getMethodsList().stream()).toList();
        LoadRow all = LoadRows.total(methods);
        LoadRow writes = LoadRows.total(methods.stream().filter(LoadRows::isWrite).toList());
        double seconds = Math.max(1, longest(nodes, node -> (double) node.getMillis() / 1e3));
        return ChartPoint.newBuilder()
                .setGap(nodes.isEmpty())
                .setCallsPerSecond((double) all.getCalls() / seconds)
                .setWritesPerSecond((double) writes.getCalls() / seconds)
                .setErrorsPerSecond((double) LoadRows.failed(all) / seconds)
                .setMeanMillis(LoadRows.meanMillis(requests))
                .setSlowestMillis((double) requests.getSlowestNanos() / 1e6)
                .setFsyncMillis(
                        longest(nodes, node -> PeriodFigures.longestMillis(node.getFsyncs())))
                .setApplyMillis(
                        longest(nodes, node -> PeriodFigures.longestMillis(node.getApplies())))
                .setPauseMillis(
                        longest(nodes, node -> PeriodFigures.longestMillis(node.getPauses())))
                .setRoundTripMillis(
                        longest(
                                nodes,
                                node ->
                                        longest(
                                                node.getPeersList(),
                                                peer ->
                                                        PeriodFigures.longestMillis(
                                                                peer.getRoundTrips()))));
    }

    private static <T> double longest(List<T> measured, ToDoubleFunction<T> time) {
        return measured.stream().mapToDouble(time).max().orElse(0);
    }
}
