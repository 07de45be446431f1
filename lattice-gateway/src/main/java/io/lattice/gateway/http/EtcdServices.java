package io.lattice.gateway.http;

import io.grpc.ServiceDescriptor;
import io.grpc.health.v1.HealthGrpc;
import io.lattice.proto.admin.AdminGrpc;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.etcdserverpb.ClusterGrpc;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.WatchGrpc;
import io.lattice.proto.inspect.InspectGrpc;
import io.lattice.proto.v3electionpb.ElectionGrpc;
import io.lattice.proto.v3lockpb.LockGrpc;
import java.util.List;
import java.util.stream.Stream;

/// Lists the descriptors of the client port's gRPC services, including those that respond with
/// Unimplemented. The JSON gateway derives its HTTP paths from them.
public final class EtcdServices {
    /// etcd's API and Lattice's own services. They belong to a tenant, and the JSON gateway serves
    /// them too.
    public static final List<ServiceDescriptor> API =
            List.of(
                    KVGrpc.getServiceDescriptor(),
                    WatchGrpc.getServiceDescriptor(),
                    LeaseGrpc.getServiceDescriptor(),
                    ClusterGrpc.getServiceDescriptor(),
                    MaintenanceGrpc.getServiceDescriptor(),
                    AuthGrpc.getServiceDescriptor(),
                    LockGrpc.getServiceDescriptor(),
                    ElectionGrpc.getServiceDescriptor(),
                    AdminGrpc.getServiceDescriptor(),
                    InspectGrpc.getServiceDescriptor());

    /// etcd's API, gRPC's health service and Lattice's own services. Call metrics are recorded for
    /// these services.
    public static final List<ServiceDescriptor> DESCRIPTORS =
            Stream.concat(API.stream(), Stream.of(HealthGrpc.getServiceDescriptor())).toList();

    private EtcdServices() {}
}
