package io.lattice.server.adoption;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.StatusRuntimeException;
import io.lattice.proto.store.SwitchAttempt;
import io.lattice.server.time.NodeClock;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Carries out one attempt to switch: it holds the relayed writes, fences etcd, completes the copy, and opens it.
/// Opening is the commit point. The thread of a [FollowSession] runs an instance once.
///
/// Only this leader can commit the attempt. Until it has proposed that, it may therefore lift the fence without the
/// log, so etcd serves again even if Lattice has lost its quorum. Afterwards, only a logged abort allows that.
final class Switchover {
    private static final Logger LOG = LoggerFactory.getLogger(Switchover.class);

    /// How long the writes may be held before the attempt is given up.
    private static final Duration HOLD_MAX = Duration.ofSeconds(2);

    private final AdoptedTenant tenant;
    private final SourceMember member;
    private final NodeClock clock;
    private final SwitchAttempt attempt;

    /// Brings the copy to the state of the fenced etcd.
    interface Copy {
        /// Copies the keys up to etcd's last revision, its compact revision and its leases.
        void complete(long revision, Deadline deadline) throws IOException, InterruptedException;
    }

    Switchover(AdoptedTenant tenant, SourceMember member, NodeClock clock) {
        this.tenant = tenant;
        this.member = member;
        this.clock = clock;
        this.attempt = tenant.attempt();
    }

    /// Switches, or throws. After a failure, the caller must abort the attempt and lift the aborted fences.
    void run(Copy copy) throws IOException, InterruptedException {
        LOG.info("tenant {} switches: holding its writes", tenant.name());
        long began = clock.nanoTime();
        Deadline deadline = clock.deadline(HOLD_MAX);
        tenant.advance(attempt.toBuilder(), SwitchAttempt.Stage.HOLDING);

        long revision;
        try {
            revision = fenceAndComplete(copy, deadline);
        } catch (IOException | InterruptedException | RuntimeException e) {
            liftFence(e);
            throw e;
        }

        LOG.info("tenant {} switches: opening the copy", tenant.name());
        tenant.advance(
                attempt.toBuilder().setRevision(revision).setSecond(clock.epochSecond()),
                SwitchAttempt.Stage.DONE);
        LOG.info(
                "tenant {} has switched at revision {}, after holding its writes for {} ms",
                tenant.name(),
                revision,
                TimeUnit.NANOSECONDS.toMillis(clock.nanoTime() - began));
    }

    private long fenceAndComplete(Copy copy, Deadline deadline)
            throws IOException, InterruptedException {
        // The context gives the deadline to every call to etcd. A leader that was paused raises no
        // fence.
        try (Context.CancellableContext limited =
                Context.ROOT.withDeadline(deadline, ForkJoinPool.commonPool())) {
            Context outer = limited.attach();
            try {
                LOG.info("tenant {} switches: fencing etcd", tenant.name());
                SourceFence.raise(member, attempt.getFence());
                if (SourceFence.count(member.status()) > 1) {
                    throw new SourceException(
                            "etcd has a CORRUPT alarm that this switch did not raise, perhaps from the switch of another copy, so etcd still refuses writes. If another copy has switched, use that one, and leave the alarm. See `etcdctl alarm list`.");
                }
                long revision = member.revision();
                LOG.info(
                        "tenant {} switches: completing the copy up to revision {}",
                        tenant.name(),
                        revision);
                copy.complete(revision, deadline);
                if (UserFollower.differ(member, tenant.state().auth())) {
                    throw new SourceException(
                            "etcd's users have changed, and are not copied yet. Try again when `lattice adopt status` shows the copy as verified.");
                }
                requireTime(deadline);
                return revision;
            } finally {
                limited.detach(outer);
            }
        }
    }

    static void requireTime(Deadline deadline) throws SourceException {
        if (deadline.isExpired()) {
            throw new SourceException(
                    "the copy did not catch up with etcd within %d s"
                            .formatted(HOLD_MAX.toSeconds()));
        }
    }

    /// Lifts the fence even if the thread was interrupted, which happens when this node loses its leadership.
    private void liftFence(Exception cause) {
        boolean interrupted = Thread.interrupted();
        try {
            SourceFence.lift(member, attempt.getFence());
        } catch (StatusRuntimeException e) {
            cause.addSuppressed(e);
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
