package io.lattice.server.node;

import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.inspect.Viewer;
import io.lattice.gateway.security.TlsReloader;
import io.lattice.proto.inspect.Excess;
import io.lattice.proto.inspect.LinkReport;
import io.lattice.proto.inspect.NodeVitals;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.connections.OpenFiles;
import io.lattice.raft.metrics.DurationHistogram;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.observability.CallMetrics;
import io.lattice.server.observability.Instruments;
import io.lattice.server.vitals.Trends;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.keyspace.FeatureLevel;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Polls a node's counters, disks and quotas, and reports its vitals. It also runs without
/// telemetry. One thread at a time polls, and any thread may ask for a report.
final class VitalsMeter {
    static final Duration POLL_PAUSE = Duration.ofSeconds(5);

    private static final Logger LOG = LoggerFactory.getLogger(VitalsMeter.class);
    private static final double SLOW_FSYNC_SECONDS = 0.5;

    private final NodeContext node;
    private final HostedGroups groups;
    private final Instruments instruments;
    private final TlsReloader certificates;
    private final Trends trends = new Trends();
    private final long startNanos = System.nanoTime();

    /// Used only by the poll.
    private long sickSeconds;

    VitalsMeter(
            NodeContext node,
            HostedGroups groups,
            Instruments instruments,
            TlsReloader certificates) {
        this.certificates = certificates;
        this.node = node;
        this.groups = groups;
        this.instruments = instruments;
    }

    void poll() {
        long second = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos);
        if (groups.all().stream()
                .map(HostedGroup::raft)
                .anyMatch(raft -> raft.health().sickness(raft.view().raftId()).isPresent())) {
            sickSeconds += POLL_PAUSE.toSeconds();
        }
        trends.observe(second, counters(), quotas());
        instruments.disks().observe(second);
        instruments.certificates().poll();
    }

    private List<Trends.Counter> counters() {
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
        for (HostedGroup group : groups.all()) {
            counters.add(
                    new Trends.Counter(
                            Excess.Kind.LEADER_CHANGES,
                            group.name(),
                            group.raft().metrics().leaderChanges(),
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

    private Map<String, Trends.Usage> quotas() {
        Map<String, Trends.Usage> quotas = new HashMap<>();
        for (HostedGroup group : groups.all()) {
            try {
                for (Tenant tenant : node.tenants().get().of(group.name())) {
                    long quota = tenant.quota().storedBytes();
                    long stored =
                            quota == 0
                                    ? 0
                                    : group.raft().store().keyspaceBytes(tenant.keyspace(), true);
                    // Thousands of nearly empty tenants need no history.
                    if (100 * stored > quota) {
                        quotas.put(tenant.name(), new Trends.Usage(stored, quota));
                    }
                }
            } catch (StoreUnavailableException e) {
                LOG.debug("a snapshot is being installed", e);
            }
        }
        return quotas;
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
