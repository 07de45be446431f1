package io.lattice.gateway.auth;

import io.lattice.proto.etcdserverpb.AlarmRequest;
import io.lattice.proto.etcdserverpb.AlarmRequest.AlarmAction;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Who may call a method while authentication is on.
enum RequiredRole {
    /// Everybody; and what is about keys or users, where the state that answers decides.
    NOTHING,
    /// Whoever says who it is.
    USER,
    /// Users with the role root.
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
                                    "v3lockpb.Lock/Lock",
                                    "v3lockpb.Lock/Unlock",
                                    "v3electionpb.Election/Campaign",
                                    "v3electionpb.Election/Proclaim",
                                    "v3electionpb.Election/Leader",
                                    "v3electionpb.Election/Observe",
                                    "v3electionpb.Election/Resign"))
                    .flatMap(entries -> entries.entrySet().stream())
                    .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, Map.Entry::getValue));

    private static Map<String, RequiredRole> needing(RequiredRole need, String... methods) {
        return Stream.of(methods).collect(Collectors.toMap(method -> method, _ -> need));
    }

    /// What a method needs by its full name. One that isn't listed needs root.
    static RequiredRole of(String method) {
        return BY_METHOD.getOrDefault(method, ROOT);
    }

    /// What this request needs of such a method: to see alarms is less than to change them.
    RequiredRole of(Object request) {
        return request instanceof AlarmRequest alarm && alarm.getAction() == AlarmAction.GET
                ? USER
                : this;
    }
}
