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

/// Discovers the name of a cluster by probing the addresses of some of its members. As in etcd, a
/// member is identified by its address, regardless of the name that the caller has for it. A probe
/// is a status query to a node's Raft port. The search blocks until at least one node responds.
public final class ClusterSearch {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterSearch.class);

    private static final long PAUSE_MS = 100;
    private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /// How long the search waits for the other nodes after the first response. That response may
    /// come from a node that does not know the name, or from another cluster.
    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(2);

    /// The cluster name that each node has reported so far. It is empty if the node's version does
    /// not report one.
    private final Map<String, String> names = new ConcurrentHashMap<>();

    /// The ids of the nodes that have responded.
    private final Set<String> nodeIds = ConcurrentHashMap.newKeySet();

    /// The result of a search for a cluster's name.
    ///
    /// @param cluster the cluster's name
    /// @param nodeIds the ids of the nodes that have responded
    public record Found(String cluster, Set<String> nodeIds) {}

    private ClusterSearch() {}

    /// Probes the nodes until the cluster's name is known. Blocks for as long as no node responds.
    ///
    /// @param self the id under which this node sends the probes
    /// @param expected the name to return if any node confirms it, or if no node reports another
    ///     name
    /// @param tls the TLS settings, or null for plain text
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
