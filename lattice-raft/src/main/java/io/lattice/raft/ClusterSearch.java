package io.lattice.raft;

import com.google.common.net.HostAndPort;
import io.lattice.proto.peer.ProbeReply;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.peer.PeerClients;
import io.lattice.raft.peer.PeerTls;
import io.lattice.raft.peer.RaftId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Finds out what a cluster is called, given the addresses of some of its members. As in etcd, a member
/// counts by its address, whatever name the caller knows it by.
public final class ClusterSearch {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterSearch.class);

    private static final long PAUSE_MS = 100;
    private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /// So long others have after the first answer: it may be of a node that doesn't know, or of another cluster.
    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(2);

    /// By node, as far as they have answered; empty where a node's version doesn't say.
    private final Map<String, String> names = new ConcurrentHashMap<>();

    /// The ids of the nodes that have answered.
    private final Set<String> nodeIds = ConcurrentHashMap.newKeySet();

    /// The result of a search.
    ///
    /// @param cluster the cluster's name
    /// @param nodeIds the ids of the nodes that have answered
    public record Found(String cluster, Set<String> nodeIds) {}

    private ClusterSearch() {}

    /// Asks nodes until it is clear. Waits for as long as none answers.
    ///
    /// @param self who asks
    /// @param expected counts if any node confirms it, or none says another name
    /// @param tls null for plain text
    public static Found run(
            String self,
            String expected,
            List<PeerAddress> nodes,
            @Nullable PeerTls tls,
            Duration electionTimeoutMax)
            throws InterruptedException {
        try (PeerClients clients =
                PeerClients.forStart(self, address -> address, tls, electionTimeoutMax)) {
            ClusterSearch search = new ClusterSearch();
            return new Found(search.search(expected, nodes, clients), Set.copyOf(search.nodeIds));
        }
    }

    private String search(String expected, List<PeerAddress> nodes, PeerClients clients)
            throws InterruptedException {
        long reportedNanos = System.nanoTime();
        long answeredNanos = 0;
        while (true) {
            for (PeerAddress node : nodes) {
                clients.probe(
                        HostAndPort.fromParts(node.host(), node.port()).toString(),
                        reply -> {
                            if (reply != null && reply.hasProbe()) {
                                note(node, reply.getProbe());
                            }
                        });
            }
            TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
            long now = System.nanoTime();
            if (names.containsValue(expected)) {
                return expected;
            }
            if (names.isEmpty()) {
                answeredNanos = now;
                if (now - reportedNanos >= REPORT_NANOS) {
                    reportedNanos = now;
                    LOG.info("waiting for a member of the cluster to answer: one of {}", nodes);
                }
            } else if (names.size() == nodes.size() || now - answeredNanos >= GRACE_NANOS) {
                return names.values().stream()
                        .filter(name -> !name.isEmpty())
                        .findFirst()
                        .orElse(expected);
            }
        }
    }

    private void note(PeerAddress node, ProbeReply reply) {
        nodeIds.add(RaftId.parse(reply.getRaftId()).node());
        names.put(node.nodeId(), reply.getCluster());
    }
}
