package io.lattice.gateway.health;

import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Gives the health endpoints access to the state of the node. Methods are called on event loops
/// and must not block: they return at once or report through a callback.
public interface NodeHealth {
    /// Returns whether this node knows a leader of the Raft group.
    boolean hasLeader();

    /// Returns the names of the active alarms, as in etcd's AlarmType.
    List<String> alarms();

    /// Reads from the store as a client would.
    ///
    /// @param linearizable whether the leader has to confirm the read
    /// @param result receives null on success, or the error text that a client would get; called
    ///     once, on any thread
    void read(boolean linearizable, Consumer<@Nullable String> result);

    /// Returns the data for the body of `/readyz`, excluding the results of the checks.
    Readiness readiness();

    /// Returns whether the node is a learner, which does not serve all kinds of requests.
    default boolean learns() {
        return false;
    }

    /// Returns whether a CORRUPT alarm or a damaged store stops this node from serving.
    default boolean isCorrupt() {
        return false;
    }

    /// Returns the versions, keyed by the field names of etcd's `/version`.
    Map<String, String> versions();

    /// The conditions that determine whether a node is ready to serve, with details for `/readyz`.
    ///
    /// @param cpCacheFresh whether the cached manifest (the control plane's description of the
    ///     tenants) is fresh enough for linearizable operations
    /// @param routingEpochValid whether the manifest has a routing epoch
    /// @param leaderElected whether the Raft group has a leader
    /// @param adaptersReady whether the node accepts requests: its client port is open and it is
    ///     not stopping
    /// @param manifestDigest the manifest's digest: "sha256:" followed by hexadecimal digits
    /// @param routingEpoch the routing epoch of the default tenant
    /// @param cacheAgeSeconds the time since the control plane last confirmed the manifest
    record Readiness(
            boolean cpCacheFresh,
            boolean routingEpochValid,
            boolean leaderElected,
            boolean adaptersReady,
            String manifestDigest,
            long routingEpoch,
            long cacheAgeSeconds) {}
}
