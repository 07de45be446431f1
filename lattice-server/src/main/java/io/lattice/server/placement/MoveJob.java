package io.lattice.server.placement;

import io.grpc.StatusRuntimeException;
import io.lattice.proto.command.ResidenceStep;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.proto.peer.HashCopyRequest;
import io.lattice.proto.peer.HashReply;
import io.lattice.proto.store.Move;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.move.MoveGroups;
import io.lattice.statemachine.move.MoveTurn;
import io.lattice.statemachine.move.Mover;
import io.lattice.statemachine.query.DataPart;
import java.io.IOException;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Carries out one attempt to move a tenant, for as long as this node leads the tenant's group. It
/// connects the [Mover] to the two groups, repeats it after failures, and cancels an attempt that
/// makes no progress. One thread owns it.
final class MoveJob implements MoveGroups {
    private static final Logger LOG = LoggerFactory.getLogger(MoveJob.class);

    /// An attempt is cancelled if the target takes nothing for this long. Its hold would otherwise
    /// keep the history from being compacted.
    private static final Duration STALL_MAX = Duration.ofMinutes(1);

    private static final long PAUSE_MS_MAX = 2_000;
    private static final long PAUSE_MS_STEP = 100;

    private final GroupMoves.Source source;
    private final String tenant;
    private final int keyspace;
    private final long epoch;
    private final String target;
    private long progressNanos = System.nanoTime();

    MoveJob(GroupMoves.Source source, String tenant, int keyspace, long epoch, String target) {
        this.source = source;
        this.tenant = tenant;
        this.keyspace = keyspace;
        this.epoch = epoch;
        this.target = target;
    }

    void run() throws InterruptedException {
        Mover mover = new Mover(this, keyspace, epoch, target, System::nanoTime);
        LOG.info("moving tenant {} from group {} to group {}", tenant, source.name(), target);
        // There is no pause before the first repetition, because the tenant may be frozen.
        for (long pauseMs = 0; leads(); pauseMs = Math.min(PAUSE_MS_MAX, pauseMs + PAUSE_MS_STEP)) {
            try {
                if (System.nanoTime() - progressNanos > STALL_MAX.toNanos()) {
                    progressNanos = System.nanoTime();
                    mover.cancel(
                            "group %s accepted no data for %d s"
                                    .formatted(target, STALL_MAX.toSeconds()));
                }
                mover.run(new MoveResults(source.catalog(), keyspace, epoch));
                logEnd();
                return;
            } catch (IOException | StatusRuntimeException | StoreUnavailableException e) {
                LOG.info(
                        "the move of tenant {} is retried automatically: {}",
                        tenant,
                        e.getMessage());
            }
            Thread.sleep(pauseMs);
        }
    }

    private void logEnd() {
        Move move = source.group().keyspace(keyspace).residence().getMove();
        if (move.getFailure().isEmpty()) {
            LOG.info("tenant {} has moved to group {}", tenant, target);
        } else {
            LOG.warn(
                    "the move did not complete, so tenant {} stays in group {}: {} (the move is not retried; to try again, run `lattice tenant move`)",
                    tenant,
                    source.name(),
                    move.getFailure());
        }
    }

    private boolean leads() {
        return source.group().view().isReadyLeader();
    }

    @Override
    public StateStore store() {
        return source.group().store();
    }

    @Override
    public Residence atSource(ResidenceStep step) throws IOException, InterruptedException {
        if (!leads()) {
            throw new IOException("this node no longer leads group " + source.name());
        }
        return source.apply(keyspace, step);
    }

    @Override
    public Residence atTarget(ResidenceStep step, Duration timeout)
            throws IOException, InterruptedException {
        Keyspace state = source.group().keyspace(keyspace);
        Move move = state.residence().getMove();
        if (move.getRunning()
                && move.getHold() < state.compactRevision()
                && source.overQuota().test(keyspace)) {
            var _ =
                    atSource(
                            Mover.cancellation(
                                    epoch,
                                    "the history that had to be kept during the move put the tenant over its storage quota"));
        }
        Residence residence = source.groups().step(target, keyspace, step, timeout);
        if (step.hasCopy() || residence.getLeftovers()) {
            progressNanos = System.nanoTime();
        }
        return residence;
    }

    @Override
    public int hashAtTarget(DataPart.Keys keys, long revision) throws InterruptedException {
        HashCopyRequest.Builder request = HashCopyRequest.newBuilder().setGroup(target);
        request.getKeysBuilder()
                .setKeyspace(keyspace)
                .setRevision(revision)
                .setFirstKey(keys.first())
                .setEndKey(keys.end());
        HashReply reply =
                source.groups()
                        .call(
                                target,
                                GroupsGrpc.getHashCopyMethod(),
                                request.build(),
                                MoveTurn.STEP_TIMEOUT);
        progressNanos = System.nanoTime();
        return reply.getHash();
    }
}
