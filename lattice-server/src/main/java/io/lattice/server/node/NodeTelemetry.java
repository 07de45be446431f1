package io.lattice.server.node;

import io.grpc.ServerTransportFilter;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.audit.RequestIds;
import io.lattice.gateway.http.EtcdServices;
import io.lattice.gateway.http.HealthEndpoints;
import io.lattice.gateway.inspect.LoadMeter;
import io.lattice.gateway.inspect.SlowRequests;
import io.lattice.gateway.routing.RoutingCounts;
import io.lattice.gateway.security.PortTls;
import io.lattice.gateway.security.TlsReloader;
import io.lattice.raft.RaftMetrics;
import io.lattice.raft.metrics.DurationHistogram;
import io.lattice.server.catalog.Manifests;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.observability.CallMetrics;
import io.lattice.server.observability.Instruments;
import io.lattice.server.observability.Telemetry;
import io.lattice.server.record.RecordService;
import io.lattice.server.record.Recorder;
import io.lattice.server.vitals.CertificateDates;
import io.lattice.server.vitals.Disks;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// What a node reports about itself: its health, its metrics, its status page and its record. Thread-safe. An
/// instance is started and closed once.
final class NodeTelemetry implements AutoCloseable {
    private final RequestIds requestIds = new RequestIds();
    private final RoutingCounts routing = new RoutingCounts();
    private final LatticeConfig config;
    private final HostedGroups groups;
    private final CallMetrics calls;
    private final NodeObserver observer;
    private final NodeMeter meter;
    private final LoadMeter load;
    private final Recorder recorder;
    private final RecordService records;
    private final Runnable startPolls;
    private final NodeReports reports;
    private final PendingJoins joins;
    private final NodeStatus status;
    private final HealthEndpoints endpoints;
    private final Instruments instruments;
    private volatile @Nullable Telemetry ports;

    NodeTelemetry(
            NodeContext node, Manifests manifests, HostedGroups groups, TlsReloader certificates) {
        this.config = node.config();
        this.groups = groups;
        this.calls = new CallMetrics(EtcdServices.DESCRIPTORS);
        this.load =
                new LoadMeter(
                        config.cluster().nodeId(),
                        new SlowRequests(config.telemetry().slowRequest(), requestIds),
                        System::nanoTime);
        this.observer = new NodeObserver(config, groups);
        this.meter = new NodeMeter(node, groups, manifests, observer);
        this.joins = new PendingJoins(groups, node.access());
        this.status = new NodeStatus(groups, node.tenants(), node.manifests(), joins);
        this.endpoints = new HealthEndpoints(status);
        this.instruments =
                new Instruments(
                        calls,
                        () -> durations(RaftMetrics::syncs),
                        () -> durations(RaftMetrics::applies),
                        routing,
                        observer::links,
                        endpoints.checks(),
                        new Disks(config.paths().dataDir(), config.paths().walDir()),
                        new CertificateDates(certificates::materials));
        this.recorder =
                new Recorder(
                        config.paths().dataDir(),
                        node.tenants(),
                        load,
                        () ->
                                groups.all().stream()
                                        .map(group -> group.raft().metrics().work())
                                        .toList());
        this.records = new RecordService(config, recorder, node.tenants(), this::metrics);
        VitalsMeter vitals =
                new VitalsMeter(node, groups, instruments, certificates, meter, recorder);
        this.reports = new NodeReports(node, groups, manifests, observer, meter, vitals);
        this.startPolls =
                () ->
                        node.threads()
                                .repeat(
                                        "the poll of the node's vitals",
                                        () -> Recorder.untilPoll(VitalsMeter.POLL_PAUSE),
                                        vitals::poll);
    }

    /// Starts the record. Unless telemetry is disabled, it also starts observing the node, and opens the telemetry ports.
    ///
    /// @throws IOException if an address cannot be bound
    void start(@Nullable PortTls clientTls) throws IOException {
        recorder.start(RecordService.describe(config));
        startPolls.run();
        if (!config.telemetry().enabled()) {
            return;
        }
        observer.start(meter::countKeys);
        ports =
                Telemetry.serve(
                        TelemetryMapping.ports(config.telemetry(), clientTls),
                        meter::snapshot,
                        instruments,
                        RaftMetrics::ratis,
                        endpoints);
    }

    private List<DurationHistogram> durations(Function<RaftMetrics, DurationHistogram> of) {
        return groups.all().stream().map(group -> of.apply(group.raft().metrics())).toList();
    }

    /// Lets the node report itself ready, once it has joined the groups of these tenants.
    void beginServing(List<Tenant> tenants) {
        joins.start(tenants);
        recorder.beginServing();
        status.serving(true);
    }

    void endServing() {
        status.serving(false);
        joins.close();
    }

    RequestIds requestIds() {
        return requestIds;
    }

    RoutingCounts routing() {
        return routing;
    }

    CallMetrics calls() {
        return calls;
    }

    NodeObserver observer() {
        return observer;
    }

    ServerTransportFilter clientCertificates() {
        return instruments.certificates().filter();
    }

    NodeReports reports() {
        return reports;
    }

    Recorder recorder() {
        return recorder;
    }

    LoadMeter load() {
        return load;
    }

    RecordService records() {
        return records;
    }

    private String metrics() {
        Telemetry open = ports;
        return open == null ? "" : open.exposition();
    }

    HealthEndpoints endpoints() {
        return endpoints;
    }

    /// Returns the source of the page `/metrics`, or null if telemetry is disabled.
    @Nullable Supplier<String> metricsPage() {
        Telemetry open = ports;
        return open == null ? null : open::exposition;
    }

    @Override
    public void close() {
        observer.close();
        recorder.close();
        Telemetry open = ports;
        if (open != null) {
            open.close();
        }
    }
}
