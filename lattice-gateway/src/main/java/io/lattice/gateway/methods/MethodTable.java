package io.lattice.gateway.methods;

import static io.lattice.gateway.methods.MethodTrait.ANY_USER;
import static io.lattice.gateway.methods.MethodTrait.AUDITED_AS_READ;
import static io.lattice.gateway.methods.MethodTrait.AUTHORIZES_ITSELF;
import static io.lattice.gateway.methods.MethodTrait.BLIND_WRITE;
import static io.lattice.gateway.methods.MethodTrait.CLUSTER_WIDE;
import static io.lattice.gateway.methods.MethodTrait.DIAGNOSIS;
import static io.lattice.gateway.methods.MethodTrait.FREE_BYTES;
import static io.lattice.gateway.methods.MethodTrait.FREE_CALL;
import static io.lattice.gateway.methods.MethodTrait.KEY_WRITE;
import static io.lattice.gateway.methods.MethodTrait.LASTING;
import static io.lattice.gateway.methods.MethodTrait.LOCAL;
import static io.lattice.gateway.methods.MethodTrait.MAINTAINS;
import static io.lattice.gateway.methods.MethodTrait.NO_TENANT;
import static io.lattice.gateway.methods.MethodTrait.ON_LEARNER;
import static io.lattice.gateway.methods.MethodTrait.REPAIRS;
import static io.lattice.gateway.methods.MethodTrait.REPEATABLE;
import static io.lattice.gateway.methods.MethodTrait.STORES;
import static io.lattice.gateway.methods.MethodTrait.UNTIMED;

import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Has one row for each method of the client port. A method has the traits of its row and those
/// that stand beside its service. The table never changes, so any thread may read it.
final class MethodTable {
    private static final Map<String, Set<MethodTrait>> ROWS = new HashMap<>();

