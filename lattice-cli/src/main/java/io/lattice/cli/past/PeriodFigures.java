package io.lattice.cli.past;

import io.lattice.cli.terminal.KeyText;
import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.inspect.LoadRows;
import io.lattice.proto.console.Measurement;
import io.lattice.proto.console.Measurement.Unit;
import io.lattice.proto.inspect.Interval;
import io.lattice.proto.inspect.LoadRow;
import io.lattice.proto.inspect.PeerTimes;
import io.lattice.proto.inspect.ResourceUse;
import io.lattice.proto.inspect.StageTime;
import io.lattice.proto.inspect.TenantLoad;
import io.lattice.proto.inspect.WorkTimes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/// Turns the sums of all nodes over one period into named figures, which can be compared with those of another period.
final class PeriodFigures {
    /// A client or a prefix matters if it has this share of some measure of the load.
    private static final double SHARE_MIN = 0.1;

    private final Map<String, Interval> nodes;
    private final List<TenantLoad> loads;
    private final LoadRow total;
    private final double seconds;

    /// A measured value.
    ///
    /// @param matters whether it is large enough to be worth a mention if it has risen
    record Figure(Measurement measured, boolean matters) {
        String key() {
            return measured.getSubject() + "\n" + measured.getName();
        }
    }

    /// Takes one interval for each node.
    PeriodFigures(Map<String, Interval> nodes) {
        this.nodes = nodes;
        this.loads =
                nodes.values().stream().flatMap(node -> node.getTenantsList().stream()).toList();
        this.total = LoadRows.total(loads.stream().map(TenantLoad::getTotal).toList());
        this.seconds =
                (double) nodes.values().stream().mapToLong(Interval::getMillis).max().orElse(1)
                        / 1e3;
    }

    List<TenantLoad> loads() {
        return loads;
    }

    private static Figure figure(
            String subject, String name, Unit unit, double value, double valueMin) {
        return new Figure(
                Measurement.newBuilder()
                        .setSubject(subject)
                        .setName(name)
                        .setUnit(unit)
                        .setValue(value)
                        .build(),
                value >= valueMin);
    }

    /// Returns the figures of each method, beginning with the one that has taken the most time.
    List<Figure> methods() {
        List<Figure> figures = new ArrayList<>();
        sums(TenantLoad::getMethodsList, (_, row) -> methodOf(row))
                .forEach(sum -> {
                    LoadRow row = sum.getValue();
                    if (row.getTimedCalls() + row.getRefused() > 0) {
                        figures.add(
                                figure(
                                        sum.getKey(),
                                        "calls",
                                        Unit.PER_SECOND,
                                        (double) row.getCalls() / seconds,
                                        0));
                        figures.add(
                                figure(
                                        sum.getKey(),
                                        "mean",
                                        Unit.MILLISECONDS,
                                        LoadRows.meanMillis(row),
                                        0));
                        figures.add(
                                figure(
                                        sum.getKey(),
                                        "slowest",
                                        Unit.MILLISECONDS,
                                        (double) row.getSlowestNanos() / 1e6,
                                        0));
                    }
                });
        return figures;
    }

    /// Returns the share of the calls' time that each stage has taken.
    List<Figure> stages() {
        Map<StageTime.Stage, Long> micros = new EnumMap<>(StageTime.Stage.class);
        loads.forEach(load ->
                load.getStagesList()
                        .forEach(time ->
                                micros.merge(time.getStage(), time.getMicros(), Long::sum)));
        long all = micros.values().stream().mapToLong(Long::longValue).sum();
        List<Figure> figures = new ArrayList<>();
        if (all > 0) {
            micros.forEach((stage, spent) ->
                    figures.add(
                            figure(
                                    "time of the calls",
                                    nameOf(stage),
                                    Unit.PERCENT,
                                    100.0 * (double) spent / (double) all,
                                    0)));
        }
        return figures;
    }

    private static String nameOf(StageTime.Stage stage) {
        return switch (stage) {
            case QUEUE -> "in a queue";
            case DISK -> "waiting for the disk";
            case MEMBERS -> "waiting for other members";
            case EXECUTING -> "executing";
            case SENDING -> "sending";
            case UNRECOGNIZED -> "elsewhere";
        };
    }

