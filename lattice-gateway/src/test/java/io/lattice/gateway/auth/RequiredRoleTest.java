package io.lattice.gateway.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.lattice.gateway.http.EtcdServices;
import io.lattice.proto.etcdserverpb.AlarmRequest;
import io.lattice.proto.etcdserverpb.AlarmRequest.AlarmAction;
import java.util.List;
import org.junit.jupiter.api.Test;

class RequiredRoleTest {
    /// A method that is added to the API is root's until somebody decides otherwise.
    @Test
    void theseAreForRootOnly() {
        List<String> found =
                EtcdServices.DESCRIPTORS.stream()
                        .filter(service -> !service.getName().startsWith("grpc."))
                        .map(ServiceDescriptor::getMethods)
                        .flatMap(methods -> methods.stream())
                        .map(MethodDescriptor::getFullMethodName)
                        .filter(method -> RequiredRole.of(method) == RequiredRole.ROOT)
                        .toList();

        assertThat(found)
                .containsExactlyInAnyOrder(
                        "etcdserverpb.KV/Compact",
                        "etcdserverpb.Cluster/MemberAdd",
                        "etcdserverpb.Cluster/MemberRemove",
                        "etcdserverpb.Cluster/MemberUpdate",
                        "etcdserverpb.Cluster/MemberPromote",
                        "etcdserverpb.Maintenance/Alarm",
                        "etcdserverpb.Maintenance/Defragment",
                        "etcdserverpb.Maintenance/Hash",
                        "etcdserverpb.Maintenance/HashKV",
                        "etcdserverpb.Maintenance/Snapshot",
                        "etcdserverpb.Maintenance/MoveLeader",
                        "etcdserverpb.Maintenance/Downgrade",
                        "lattice.inspect.v1.Inspect/Usage",
                        "lattice.inspect.v1.Inspect/Leases",
                        "lattice.inspect.v1.Inspect/Watchers",
                        "lattice.inspect.v1.Inspect/Load",
                        "lattice.inspect.v1.Inspect/Status",
                        "lattice.inspect.v1.Inspect/ReadRecord",
                        "lattice.inspect.v1.Inspect/Diagnostics",
                        "lattice.admin.v1.Admin/BackupStatus",
                        "lattice.admin.v1.Admin/RequestBackup",
                        "lattice.admin.v1.Admin/DescribeImport",
                        "lattice.admin.v1.Admin/StartAdoption",
                        "lattice.admin.v1.Admin/DescribeAdoption",
                        "lattice.admin.v1.Admin/CancelAdoption",
                        "lattice.admin.v1.Admin/SwitchAdoption",
                        "lattice.admin.v1.Admin/FinishAdoption",
                        "lattice.admin.v1.Admin/ImportHistory",
                        "lattice.admin.v1.Admin/CreateTenant",
                        "lattice.admin.v1.Admin/ListTenants",
                        "lattice.admin.v1.Admin/GetTenant",
                        "lattice.admin.v1.Admin/UpdateTenant",
                        "lattice.admin.v1.Admin/EraseTenant",
                        "lattice.admin.v1.Admin/MoveTenant",
                        "lattice.admin.v1.Admin/CancelMove",
                        "lattice.admin.v1.Admin/PlanBalance",
                        "lattice.admin.v1.Admin/RebuildCatalog",
                        "lattice.admin.v1.Admin/DescribeCluster",
                        "lattice.admin.v1.Admin/DescribeAccess",
                        "lattice.admin.v1.Admin/CloseCluster",
                        "lattice.admin.v1.Admin/OpenCluster",
                        "lattice.admin.v1.Admin/RestrictClient",
                        "lattice.admin.v1.Admin/ListRestrictions",
                        "lattice.admin.v1.Admin/LiftRestriction",
                        "lattice.admin.v1.Admin/AddNode",
                        "lattice.admin.v1.Admin/ListCopies",
                        "lattice.admin.v1.Admin/EraseCopy",
                        "lattice.admin.v1.Admin/UpdateGroup",
                        "lattice.admin.v1.Admin/RemoveGroup",
                        "lattice.admin.v1.Admin/RemoveNode",
                        "lattice.admin.v1.Admin/CreateGroup");
    }

    @Test
    void everyUserMaySeeAlarms() {
        AlarmRequest.Builder request = AlarmRequest.newBuilder();

        assertThat(RequiredRole.ROOT.of(request.build())).isEqualTo(RequiredRole.USER);
        assertThat(RequiredRole.ROOT.of(request.setAction(AlarmAction.DEACTIVATE).build()))
                .isEqualTo(RequiredRole.ROOT);
    }
}
