package io.lattice.it.sick;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.etcdserverpb.HashKVRequest;
import io.lattice.proto.mvccpb.KeyValue;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// One [CheckingClient] on each node of a cluster.
///
/// @param healthy a node that is not harmed
record CheckedLoad(TestCluster cluster, int healthy, Duration limit, List<CheckingClient> clients) {
    static CheckedLoad start(TestCluster cluster, int healthy, Duration limit) {
        long next = cluster.client(healthy).revision() + 1;
        List<CheckingClient> clients =
                IntStream.range(0, cluster.size())
                        .mapToObj(
                                node -> new CheckingClient(cluster.client(node), "n" + node, next))
                        .toList();
        clients.forEach(CheckingClient::start);
        return new CheckedLoad(cluster, healthy, limit, clients);
    }

    void stop() throws Exception {
        for (CheckingClient client : clients) {
            client.stop();
        }
    }

    static void awaitServingThemselves(TestCluster cluster, Duration limit) {
        for (int i = 0; i < cluster.size(); i++) {
            var client = cluster.client(i);
            Await.until(
                    "node " + i + " serves its own clients",
                    limit,
                    () -> {
                        client.channel().resetConnectBackoff();
                        return client.linearizableProbe().getHeader().getMemberId()
                                == client.status().getHeader().getMemberId();
                    },
                    cluster::logTails);
        }
    }

    /// Compares the watchers' events, the acknowledged writes and the hashes, and returns the number of writes.
    int assertSameData() throws Exception {
        long last = clients.get(healthy).put("last");
        List<KeyValue> history = clients.get(healthy).eventsUpTo(last);
        Map<Long, String> values =
                history.stream()
                        .collect(
                                Collectors.toMap(
                                        KeyValue::getModRevision,
                                        event -> event.getValue().toStringUtf8()));
        assertThat(history).map(KeyValue::getModRevision).isSorted();
        for (CheckingClient client : clients) {
            assertThat(values).containsAllEntriesOf(client.acknowledged());
            if (client != clients.get(healthy)) {
                assertThat(client.eventsUpTo(last)).isEqualTo(history);
            }
        }
        Set<Integer> hashes = new HashSet<>();
        for (int node = 0; node < cluster.size(); node++) {
            var _ = cluster.client(node).linearizableProbe();
            hashes.add(
                    cluster.client(node)
                            .maintenance(limit.toSeconds())
                            .hashKV(HashKVRequest.newBuilder().setRevision(last).build())
                            .getHash());
        }
        assertThat(hashes).hasSize(1);
        clients.forEach(CheckingClient::leave);
        return history.size();
    }
}