    static {
        service("etcdserverpb.KV")
                .row("Range", AUTHORIZES_ITSELF, AUDITED_AS_READ, REPEATABLE)
                .row("RangeStream", AUTHORIZES_ITSELF, AUDITED_AS_READ, REPEATABLE)
                .row("Put", AUTHORIZES_ITSELF, STORES, BLIND_WRITE, KEY_WRITE)
                .row("DeleteRange", AUTHORIZES_ITSELF, BLIND_WRITE, KEY_WRITE)
                .row("Txn", AUTHORIZES_ITSELF, STORES, KEY_WRITE)
                .row("Compact", MAINTAINS, BLIND_WRITE, KEY_WRITE);

        service("etcdserverpb.Watch")
                .row("Watch", AUTHORIZES_ITSELF, AUDITED_AS_READ, LASTING, UNTIMED);

        service("etcdserverpb.Lease")
                .row("LeaseGrant", ANY_USER, STORES, BLIND_WRITE)
                .row("LeaseRevoke", ANY_USER, BLIND_WRITE)
                .row(
                        "LeaseKeepAlive",
                        AUTHORIZES_ITSELF,
                        AUDITED_AS_READ,
                        LASTING,
                        UNTIMED,
                        BLIND_WRITE,
                        FREE_CALL)
                .row("LeaseTimeToLive", ANY_USER, AUDITED_AS_READ, REPEATABLE)
                .row("LeaseLeases", ANY_USER, AUDITED_AS_READ, REPEATABLE);

        service("v3lockpb.Lock")
                .row("Lock", AUTHORIZES_ITSELF, LASTING, UNTIMED, STORES)
                .row("Unlock", ANY_USER);

        service("v3electionpb.Election")
                .row("Campaign", AUTHORIZES_ITSELF, LASTING, UNTIMED, STORES)
                .row("Proclaim", ANY_USER, STORES)
                .row("Leader", ANY_USER, AUDITED_AS_READ, REPEATABLE)
                .row("Observe", ANY_USER, AUDITED_AS_READ, LASTING, UNTIMED)
                .row("Resign", ANY_USER);

        service("etcdserverpb.Auth", AUTHORIZES_ITSELF)
                .row("AuthEnable")
                .row("AuthDisable")
                .row("AuthStatus", AUDITED_AS_READ, REPEATABLE)
                .row("Authenticate", REPAIRS, REPEATABLE)
                .row("UserAdd")
                .row("UserGet", REPEATABLE)
                .row("UserList", REPEATABLE)
                .row("UserDelete")
                .row("UserChangePassword")
                .row("UserGrantRole")
                .row("UserRevokeRole")
                .row("RoleAdd")
                .row("RoleGet", REPEATABLE)
                .row("RoleList", REPEATABLE)
                .row("RoleDelete")
                .row("RoleGrantPermission")
                .row("RoleRevokePermission");

        service("etcdserverpb.Cluster", MAINTAINS, REPAIRS)
                .row("MemberAdd", CLUSTER_WIDE)
                .row("MemberRemove", CLUSTER_WIDE)
                .row("MemberUpdate", CLUSTER_WIDE)
                .row("MemberList", ANY_USER, AUDITED_AS_READ)
                .row("MemberPromote", CLUSTER_WIDE);

        service("etcdserverpb.Maintenance", MAINTAINS)
                .row("Alarm", REPEATABLE)
                .row("Status", ANY_USER, REPAIRS, AUDITED_AS_READ, REPEATABLE, LOCAL, ON_LEARNER)
                .row("Defragment", LOCAL)
                .row("Hash", AUDITED_AS_READ, REPEATABLE, LOCAL)
                .row("HashKV", AUDITED_AS_READ, REPEATABLE, LOCAL)
                .row("Snapshot", REPEATABLE, UNTIMED, FREE_BYTES, ON_LEARNER)
                .row("MoveLeader", CLUSTER_WIDE, LOCAL)
                .row("Downgrade", CLUSTER_WIDE);

        service("lattice.inspect.v1.Inspect", MAINTAINS, AUDITED_AS_READ, REPEATABLE)
                .row("Browse", AUTHORIZES_ITSELF)
                .row("Search", AUTHORIZES_ITSELF)
                .row("Usage")
                .row("History", AUTHORIZES_ITSELF)
                .row("Changes", AUTHORIZES_ITSELF)
                .row("Leases")
                .row("Watchers", ON_LEARNER)
                .row("Load", DIAGNOSIS, ON_LEARNER)
                .row("Status", NO_TENANT, REPAIRS, DIAGNOSIS, ON_LEARNER)
                .row("ReadRecord", NO_TENANT, REPAIRS, DIAGNOSIS, ON_LEARNER)
                .row("Diagnostics", NO_TENANT, REPAIRS, DIAGNOSIS, ON_LEARNER);

        service("lattice.admin.v1.Admin")
                .row("DescribeHistory", ANY_USER, MAINTAINS, REPAIRS, AUDITED_AS_READ, REPEATABLE);

        service("lattice.admin.v1.Admin", CLUSTER_WIDE, MAINTAINS, NO_TENANT, REPAIRS)
                .row("BackupStatus", AUDITED_AS_READ)
                .row("RequestBackup")
                .row("DescribeImport", AUDITED_AS_READ)
                .row("ImportHistory")
                .row("StartAdoption")
                .row("DescribeAdoption", AUDITED_AS_READ)
                .row("CancelAdoption")
                .row("SwitchAdoption")
                .row("FinishAdoption")
                .row("CreateTenant")
                .row("ListTenants", AUDITED_AS_READ)
                .row("GetTenant", AUDITED_AS_READ)
                .row("UpdateTenant")
                .row("EraseTenant")
                .row("ListCopies")
                .row("EraseCopy")
                .row("MoveTenant")
                .row("CancelMove")
                .row("PlanBalance", AUDITED_AS_READ)
                .row("RebuildCatalog")
                .row("DescribeCluster", AUDITED_AS_READ)
                .row("DescribeAccess", AUDITED_AS_READ)
                .row("CloseCluster")
                .row("OpenCluster")
                .row("RestrictClient")
                .row("ListRestrictions", AUDITED_AS_READ)
                .row("LiftRestriction")
                .row("AddNode")
                .row("RemoveNode")
                .row("CreateGroup")
                .row("UpdateGroup")
                .row("RemoveGroup");

        service("grpc.health.v1.Health", AUDITED_AS_READ).row("Check").row("Watch", UNTIMED);
    }

    private MethodTable() {}

    static Set<MethodTrait> traitsOf(String method) {
        return ROWS.getOrDefault(method, Set.of());
    }

    /// Returns the full names of all methods.
    static Set<String> methods() {
        return Set.copyOf(ROWS.keySet());
    }

    private static Service service(String name, MethodTrait... shared) {
        return new Service(name, List.of(shared));
    }

    private record Service(String name, List<MethodTrait> shared) {
        Service row(String method, MethodTrait... own) {
            Set<MethodTrait> traits = EnumSet.noneOf(MethodTrait.class);
            traits.addAll(shared);
            Collections.addAll(traits, own);
            ROWS.put(name + "/" + method, traits);
            return this;
        }
    }
}
