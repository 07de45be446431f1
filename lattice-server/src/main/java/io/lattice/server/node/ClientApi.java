package io.lattice.server.node;

import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerTransportFilter;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.protobuf.services.HealthStatusManager;
import io.lattice.cp.routing.RoutingTable;
import io.lattice.gateway.admission.EpochCheck;
import io.lattice.gateway.admission.Limit;
import io.lattice.gateway.admission.LiveTenants;
import io.lattice.gateway.admission.ServerNameUrls;
import io.lattice.gateway.admission.TenantAdmission;
import io.lattice.gateway.audit.AuditLog;
import io.lattice.gateway.http.ClientPort;
import io.lattice.gateway.http.EtcdServices;
import io.lattice.gateway.http.ListeningSocket;
import io.lattice.gateway.inspect.LeaseRenewers;
import io.lattice.gateway.inspect.LifeHeader;
import io.lattice.gateway.inspect.LoadMeter;
import io.lattice.gateway.inspect.NodeViews;
import io.lattice.gateway.inspect.ViewExchange;
import io.lattice.gateway.routing.TenantRouter;
import io.lattice.gateway.rpc.CallLimits;
import io.lattice.gateway.rpc.CallLoop;
import io.lattice.gateway.rpc.CheckedRequests;
import io.lattice.gateway.rpc.ServiceMethods;
import io.lattice.gateway.security.ClientName;
import io.lattice.gateway.security.PortTls;
import io.lattice.proto.etcdserverpb.ClusterGrpc;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.inspect.InspectGrpc;
import io.lattice.raft.connections.OpenFiles;
import io.lattice.server.config.LatticeConfig;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The services of the client port, with the interceptors that a call passes before it is routed to
/// the [GroupApi] of its tenant. Thread-safe.
final class ClientApi {
    private final HealthStatusManager health = new HealthStatusManager();
    private final LeaseRenewers renewers = new LeaseRenewers();
    private final NodeContext node;
    private final HostedGroups groups;
    private final NodeTelemetry telemetry;
    private final @Nullable PortTls tls;
    private final TenantAdmission admission;
    private final TenantRouter router;
    private final @Nullable AuditLog audit;
    private final CallLimits limits;
    private final LoadMeter load;
    private final ViewExchange exchange;

    ClientApi(
            NodeContext node, HostedGroups groups, NodeTelemetry telemetry, @Nullable PortTls tls) {
        LatticeConfig config = node.config();
        LiveTenants tenants = node.tenants();
        EpochCheck epochs =
                new EpochCheck(
                        new RoutingTable(tenants::manifest), telemetry.routing().dirtyEpochs());
        this.node = node;
        this.groups = groups;
        this.telemetry = telemetry;
        this.tls = tls;
        this.admission = ClientPortMapping.admission(config, tenants, epochs, tls);
        this.router =
                new TenantRouter(
                        tenants,
                        groups::methods,
                        node.access()::isDecidable,
                        epochs,
                        node.access().members(),
                        node.reads().memory(),
                        telemetry.routing(),
                        config.limits().requestTimeout());
        LatticeConfig.AuditLog audited = config.telemetry().auditLog();
        this.audit =
                audited == null
                        ? null
                        : new AuditLog(
                                audited.reads(),
                                telemetry.requestIds(),
                                admission::tenantName,
                                admission::isMaintenance,
                                CallLoop::direct);
        this.limits = new CallLimits(admission, tenants, node.pools(), node.reads().memory());
        this.load = telemetry.load();
        admission.findUsersBy(groups::user);
        admission.countRefusalsBy(load::countRefusal);
        this.exchange =
                new ViewExchange(
                        telemetry.reports(),
                        telemetry.records(),
                        load,
                        renewers,
                        tenants,
                        node.access().adminParts().groups());
    }

    /// Returns the interceptors of all services, in calling order.
    List<ServerInterceptor> interceptors() {
        return audit == null
                ? List.of(admission, load, limits)
                : List.of(audit, admission, load, limits);
    }

    /// Returns the filters of all connections, in calling order.
    List<ServerTransportFilter> filters() {
        return audit == null
                ? List.of(new ClientName(), admission, load, telemetry.clientCertificates())
                : List.of(audit, new ClientName(), admission, load, telemetry.clientCertificates());
    }

    private Stream<ServerServiceDefinition> services() {
        NodeViews views = new NodeViews(admission, exchange);
        LifeHeader life = new LifeHeader(node.access().adminParts().groups().life());
        ServerNameUrls urls = new ServerNameUrls(node.tenants());
        return Stream.concat(
                EtcdServices.API.stream()
                        .map(router::route)
                        .map(ServiceMethods.intercepting(LeaseGrpc.SERVICE_NAME, renewers))
                        .map(ServiceMethods.intercepting(InspectGrpc.SERVICE_NAME, views))
                        .map(ServiceMethods.intercepting(ClusterGrpc.SERVICE_NAME, urls)),
                Stream.of(ServerInterceptors.intercept(health.getHealthService(), life)));
    }

    /// Serves clients on bound sockets. Called once.
    ///
    /// @throws IOException if a socket cannot be used
    ClientPort serve(List<ListeningSocket> sockets, OpenFiles files) throws IOException {
        LatticeConfig config = node.config();
        RequestSize.warnIfReduced(config);
        CheckedRequests checks = new CheckedRequests(RequestSize.messageBytesMax(config));
        health.setStatus(HealthStatusManager.SERVICE_NAME_ALL_SERVICES, ServingStatus.SERVING);
        node.threads()
                .repeat(
                        "the check of the clients' access",
                        NodeContext.ACCESS_POLL_PAUSE,
                        limits::endDenied);
        node.access().offerViews(exchange, admission);
        return ClientPort.start(
                new ClientPort.Listeners(
                        sockets,
                        tls,
                        config.grpc()
                                .rules()
                                .allowing(
                                        config.limits().capacity().ofNode(Limit.STREAMS).value())),
                ClientPortMapping.limits(config, checks, files, groups.all().size()),
                services().map(checks::check).toList(),
                interceptors(),
                filters(),
                telemetry.calls(),
                config.grpc().browsers(),
                telemetry.endpoints(),
                telemetry.metricsPage());
    }

    /// Makes gRPC's health service report that the node no longer serves.
    void reportStopping() {
        health.enterTerminalState();
    }

    /// Ends the streams that are relayed to other nodes.
    void stopRouting() {
        router.stop();
    }
}