    /// Returns the figures of the listed clients by method, the heaviest first.
    List<Figure> clients() {
        return load(
                TenantLoad::getClientsList,
                (tenant, row) ->
                        "client \"%s\" (%s, tenant %s)"
                                .formatted(
                                        new ClientId(
                                                row.getClient().isEmpty()
                                                        ? row.getUser()
                                                        : row.getClient(),
                                                row.getAddress()),
                                        methodOf(row),
                                        tenant.getName()));
    }

    /// Returns the same for the prefixes.
    List<Figure> prefixes() {
        return load(
                TenantLoad::getPrefixesList,
                (tenant, row) ->
                        "%s (%s, tenant %s)"
                                .formatted(
                                        row.getPrefix().isEmpty()
                                                ? "keys at the top level"
                                                : "prefix " + KeyText.of(row.getPrefix()),
                                        methodOf(row),
                                        tenant.getName()));
    }

    /// Returns the same for the tenants whose clients the caller may not see.
    List<Figure> tenants() {
        return load(
                load ->
                        load.getName().isEmpty() || load.getClientsCount() > 0
                                ? List.of()
                                : List.of(load.getTotal()),
                (tenant, _) -> "tenant " + tenant.getName());
    }

    private static String methodOf(LoadRow row) {
        return row.getMethod().isEmpty() ? "other methods" : row.getMethod();
    }

    private List<Map.Entry<String, LoadRow>> sums(
            Function<TenantLoad, List<LoadRow>> rows,
            BiFunction<TenantLoad, LoadRow, String> subject) {
        Map<String, LoadRow.Builder> sums = new HashMap<>();
        for (TenantLoad load : loads) {
            for (LoadRow row : rows.apply(load)) {
                LoadRows.add(
                        sums.computeIfAbsent(subject.apply(load, row), _ -> LoadRow.newBuilder()),
                        row);
            }
        }
        return sums.entrySet().stream()
                .map(sum -> Map.entry(sum.getKey(), sum.getValue().build()))
                .sorted(
                        Comparator.comparingDouble((Map.Entry<String, LoadRow> sum) ->
                                        -LoadRows.weight(sum.getValue(), total))
                                .thenComparing(Map.Entry::getKey))
                .toList();
    }

    private List<Figure> load(
            Function<TenantLoad, List<LoadRow>> rows,
            BiFunction<TenantLoad, LoadRow, String> subject) {
        List<Figure> figures = new ArrayList<>();
        for (Map.Entry<String, LoadRow> sum : sums(rows, subject)) {
            // Calls also matter if they are few, but take much of the time.
            figures.add(
                    figure(
                            sum.getKey(),
                            "calls",
                            Unit.PER_SECOND,
                            (double) sum.getValue().getCalls() / seconds,
                            LoadRows.weight(sum.getValue(), total) >= SHARE_MIN
                                    ? 1
                                    : Double.MAX_VALUE));
            figures.add(
                    rate(sum, "written", Unit.BYTES_PER_SECOND, LoadRow::getReceivedBytes, 10_000));
            figures.add(rate(sum, "read", Unit.BYTES_PER_SECOND, LoadRow::getSentBytes, 10_000));
            figures.add(rate(sum, "watch events", Unit.PER_SECOND, LoadRow::getEvents, 100));
            figures.add(rate(sum, "failed calls", Unit.PER_SECOND, LoadRows::failed, 0.1));
        }
        return figures;
    }

    private Figure rate(
            Map.Entry<String, LoadRow> sum,
            String name,
            Unit unit,
            ToLongFunction<LoadRow> measure,
            double rateMin) {
        return figure(
                sum.getKey(),
                name,
                unit,
                (double) measure.applyAsLong(sum.getValue()) / seconds,
                Math.max(rateMin, SHARE_MIN * (double) measure.applyAsLong(total) / seconds));
    }

