package io.lattice.gateway.inspect;

import io.grpc.CallOptions;
import io.grpc.Status;
import io.lattice.cp.manifest.Manifest;
import io.lattice.gateway.admission.Administration;
import io.lattice.gateway.admission.LiveTenants;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.groups.GroupCalls;
import io.lattice.proto.inspect.DiagnosticsRequest;
import io.lattice.proto.inspect.DiagnosticsResponse;
import io.lattice.proto.inspect.NodeReport;
import io.lattice.proto.inspect.NodeReportRequest;
import io.lattice.proto.inspect.RecordRequest;
import io.lattice.proto.inspect.RecordResponse;
import io.lattice.proto.inspect.WatchersRequest;
import io.lattice.proto.inspect.WatchersResponse;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.proto.peer.ViewReply;
import io.lattice.proto.peer.ViewRequest;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Describes this node, or asks another node to describe itself. A client therefore needs to reach
/// only one node. The methods block. Thread-safe.
public final class ViewExchange {
    /// A report waits for up to two seconds for further nodes.
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final Source own;
    private final Records records;
    private final LoadMeter load;
    private final LeaseRenewers renewers;
    private final LiveTenants tenants;
    private final GroupCalls nodes;

    /// Describes this node. The methods run on virtual threads, and may block.
    public interface Source {
        WatchersResponse watchers(Tenant tenant, WatchersRequest request)
                throws InterruptedException;

        NodeReport report(Viewer viewer, NodeReportRequest request) throws InterruptedException;
    }

    /// Reads what this node has recorded. The methods run on virtual threads, and may block.
    public interface Records {
        RecordResponse read(Viewer viewer, RecordRequest request) throws InterruptedException;

        /// Serves an administrator.
        DiagnosticsResponse diagnostics(Viewer viewer, DiagnosticsRequest request);
    }

    public ViewExchange(
            Source own,
            Records records,
            LoadMeter load,
            LeaseRenewers renewers,
            LiveTenants tenants,
            GroupCalls nodes) {
        this.own = own;
        this.records = records;
        this.load = load;
        this.renewers = renewers;
        this.tenants = tenants;
        this.nodes = nodes;
    }

    /// Serves an authorized client. Only an administrator may name a node outside its tenant's group.
    ///
    /// @param node the node to describe, or null for this one
    ViewReply ask(Viewer viewer, @Nullable String node, ViewRequest.Builder request)
            throws InterruptedException {
        if (request.hasDiagnostics() && !viewer.isAdministrator()) {
            throw Status.PERMISSION_DENIED
                    .withDescription(
                            "lattice: only an administrator may read a node's configuration, threads, metrics and log. Use an administrator's certificate.")
                    .asRuntimeException();
        }
        if (node == null) {
            return describe(viewer, request.build());
        }
        Manifest manifest = tenants.manifest();
        Manifest.Replica target = manifest.nodes().get(node);
        Manifest.Group group = manifest.groups().get(viewer.tenant().group());
        if (target == null
                || !(viewer.isAdministrator() || (group != null && group.hasNode(node)))) {
            throw Status.NOT_FOUND
                    .withDescription(
                            "lattice: the header lattice-node names an unknown node. Name one of the nodes that `lattice status` shows you.")
                    .asRuntimeException();
        }
        request.setTenant(viewer.tenant().name()).setRank(viewer.rank().name());
        CallOptions timed = CallOptions.DEFAULT.withDeadline(Blocking.deadline(TIMEOUT));
        ViewReply reply =
                nodes.callAll(List.of(target), GroupsGrpc.getViewMethod(), request.build(), timed)
                        .get(target);
        if (reply == null) {
            throw Status.UNAVAILABLE
                    .withDescription(
                            "lattice: the requested node did not respond on its Raft port. Check with `lattice status` that it is running and has the same version, and try again.")
                    .asRuntimeException();
        }
        return reply;
    }

    /// Serves another node's client.
    public ViewReply serve(ViewRequest request) throws InterruptedException {
        Tenant tenant = tenants.get().named(request.getTenant());
        if (tenant == null) {
            throw Status.UNAVAILABLE
                    .withDescription(
                            "lattice: the node does not know the tenant. If the tenant was just created, try again in a moment.")
                    .asRuntimeException();
        }
        return describe(
                new Viewer(tenant, Administration.Rank.valueOf(request.getRank())), request);
    }

    private ViewReply describe(Viewer viewer, ViewRequest request) throws InterruptedException {
        ViewReply.Builder reply = ViewReply.newBuilder();
        return switch (request.getRequestCase()) {
            case WATCHERS ->
                    reply.setWatchers(
                                    renewers.addTo(
                                            own.watchers(viewer.tenant(), request.getWatchers()),
                                            viewer.tenant(),
                                            request.getWatchers()))
                            .build();
            case LOAD -> reply.setLoad(load.read(viewer, request.getLoad())).build();
            case STATUS -> reply.setStatus(own.report(viewer, request.getStatus())).build();
            case RECORD -> reply.setRecord(records.read(viewer, request.getRecord())).build();
            case DIAGNOSTICS ->
                    reply.setDiagnostics(records.diagnostics(viewer, request.getDiagnostics()))
                            .build();
            case REQUEST_NOT_SET -> throw Status.UNIMPLEMENTED.asRuntimeException();
        };
    }
}
