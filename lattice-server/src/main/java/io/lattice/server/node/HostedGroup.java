package io.lattice.server.node;

import io.lattice.gateway.routing.TenantFence;
import io.lattice.gateway.rpc.Headers;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.GroupMember;
import java.util.concurrent.CompletableFuture;

/// One Raft group running on this node. It bundles the local Raft member, the group's background
/// work ([GroupTasks]), and the gRPC services for the tenants stored in the group ([GroupApi]).
/// Thread-safe. An instance is started and stopped once.
final class HostedGroup {
    private final NodeContext node;
    private final Placement placement;
    private final GroupMember member;
    private final GroupHandle raft;
    private final GroupTasks tasks;
    private final GroupApi api;

    HostedGroup(NodeContext node, Placement placement, GroupMember member) {
        this.node = node;
        this.placement = placement;
        this.member = member;
        this.raft = member.handle();
        String name = placement.group();
        node.tenantPools().add(name, raft);
        Headers headers =
                new Headers(
                        RaftMapping.clusterId(node.config(), placement, member),
                        raft.view().raftId(),
                        raft.view()::term);
        raft.answerWith(headers);
        TenantFence fence =
                new TenantFence(raft::keyspace, copy -> node.access().withholds(name, copy));
        this.tasks = new GroupTasks(node, placement, raft, headers, fence);
        this.api =
                new GroupApi(
                        node, name, raft, headers, fence, tasks.spaceKeeper(), tasks.leaseTicker());
    }

    /// Follows a changed manifest at once, which may have moved a tenant or may ask for a move.
    void followManifest() {
        tasks.placeNow();
    }

    /// Returns whether the group's members agree on their list themselves.
    boolean isAgreed() {
        return Placement.isAgreed(node.config(), name());
    }

    /// Starts the group's background tasks and its readiness check.
    void start() {
        tasks.start();
        api.start();
    }

    /// Returns a future that completes when the group can be served.
    CompletableFuture<Void> ready() {
        return tasks.ready();
    }

    /// Returns whether the group can be served. Once true it stays true, even if the leader is
    /// lost.
    boolean isReady() {
        return ready().isDone();
    }

    String name() {
        return placement.group();
    }

    Placement placement() {
        return placement;
    }

    GroupMember member() {
        return member;
    }

    GroupHandle raft() {
        return raft;
    }

    GroupApi api() {
        return api;
    }

    /// Returns whether this node knows the group's leader.
    boolean hasLeader() {
        return raft.view().leader() != null;
    }

    /// Stops publishing, and ends the streams and waiting calls of a group that this node is leaving.
    void stopServing() {
        tasks.stopPublishing();
        api.stopWatches();
        api.stopWaiting();
    }

    /// Stops the group's background tasks. Must be called only after the calls have drained,
    /// because lease time has to keep advancing during the drain.
    void stop() {
        tasks.stop();
        api.stop();
        node.tenantPools().remove(name(), raft);
        tasks.close();
    }
}
