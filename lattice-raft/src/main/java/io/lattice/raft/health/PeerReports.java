package io.lattice.raft.health;

import io.lattice.proto.peer.HealthReport;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.proto.peer.TermRequest;
import io.lattice.raft.peer.LinkState;
import io.lattice.raft.peer.PeerClients;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Exchanges health reports with the nodes that share a Raft group with this one, and tracks which
/// of them respond. Both a request and its response carry a report, so a link that can be dialled in
/// only one direction informs both ends. Each node has at most one request in flight to another.
///
/// The monitor's thread calls all methods but [#receive].
final class PeerReports {
    /// For how long a port that refuses connections is news.
    private static final long EXIT_MS = 1_000;

    private final PeerClients channels;
    private final long patienceMs;
    private final Map<String, Peer> peers = new ConcurrentHashMap<>();

    /// The time for which the monitor has run, without long pauses of this process.
    private volatile long nowMs;

    private record Received(HealthReport report, long atMs) {}

    private static final class Peer {
        private volatile @Nullable Received latest;
        private volatile boolean inFlight;
        private volatile boolean responded = true;

        /// When the oldest request was sent that has no response.
        private long askedMs;

        /// When the connection was first seen closed, or -1 while it is open.
        private long closedMs = -1;

        private boolean refuses;
    }

    PeerReports(PeerClients channels, long patienceMs) {
        this.channels = channels;
        this.patienceMs = patienceMs;
    }

    /// Advances the time, and checks the connections.
    void observe(long elapsedMs) {
        long now = nowMs + elapsedMs;
        nowMs = now;
        peers.forEach((id, peer) -> {
            LinkState link = channels.state(id);
            peer.refuses = link == LinkState.REFUSED;
            if (link == LinkState.OPEN || link == LinkState.TRANSFERRING) {
                peer.closedMs = -1;
            } else if (peer.closedMs < 0) {
                peer.closedMs = now;
            }
            if (link == LinkState.TRANSFERRING) {
                peer.askedMs = now;
            }
        });
    }

    /// Sends this node's report to the given nodes, and forgets all others.
    void send(HealthReport own, Set<String> raftIds) {
        peers.keySet().retainAll(raftIds);
        for (String id : raftIds) {
            Peer peer = peers.computeIfAbsent(id, _ -> new Peer());
            if (!peer.inFlight) {
                send(own, id, peer);
            }
        }
    }

    private void send(HealthReport own, String id, Peer peer) {
        if (peer.responded) {
            peer.askedMs = nowMs;
        }
        peer.responded = false;
        peer.inFlight = true;
        channels.send(
                id,
                PeerRequest.newBuilder().setTerm(TermRequest.newBuilder().setHealth(own)),
                reply -> {
                    if (reply != null && reply.getHealth().getRaftId().equals(id)) {
                        peer.latest = new Received(reply.getHealth(), nowMs);
                    }
                    peer.responded = reply != null;
                    peer.inFlight = false;
                });
    }

    /// Keeps the report in another node's request. Returns false if that node is no member. Thread-safe.
    boolean receive(HealthReport report) {
        Peer peer = peers.get(report.getRaftId());
        if (peer != null) {
            peer.latest = new Received(report, nowMs);
        }
        return peer != null;
    }

    /// Adds the state of the connections to this node's report.
    void describeLinks(HealthReport.Builder report) {
        peers.forEach((id, peer) -> {
            if (peer.refuses || (!peer.responded && nowMs - peer.askedMs >= patienceMs)) {
                report.addUnreached(id);
            }
            if (peer.refuses && hasJustClosed(peer)) {
                report.addExited(id);
            }
        });
    }

    /// Returns whether a node may just have exited.
    boolean isAnyLeaving() {
        return peers.values().stream().anyMatch(this::hasJustClosed);
    }

    private boolean hasJustClosed(Peer peer) {
        Received latest = peer.latest;
        return latest != null && latest.atMs() <= peer.closedMs && nowMs - peer.closedMs < EXIT_MS;
    }

    boolean isEmpty() {
        return peers.isEmpty();
    }

    boolean isAnyInDoubt() {
        return peers.keySet().stream()
                .map(this::recent)
                .anyMatch(latest -> latest != null && latest.report().getInDoubt());
    }

    /// Returns those of a group's members that have reported recently.
    List<GroupPicture.Member> members(String groupId, Set<String> raftIds) {
        List<GroupPicture.Member> members = new ArrayList<>();
        for (String id : raftIds) {
            Received latest = recent(id);
            if (latest != null && latest.report().containsGroups(groupId)) {
                members.add(
                        new GroupPicture.Member(
                                latest.report(),
                                latest.report().getGroupsOrThrow(groupId),
                                nowMs - latest.atMs()));
            }
        }
        return members;
    }

    private @Nullable Received recent(String raftId) {
        Peer peer = peers.get(raftId);
        Received latest = peer == null ? null : peer.latest;
        return latest != null && nowMs - latest.atMs() <= 2 * patienceMs ? latest : null;
    }
}
