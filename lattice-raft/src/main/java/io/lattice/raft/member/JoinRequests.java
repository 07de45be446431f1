package io.lattice.raft.member;

import io.lattice.proto.peer.PeerReply;
import io.lattice.proto.peer.ProbeReply;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.peer.RaftId;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Tracks the nodes that ask this leader to add them to the Raft group. For each node it keeps the
/// Raft identity that asked most recently. It verifies that this identity responds at the address
/// where the other members would reach it.
///
/// Thread-safe. No method blocks.
final class JoinRequests {
    private static final Logger LOG = LoggerFactory.getLogger(JoinRequests.class);

    /// The connection to a node that has not asked for this long is closed.
    private static final long FORGOTTEN_NANOS = TimeUnit.MINUTES.toNanos(1);

    /// The minimum interval between log messages about a node's refusals. The node itself receives
    /// the reason every time.
    private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final PeerSender members;

    /// Keyed by node id, so there are never more entries than nodes that may join.
    private final Map<String, Newcomer> newest = new ConcurrentHashMap<>();

    private static final class Newcomer {
        private final String raftId;
        private final PeerAddress address;
        private final AtomicBoolean probing = new AtomicBoolean();
        private volatile long askedNanos;
        private volatile @Nullable Long reportedNanos;

        Newcomer(String raftId, PeerAddress address) {
            this.raftId = raftId;
            this.address = address;
        }

        /// Names the probes' connection. The plain identity would name the connection of another
        /// group, which may know the node at another address.
        String link() {
            return raftId + " at " + address.hostPort();
        }
    }

    /// Creates an empty tracker.
    ///
    /// @param members reaches members and, through [#addressOf], joining nodes
    JoinRequests(PeerSender members) {
        this.members = members;
    }

    /// Returns the Raft address of a connection on which a joining node is probed. Returns null if
    /// its identity has not asked recently, or if a newer identity of the same node has asked since.
    @Nullable String addressOf(String link) {
        for (Newcomer newcomer : newest.values()) {
            if (newcomer.link().equals(link)
                    && System.nanoTime() - newcomer.askedNanos < FORGOTTEN_NANOS) {
                return newcomer.address.hostPort();
            }
        }
        return null;
    }

    /// Probes an address and calls one of the two callbacks, immediately or on an event loop.
    ///
    /// @param raftId the identity that is expected to respond
    /// @param identified receives the joining node's response
    /// @param refused receives the reason why the node cannot be added
    void identify(
            String raftId,
            PeerAddress address,
            Consumer<ProbeReply> identified,
            Consumer<String> refused) {
        Newcomer newcomer =
                newest.compute(
                        RaftId.parse(raftId).node(),
                        (_, known) ->
                                known != null
                                                && known.raftId.equals(raftId)
                                                && known.address.equals(address)
                                        ? known
                                        : new Newcomer(raftId, address));
        newcomer.askedNanos = System.nanoTime();
        if (!newcomer.probing.compareAndSet(false, true)) {
            refused.accept(problem(newcomer, null));
            return;
        }
        members.probe(
                newcomer.link(),
                reply -> {
                    newcomer.probing.set(false);
                    if (reply != null && reply.getProbe().getRaftId().equals(raftId)) {
                        identified.accept(reply.getProbe());
                    } else {
                        String problem = problem(newcomer, reply);
                        report(newcomer, problem);
                        refused.accept(problem);
                    }
                });
    }

    private static String problem(Newcomer newcomer, @Nullable PeerReply reply) {
        String address = newcomer.address.hostPort();
        return reply == null
                ? "nothing answers at %s, which is the address of %s"
                        .formatted(address, newcomer.address.nodeId())
                : "%s answers at %s instead of %s: two machines have the same configuration or address"
                        .formatted(reply.getProbe().getRaftId(), address, newcomer.raftId);
    }

    private static void report(Newcomer newcomer, String problem) {
        long now = System.nanoTime();
        Long reported = newcomer.reportedNanos;
        if (reported == null || now - reported >= REPORT_NANOS) {
            newcomer.reportedNanos = now;
            LOG.warn(
                    "{} cannot join the group: {} (it keeps trying while it runs; check that this"
                            + " node can reach it at that address, and that no other machine has"
                            + " its configuration)",
                    newcomer.raftId,
                    problem);
        }
    }
}
