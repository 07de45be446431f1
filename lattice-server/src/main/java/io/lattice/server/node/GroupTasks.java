package io.lattice.server.node;

import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.corruption.CorruptionCheck;
import io.lattice.gateway.lease.LeaseTicker;
import io.lattice.gateway.maintenance.AutoCompactor;
import io.lattice.gateway.maintenance.HoldKeeper;
import io.lattice.gateway.maintenance.SetbackRecorder;
import io.lattice.gateway.maintenance.SpaceKeeper;
import io.lattice.gateway.maintenance.SpaceReclaimer;
import io.lattice.gateway.routing.TenantFence;
import io.lattice.gateway.rpc.Headers;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.polls.PeriodicTask;
import io.lattice.server.adoption.GroupAdoptions;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.placement.GroupMoves;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;

/// The background work of one Raft group on this node, such as lease expiry, automatic compaction,
/// corruption checks and moves of tenants. Thread-safe. An instance is started and stopped once.
final class GroupTasks {
    private final TenantFence fence;
    private final GroupReadiness readiness;
    private final MemberPublisher publisher;
    private final LevelRaiser levels;
    private final LeaseTicker leaseTicker;
    private final SpaceKeeper spaceKeeper;
    private final CorruptionCheck corruptionCheck;
    private final CompletableFuture<Void> ready;
    private final GroupMoves moves;
    private final GroupAdoptions adoptions;
    private final PeriodicTask placing;
    private final List<PeriodicTask> polls;

    GroupTasks(
            NodeContext node,
            Placement placement,
            GroupHandle raft,
            Headers headers,
            TenantFence fence) {
        LatticeConfig config = node.config();
        String name = placement.group();
        ScheduledExecutorService scheduler = node.threads().scheduler();
        Supplier<List<Tenant>> residents = () -> residents(node.tenants().get().of(name), raft);
        this.fence = fence;
        this.readiness =
                new GroupReadiness(name, raft, config.raft().electionTimeoutMax(), scheduler);
        this.publisher = new MemberPublisher(raft, headers, config, placement, scheduler);
        this.levels = new LevelRaiser(name, raft, config.admin().allowedLevel(), scheduler);
        this.leaseTicker =
                new LeaseTicker(
                        raft, scheduler, e -> ProcessHalt.taskFailed("the lease expiry timer", e));
        this.spaceKeeper =
                new SpaceKeeper(raft, new SpaceReclaimer(raft), residents, headers::memberId);
        this.corruptionCheck =
                new CorruptionCheck(
                        name,
                        raft,
                        residents,
                        node.threads().fairScans(),
                        RaftMapping.corruptionCheck(config),
                        e -> ProcessHalt.taskFailed("the corruption check between members", e));
        this.ready =
                readiness
                        .ready()
                        .thenCompose(_ -> publisher.identify())
                        .thenCompose(_ -> corruptionCheck.sound());
        this.moves = node.access().movesOf(name, raft, spaceKeeper::isOver);
        this.adoptions = new GroupAdoptions(raft, residents, node.adoption(), spaceKeeper::isFull);
        this.placing =
                node.logged("the check of moving tenants", GroupMoves.POLL_PAUSE, this::place);
        this.polls = polls(node, raft, residents);
    }

    private List<PeriodicTask> polls(
            NodeContext node, GroupHandle raft, Supplier<List<Tenant>> residents) {
        AutoCompactor compactor = new AutoCompactor(raft, residents, System::nanoTime);
        HoldKeeper holds =
                new HoldKeeper(raft, residents, spaceKeeper, node.config().backup().holdMax());
        SetbackRecorder setbacks = new SetbackRecorder(raft, residents);
        PeriodicTask measuring =
                node.vital(
                        "measuring the tenants' storage use",
                        SpaceKeeper.POLL_PAUSE,
                        spaceKeeper::poll);
        raft.pollAfterChanges(measuring, SpaceKeeper.WRITING_PAUSE);
        return List.of(
                placing,
                node.logged("the check of adoptions", GroupAdoptions.POLL_PAUSE, adoptions::poll),
                measuring,
                node.vital("the automatic compaction", AutoCompactor.POLL_PAUSE, compactor::poll),
                node.vital(
                        "the check of the history that is kept for backups",
                        HoldKeeper.POLL_PAUSE,
                        holds::poll),
                node.logged("recording clock jumps", SetbackRecorder.POLL_PAUSE, setbacks::poll));
    }

    /// Returns the tenants that own the data in their keyspace. One owner's policies must not
    /// compact or limit another owner's data.
    private static List<Tenant> residents(List<Tenant> assigned, GroupHandle raft) {
        return assigned.stream()
                .filter(tenant -> {
                    String owner = raft.keyspace(tenant.keyspace()).residence().getTenantId();
                    return tenant.route().tenantId().equals(owner);
                })
                .toList();
    }

    private void place() {
        fence.endMoved();
        moves.poll();
    }

    /// Checks for moves without waiting for the next poll.
    void placeNow() {
        placing.runOnce(this::place);
    }

    LeaseTicker leaseTicker() {
        return leaseTicker;
    }

    SpaceKeeper spaceKeeper() {
        return spaceKeeper;
    }

    /// Returns a future that completes when the group can be served.
    CompletableFuture<Void> ready() {
        return ready;
    }

    void start() {
        readiness.start();
        publisher.start();
        levels.start();
        leaseTicker.start();
        polls.forEach(PeriodicTask::start);
        var _ = readiness.ready().thenRun(corruptionCheck::start);
    }

    /// Stops publishing member details and raising the feature level.
    void stopPublishing() {
        publisher.stop();
        levels.stop();
    }

    /// Stops all work except what [#close] ends.
    void stop() {
        // A young group publishes until here, because its last backup needs a feature level.
        stopPublishing();
        readiness.close();
        moves.close();
        adoptions.close();
        polls.forEach(PeriodicTask::stop);
    }

    /// Ends the lease ticks, the reclaiming of space and the comparison of the members.
    void close() {
        leaseTicker.close();
        spaceKeeper.close();
        corruptionCheck.close();
    }
}
