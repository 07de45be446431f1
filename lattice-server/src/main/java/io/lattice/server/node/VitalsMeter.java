package io.lattice.server.node;

import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.inspect.LoadRows;
import io.lattice.gateway.inspect.Viewer;
import io.lattice.gateway.security.TlsReloader;
import io.lattice.proto.inspect.Excess;
import io.lattice.proto.inspect.Interval;
import io.lattice.proto.inspect.LinkReport;
import io.lattice.proto.inspect.LoadRow;
import io.lattice.proto.inspect.NodeVitals;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.connections.OpenFiles;
import io.lattice.raft.metrics.DurationHistogram;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.observability.CallMetrics;
import io.lattice.server.observability.Instruments;
import io.lattice.server.observability.NodeSnapshot;
import io.lattice.server.observability.PolledState;
import io.lattice.server.record.Recorder;
import io.lattice.server.vitals.Trends;
import io.lattice.statemachine.keyspace.FeatureLevel;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// Polls a node's state and counters for its trends and its record, and reports its vitals. It also runs without
/// telemetry. One thread at a time polls, and any thread may ask for a report.
final class VitalsMeter {
    static final Duration POLL_PAUSE = Duration.ofSeconds(5);

    private static final double SLOW_FSYNC_SECONDS = 0.5;

    /// Fewer slow requests in an interval are no evidence, and neither is less than one in a hundred.
    private static final int SLOW_CALLS_MIN = 3;

    private final NodeContext node;
    private final HostedGroups groups;
    private final Instruments instruments;
    private final TlsReloader certificates;
    private final NodeMeter meter;
    private final Recorder recorder;
    private final Trends trends = new Trends();
    private final long startNanos = System.nanoTime();

    /// Used only by the poll.
    private long sickSeconds;

    VitalsMeter(
            NodeContext node,
            HostedGroups groups,
            Instruments instruments,
            TlsReloader certificates,
            NodeMeter meter,
            Recorder recorder) {
        this.meter = meter;
        this.recorder = recorder;
        this.certificates = certificates;
        this.node = node;
        this.groups = groups;
        this.instruments = instruments;
    }

