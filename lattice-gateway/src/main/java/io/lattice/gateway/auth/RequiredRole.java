package io.lattice.gateway.auth;

import io.lattice.proto.etcdserverpb.AlarmRequest;
import io.lattice.proto.etcdserverpb.AlarmRequest.AlarmAction;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The privilege that a caller needs for a gRPC method while authentication is enabled. [AuthGate]
/// checks it before the service receives the request. This is only the first check: permissions on
/// keys, and those for the Auth service, are checked when the request is served. A method that is
/// not listed here requires the root role.
enum RequiredRole {
    /// No check up front. The method is open to all callers, or it accesses keys or users and is
    /// authorized against the state that serves it.
    NOTHING,
    /// Any authenticated user.
    USER,
    /// A user with the root role.
    ROOT;

    private static final Map<String, RequiredRole> BY_METHOD =
            Stream.of(
                            needing(
                                    NOTHING,
                                    "etcdserverpb.KV/Range",
                                    "etcdserverpb.KV/RangeStream",
                                    "etcdserverpb.KV/Put",
                                    "etcdserverpb.KV/DeleteRange",
                                    "etcdserverpb.KV/Txn",
                                    "etcdserverpb.Watch/Watch",
                                    "etcdserverpb.Lease/LeaseKeepAlive",
                                    // Their services check the user, which a moved call keeps.
                                    "v3lockpb.Lock/Lock",
                                    "v3electionpb.Election/Campaign",
                                    "lattice.inspect.v1.Inspect/Browse",
                                    "lattice.inspect.v1.Inspect/Search",
                                    "lattice.inspect.v1.Inspect/History",
                                    "lattice.inspect.v1.Inspect/Changes",
                                    "etcdserverpb.Auth/AuthEnable",
                                    "etcdserverpb.Auth/AuthDisable",
                                    "etcdserverpb.Auth/AuthStatus",
                                    "etcdserverpb.Auth/Authenticate",
                                    "etcdserverpb.Auth/UserAdd",
                                    "etcdserverpb.Auth/UserGet",
                                    "etcdserverpb.Auth/UserList",
                                    "etcdserverpb.Auth/UserDelete",
                                    "etcdserverpb.Auth/UserChangePassword",
                                    "etcdserverpb.Auth/UserGrantRole",
                                    "etcdserverpb.Auth/UserRevokeRole",
                                    "etcdserverpb.Auth/RoleAdd",
                                    "etcdserverpb.Auth/RoleGet",
                                    "etcdserverpb.Auth/RoleList",
                                    "etcdserverpb.Auth/RoleDelete",
                                    "etcdserverpb.Auth/RoleGrantPermission",
                                    "etcdserverpb.Auth/RoleRevokePermission"),
                            needing(
                                    USER,
                                    "etcdserverpb.Lease/LeaseGrant",
                                    "etcdserverpb.Lease/LeaseRevoke",
                                    "etcdserverpb.Lease/LeaseTimeToLive",
                                    "etcdserverpb.Lease/LeaseLeases",
                                    "etcdserverpb.Cluster/MemberList",
                                    "etcdserverpb.Maintenance/Status",
                                    "lattice.admin.v1.Admin/DescribeHistory",
                                    "v3lockpb.Lock/Unlock",
                                    "v3electionpb.Election/Proclaim",
                                    "v3electionpb.Election/Leader",
                                    "v3electionpb.Election/Observe",
                                    "v3electionpb.Election/Resign"))
                    .flatMap(entries -> entries.entrySet().stream())
                    .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, Map.Entry::getValue));

    private static Map<String, RequiredRole> needing(RequiredRole need, String... methods) {
        return Stream.of(methods).collect(Collectors.toMap(method -> method, _ -> need));
    }

    /// Returns the requirement for a full method name. A method that is not listed requires root.
    static RequiredRole of(String method) {
        return BY_METHOD.getOrDefault(method, ROOT);
    }

    /// Returns the requirement for one request. Listing alarms needs only an authenticated user,
    /// although changing them needs root.
    RequiredRole of(Object request) {
        return request instanceof AlarmRequest alarm && alarm.getAction() == AlarmAction.GET
                ? USER
                : this;
    }
}
