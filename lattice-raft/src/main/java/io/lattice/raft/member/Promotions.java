package io.lattice.raft.member;

import io.lattice.raft.leader.Leadership;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.ratis.MemberSet;
import io.lattice.raft.ratis.RaftView;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftConfiguration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Promotes listeners (non-voting members, like etcd's learners) to voters once they are caught up
/// enough not to delay commits.
///
/// A listener qualifies if, within half an election timeout, it stores the whole log that the
/// leader had when the attempt began, and then confirms that it may vote. The criterion is time,
/// because a lag in entries or bytes means nothing without the speed of the link.
///
/// Thread-safe. Each attempt runs on a virtual thread, and there is at most one for each listener.
final class Promotions {
    private static final Logger LOG = LoggerFactory.getLogger(Promotions.class);

    private static final long POLL_MS = 10;

    private final MembershipChanges changes;
    private final RaftView view;
    private final Leadership leadership;
    private final PeerSender members;
    private final long catchUpNanos;
    private final Set<String> attempts = ConcurrentHashMap.newKeySet();

    Promotions(
            MembershipChanges changes,
            Leadership leadership,
            PeerSender members,
            Duration electionTimeoutMax) {
        this.changes = changes;
        this.view = changes.view();
        this.leadership = leadership;
        this.members = members;
        this.catchUpNanos = electionTimeoutMax.toNanos() / 2;
    }

    /// Starts an attempt to promote a listener, unless one is in progress. The caller repeats this
    /// for as long as the listener should be a voter.
    void attempt(String raftId) {
        if (attempts.add(raftId)) {
            Thread.ofVirtual().name("promotion").start(() -> run(raftId));
        }
    }

    private void run(String raftId) {
        try {
            if (catchesUp(raftId) && mayVote(raftId)) {
                promote(raftId);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            if (!view.isClosing()) {
                LOG.warn(
                        "could not promote {} to a voter. The leader tries again by itself. If it persists, check that member with `lattice status`.",
                        raftId,
                        e);
            }
        } finally {
            attempts.remove(raftId);
        }
    }

    private boolean catchesUp(String raftId) throws InterruptedException {
        long target = view.lastIndex();
        long began = System.nanoTime();
        while (!leadership.hasStored(raftId, target)) {
            if (System.nanoTime() - began >= catchUpNanos) {
                return false;
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MS);
        }
        return true;
    }

    private boolean mayVote(String raftId) {
        CompletableFuture<Boolean> mayVote = new CompletableFuture<>();
        members.probe(
                raftId,
                reply ->
                        mayVote.complete(
                                reply != null
                                        && reply.getProbe().getRaftId().equals(raftId)
                                        && reply.getProbe().getMayVote()));
        return mayVote.completeOnTimeout(false, 2 * catchUpNanos, TimeUnit.NANOSECONDS).join();
    }

    /// Promotes a listener. A node that has lost its disk is still a voter under its former
    /// identity. That identity is removed first, so that the group never needs more votes than
    /// before.
    private void promote(String raftId) {
        RaftConfiguration configuration = changes.changeable().orElse(null);
        if (configuration == null) {
            return;
        }
        MemberSet current = MemberSet.of(configuration);
        RaftPeer listener = current.find(raftId, true).orElse(null);
        if (listener == null) {
            return;
        }
        Optional<RaftPeer> former = current.formerVoter(listener);
        if (former.isEmpty()) {
            changes.changeRole(configuration, listener, false);
        } else if (changes.change(current, current.without(former.get())).join()) {
            promote(raftId);
        }
    }
}