    /// Returns the figures of each node and of its links.
    List<Figure> nodes() {
        List<Figure> figures = new ArrayList<>();
        nodes.forEach((name, node) -> addNode(figures, "node " + name, node));
        nodes.forEach((name, node) ->
                node.getPeersList()
                        .forEach(peer ->
                                addLink(
                                        figures,
                                        "link from %s to %s".formatted(name, peer.getNode()),
                                        peer)));
        return figures;
    }

    private static void addNode(List<Figure> figures, String subject, Interval node) {
        double millis = (double) Math.max(1, node.getMillis());
        LoadRow requests = LoadRows.total(LoadRows.ordinary(node.getTenantsList()));
        if (requests.getTimedCalls() > 0) {
            figures.add(
                    figure(
                            subject,
                            "mean request",
                            Unit.MILLISECONDS,
                            LoadRows.meanMillis(requests),
                            25));
        }
        if (node.getFsyncs().getMicros() > 0) {
            figures.add(
                    figure(
                            subject,
                            "mean fsync",
                            Unit.MILLISECONDS,
                            meanMillis(node.getFsyncs()),
                            20));
            figures.add(
                    figure(
                            subject,
                            "longest fsync",
                            Unit.MILLISECONDS,
                            longestMillis(node.getFsyncs()),
                            500));
        }
        figures.add(
                figure(
                        subject,
                        "applying the log",
                        Unit.PERCENT,
                        (double) node.getApplies().getMicros() / 10 / millis,
                        30));
        figures.add(
                figure(
                        subject,
                        "longest apply",
                        Unit.MILLISECONDS,
                        longestMillis(node.getApplies()),
                        500));
        figures.add(
                figure(
                        subject,
                        "process paused",
                        Unit.PERCENT,
                        (double) node.getPauses().getMicros() / 10 / millis,
                        5));
        figures.add(
                figure(
                        subject,
                        "longest pause",
                        Unit.MILLISECONDS,
                        longestMillis(node.getPauses()),
                        500));
        if (node.hasResources()) {
            ResourceUse use = node.getResources();
            figures.add(
                    figure(
                            subject,
                            "CPU of the process",
                            Unit.PERCENT,
                            100 * (double) use.getCpuMillis() / millis,
                            50));
            figures.add(
                    figure(
                            subject,
                            "garbage collection",
                            Unit.PERCENT,
                            100 * (double) use.getGcMillis() / millis,
                            10));
            if (use.getMachineBusyMillis() > 0) {
                figures.add(
                        figure(
                                subject,
                                "CPUs of the machine",
                                Unit.PERCENT,
                                100 * (double) use.getMachineBusyMillis() / millis,
                                80));
            }
            figures.add(figure(subject, "watchers", Unit.COUNT, (double) use.getWatchers(), 1_000));
            figures.add(figure(subject, "leases", Unit.COUNT, (double) use.getLeases(), 1_000));
            figures.add(
                    figure(
                            subject,
                            "disk used",
                            Unit.PERCENT,
                            (double) use.getDiskUsedPercent(),
                            80));
        }
    }

    private static void addLink(List<Figure> figures, String subject, PeerTimes peer) {
        long probes = peer.getRoundTrips().getCount() + peer.getUnanswered();
        if (peer.getRoundTrips().getCount() > 0) {
            figures.add(
                    figure(
                            subject,
                            "mean round trip",
                            Unit.MILLISECONDS,
                            meanMillis(peer.getRoundTrips()),
                            25));
        }
        figures.add(
                figure(
                        subject,
                        "probes without a response",
                        Unit.PERCENT,
                        100 * (double) peer.getUnanswered() / (double) Math.max(1, probes),
                        10));
        figures.add(
                figure(
                        subject,
                        "log entries that the latter lacked",
                        Unit.COUNT,
                        (double) peer.getLagEntries(),
                        1_000));
    }

    private static double meanMillis(WorkTimes times) {
        return (double) times.getMicros() / 1e3 / (double) Math.max(1, times.getCount());
    }

    static double longestMillis(WorkTimes times) {
        return (double) times.getLongestMicros() / 1e3;
    }
}
