package io.lattice.server.observability;

import io.lattice.raft.metrics.PeerLink;
import io.lattice.server.observability.MetricFamilies.Family;
import io.lattice.statemachine.metrics.Activity;
import io.prometheus.client.Collector;
import java.util.List;

/// Exports the metrics about the other members under etcd's names, types and labels.
final class EtcdPeerMetrics {
    private EtcdPeerMetrics() {}

    /// Adds the metrics to a scrape.
    ///
    /// @param self this node's member id; empty until the node has a group
    /// @param senders the other members, and an entry for senders that did not identify themselves
    static void add(MetricFamilies families, String self, List<Peer> senders) {
        List<Peer> peers =
                senders.stream()
                        .filter(peer -> !peer.link().id().equals(PeerLink.UNKNOWN))
                        .toList();
        contacts(families, self, peers);
        received(families, senders);
        sent(families, peers);
        snapshots(families, "send", "To", Activity.SNAPSHOT_SEND, peers);
        snapshots(families, "receive", "From", Activity.SNAPSHOT_RECEIVE, peers);
    }

    private static void contacts(MetricFamilies families, String self, List<Peer> peers) {
        Family known =
                families.labelled(
                        "etcd_network_known_peers",
                        Collector.Type.GAUGE,
                        "1: the other node is a member.",
                        "Local",
                        "Remote");
        Family active =
                families.labelled(
                        "etcd_network_active_peers",
                        Collector.Type.GAUGE,
                        "1: the other node responds.",
                        "Local",
                        "Remote");
        Family lost =
                families.labelled(
                        "etcd_network_disconnected_peers_total",
                        Collector.Type.COUNTER,
                        "How often the other node has stopped responding.",
                        "Local",
                        "Remote");
        if (!self.isEmpty()) {
            known.add(1, self, self);
        }
        for (Peer peer : peers) {
            known.add(1, self, peer.link().id());
            active.add(peer.active() ? 1 : 0, self, peer.link().id());
            lost.add(peer.disconnections(), self, peer.link().id());
        }
    }

    private static void received(MetricFamilies families, List<Peer> senders) {
        Family bytes =
                families.labelled(
                        "etcd_network_peer_received_bytes_total",
                        Collector.Type.COUNTER,
                        "Bytes received from another node.",
                        "From");
        Family failures =
                families.labelled(
                        "etcd_network_peer_received_failures_total",
                        Collector.Type.COUNTER,
                        "Streams from another node that broke.",
                        "From");
        for (Peer sender : senders) {
            PeerLink link = sender.link();
            bytes.add(link.receivedBytes(), link.id());
            failures.add(link.receiveFailures(), link.id());
        }
    }

    private static void sent(MetricFamilies families, List<Peer> peers) {
        Family bytes =
                families.labelled(
                        "etcd_network_peer_sent_bytes_total",
                        Collector.Type.COUNTER,
                        "Bytes sent to another node.",
                        "To");
        Family failures =
                families.labelled(
                        "etcd_network_peer_sent_failures_total",
                        Collector.Type.COUNTER,
                        "Streams to another node that broke or could not be opened.",
                        "To");
        Family roundTrips =
                families.labelled(
                        "etcd_network_peer_round_trip_time_seconds",
                        Collector.Type.HISTOGRAM,
                        "Round-trip time to another node, measured at least every 10 s.",
                        "To");
        for (Peer peer : peers) {
            PeerLink link = peer.link();
            bytes.add(link.sentBytes(), link.id());
            failures.add(link.failures(), link.id());
            roundTrips.add(link.roundTrips(), link.id());
        }
    }

    private static void snapshots(
            MetricFamilies families,
            String direction,
            String label,
            Activity transfers,
            List<Peer> peers) {
        String name = "etcd_network_snapshot_" + direction;
        Family running =
                families.labelled(
                        name + "_inflights_total",
                        Collector.Type.GAUGE,
                        "Transfers of snapshots in progress.",
                        label);
        Family succeeded =
                families.labelled(
                        name + "_success",
                        MetricFamilies.BARE_COUNTER,
                        "Transfers of snapshots that completed.",
                        label);
        Family failed =
                families.labelled(
                        name + "_failures",
                        MetricFamilies.BARE_COUNTER,
                        "Transfers of snapshots that broke off.",
                        label);
        Family durations =
                families.labelled(
                        name + "_total_duration_seconds",
                        Collector.Type.HISTOGRAM,
                        "How long complete transfers of snapshots took.",
                        label);
        for (Peer peer : peers) {
            Activity.Figures figures = transfers.figures(peer.raftId());
            String id = peer.link().id();
            running.add(figures.running(), id);
            succeeded.add(figures.succeeded(), id);
            failed.add(figures.failed(), id);
            durations.add(figures, id);
        }
    }
}
