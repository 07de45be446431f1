package io.lattice.gateway.methods;

import io.grpc.Status;

/// Decides which calls count as errors in `lattice status`, `lattice top`, the console and the status page. The alert rules and
/// the dashboard select the same codes and methods.
///
/// All other codes are responses that a healthy cluster gives and that clients handle, as for an expired token or lease, a
/// compacted revision or a quota. That includes `UNKNOWN`, with which etcd says that an election has no leader.
public final class ServerFailures {
    private ServerFailures() {}

    /// Returns whether the server has failed a call that ended with a code.
    ///
    /// @param untimed whether the method is [MethodTrait#UNTIMED]. Such a call also ends when its client stops waiting or
    ///     reading, or when a node hands it over
    public static boolean include(Status.Code code, boolean untimed) {
        return switch (code) {
            case UNAVAILABLE, INTERNAL, DATA_LOSS, DEADLINE_EXCEEDED -> !untimed;
            default -> false;
        };
    }
}