    void poll() {
        long second = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos);
        PolledState state = meter.poll();
        if (recorder.observe(state)) {
            Set<String> asked = new HashSet<>();
            groups.all()
                    .forEach(group ->
                            group.raft().peers().measureRoundTrips(asked, recorder::noteRoundTrip));
        }
        if (state.groups().stream().anyMatch(group -> group.sickness() != null)) {
            sickSeconds += POLL_PAUSE.toSeconds();
        }
        trends.observe(second, counters(state), quotas(state));
        instruments.disks().observe(second);
        instruments.certificates().poll();
    }

    private List<Trends.Counter> counters(PolledState state) {
        CallMetrics.Totals calls = instruments.calls().totals();
        CallMetrics.Totals puts = instruments.calls().puts();
        DurationHistogram.Reading syncs =
                DurationHistogram.sum(instruments.syncs().get()).from(SLOW_FSYNC_SECONDS);
        List<Trends.Counter> counters = new ArrayList<>();
        counters.add(
                new Trends.Counter(Excess.Kind.FAILED_CALLS, "", calls.errors(), calls.requests()));
        counters.add(
                new Trends.Counter(Excess.Kind.FAILED_PUTS, "", puts.errors(), puts.requests()));
        counters.add(
                new Trends.Counter(
                        Excess.Kind.STALE_ROUTING,
                        "",
                        instruments.routing().dirtyEpochs().sum(),
                        0));
        counters.add(
                new Trends.Counter(
                        Excess.Kind.SLOW_FSYNCS,
                        "",
                        syncs.count() - syncs.cumulative().getFirst(),
                        syncs.count()));
        counters.add(
                new Trends.Counter(
                        Excess.Kind.FSYNC_TIME,
                        "",
                        Math.round(1_000 * syncs.sumSeconds()),
                        syncs.count()));
        counters.add(new Trends.Counter(Excess.Kind.SICKNESS, "", sickSeconds, 0));
        for (NodeSnapshot.Group group : state.groups()) {
            counters.add(
                    new Trends.Counter(
                            Excess.Kind.LEADER_CHANGES,
                            group.name(),
                            group.consensus().leaderChanges(),
                            0));
        }
        for (Tenant tenant : node.tenants().get().all()) {
            if (tenant.meter().throttled() > 0) {
                counters.add(
                        new Trends.Counter(
                                Excess.Kind.THROTTLED_CALLS,
                                tenant.name(),
                                tenant.meter().throttled(),
                                0));
            }
        }
        return counters;
    }

    private static Map<String, Trends.Usage> quotas(PolledState state) {
        Map<String, Trends.Usage> quotas = new HashMap<>();
        for (PolledState.Space space : state.spaces()) {
            long quota = space.tenant().quota().storedBytes();
            // Thousands of nearly empty tenants need no history.
            if (100 * space.storedBytes() > quota) {
                quotas.put(space.tenant().name(), new Trends.Usage(space.storedBytes(), quota));
            }
        }
        return quotas;
    }

    private static void addSlowCalls(NodeVitals.Builder vitals, Interval latest) {
        LoadRow requests = LoadRows.total(LoadRows.ordinary(latest.getTenantsList()));
        if (requests.getSlowCalls() >= SLOW_CALLS_MIN
                && 100 * requests.getSlowCalls() >= requests.getTimedCalls()) {
            vitals.addExcessesBuilder()
                    .setKind(Excess.Kind.SLOW_CALLS)
                    .setCount(requests.getSlowCalls())
                    .setTotal(requests.getTimedCalls())
                    .setSeconds(latest.getEndSecond() - latest.getFirstSecond());
        }
    }

    /// Returns the vitals that a viewer may see. It blocks for up to two seconds.
    ///
    /// @param visible the groups that the viewer may see
    NodeVitals report(Viewer viewer, List<GroupHandle> visible) throws InterruptedException {
        LatticeConfig config = node.config();
        Instant now = Instant.now();
        NodeVitals.Builder vitals =
                NodeVitals.newBuilder()
                        .setClockMs(now.toEpochMilli())
                        .setOwnLevel(FeatureLevel.own())
                        .setElectionTimeoutMs(config.raft().electionTimeoutMin().toMillis())
                        .addAllCertificates(
                                instruments
                                        .certificates()
                                        .before(
                                                now.plus(config.telemetry().certificateWarning()),
                                                viewer))
                        .addAllLinks(links(visible))
                        .setFsyncMs(
                                visible.stream()
                                        .mapToLong(group ->
                                                Math.max(
                                                        group.metrics().pendingSyncMs(),
                                                        group.health().fsyncMs()))
                                        .max()
                                        .orElse(0));
        trends.addTo(vitals, viewer);
        addSlowCalls(vitals, recorder.latest(viewer));
        if (viewer.isAdministrator()) {
            vitals.addAllDisks(instruments.disks().reports())
                    .putAllSharedSettings(config.sharedSettings())
                    .addAllCertificateProblems(certificates.problems())
                    .setOpenFiles(OpenFiles.openNow())
                    .setOpenFilesMax(OpenFiles.ofProcess().limit());
            config.contradictions()
                    .forEach(problem -> vitals.addContradictions(problem.toString()));
        }
        return vitals.build();
    }

    /// Measures each peer once, however many groups it shares with this node.
    private List<LinkReport> links(List<GroupHandle> visible) throws InterruptedException {
        Map<String, Supplier<LinkReport>> probes = new TreeMap<>();
        visible.forEach(group ->
                group.members()
                        .forEach(member ->
                                probes.put(
                                        member.nodeId(), () -> LinkProbe.measure(group, member))));
        probes.remove(node.config().cluster().nodeId());
        return Blocking.askAll(probes.values(), Supplier::get).values().stream()
                .filter(link -> link.getRoundTrips() > 0)
                .toList();
    }
}
