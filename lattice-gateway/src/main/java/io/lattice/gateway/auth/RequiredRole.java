package io.lattice.gateway.auth;

import io.lattice.gateway.methods.MethodTrait;
import io.lattice.proto.etcdserverpb.AlarmRequest;
import io.lattice.proto.etcdserverpb.AlarmRequest.AlarmAction;

/// The privilege that a caller needs for a gRPC method while authentication is enabled. [AuthGate]
/// checks it before the service receives the request. This is only the first check: permissions on
/// keys, and those for the Auth service, are checked when the request is served.
enum RequiredRole {
    /// No check up front. The method is open to all callers, or it accesses keys or users and is
    /// authorized against the state that serves it.
    NOTHING,
    /// Any authenticated user.
    USER,
    /// A user with the root role.
    ROOT;

    /// Returns the requirement for a full method name. An unknown method requires root.
    static RequiredRole of(String method) {
        if (MethodTrait.AUTHORIZES_ITSELF.appliesTo(method)) {
            return NOTHING;
        }
        return MethodTrait.ANY_USER.appliesTo(method) ? USER : ROOT;
    }

    /// Returns the requirement for one request. Listing alarms needs only an authenticated user,
    /// although changing them needs root.
    RequiredRole of(Object request) {
        return request instanceof AlarmRequest alarm && alarm.getAction() == AlarmAction.GET
                ? USER
                : this;
    }
}
