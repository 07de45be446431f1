package io.lattice.raft;

import io.lattice.proto.peer.HealthReport;
import io.lattice.proto.peer.ProbeReply;
import io.lattice.raft.health.HealthMonitor;
import org.jspecify.annotations.Nullable;

/// Handles the requests from other nodes that name no Raft group.
///
/// @param identity responds to probes
/// @param monitor null if this node does not compare its health
record NodeRequestHandler(AbsentGroup identity, @Nullable HealthMonitor monitor)
        implements ClosedGroup {
    @Override
    public ProbeReply probe() {
        return identity.probe();
    }

    @Override
    public @Nullable HealthReport health(HealthReport theirs) {
        return monitor == null ? null : monitor.exchange(theirs);
    }
}
