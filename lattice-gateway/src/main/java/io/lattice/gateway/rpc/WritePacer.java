package io.lattice.gateway.rpc;

import io.lattice.gateway.admission.FairExecutor;
import io.lattice.proto.command.Command;
import io.lattice.proto.inspect.StageTime.Stage;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.write.Proposer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// Proposes the writes of a Raft group's clients, and keeps one tenant's expensive writes from
/// occupying the single thread that applies the writes of all tenants. A write that may take long
/// to apply goes through its tenant's [HeavyWrites]; all others go straight to the proposer.
/// Thread-safe.
public final class WritePacer {
    private final GroupHandle group;
    private final RequestLimits limits;
    private final WorkLimits workLimits;
    private final FairExecutor scans;
    private final LargeCommands large;
    private final Map<Lane, HeavyWrites> lanes = new ConcurrentHashMap<>();

    /// Identifies a queue of expensive writes. Changes to users and roles have their own queue, so
    /// that a user who floods the server cannot prevent their own deletion.
    private record Lane(int keyspace, boolean auth) {}

    /// Creates the pacer for one Raft group.
    ///
    /// @param scans runs the cost estimates
    public WritePacer(GroupHandle group, RequestLimits limits, FairExecutor scans) {
        this.group = group;
        this.limits = limits;
        this.workLimits = new WorkLimits(limits);
        this.scans = scans;
        this.large = new LargeCommands(group);
    }

    /// Proposes a command or refuses it, and responds to the client in both cases.
    public void propose(Command command, CommandResponder<?> answer) {
        propose(command, answer.reply(), answer, () -> {});
    }

    /// Proposes a command or refuses it.
    ///
    /// @param reply receives a refusal
    /// @param completion receives the outcome of a command that is proposed
    /// @param onRefusal runs before a refusal is sent
    public void propose(
            Command command, Reply<?> reply, Proposer.Completion completion, Runnable onRefusal) {
        reply.trace().continueIn(Stage.QUEUE);
        if (!LargeCommands.isLarge(command)) {
            pace(command, reply, completion, onRefusal);
            return;
        }
        var _ =
                large.areAccepted()
                        .whenComplete((accepted, failure) -> {
                            if (failure == null && accepted) {
                                reply.guard(() -> pace(command, reply, completion, onRefusal));
                                return;
                            }
                            onRefusal.run();
                            if (failure == null) {
                                reply.fail(LargeCommands.refusal(command));
                            } else {
                                reply.fail(ErrorMapper.status(failure));
                            }
                        });
    }

    private void pace(
            Command command, Reply<?> reply, Proposer.Completion completion, Runnable onRefusal) {
        int keyspace = command.getKeyspace();
        WriteWork work = WriteWork.of(command, group.auth(keyspace), limits);
        if (work == null || !work.needsEstimate(workLimits)) {
            long units = work == null ? 0 : work.fixedUnits();
            group.proposer().propose(command, reply.writer(group, units), completion);
            return;
        }
        lanes.computeIfAbsent(
                        new Lane(keyspace, command.hasAuth()),
                        _ -> new HeavyWrites(group, workLimits, limits.timeout(), scans, keyspace))
                .propose(work, reply, completion, onRefusal);
    }
}
