package io.lattice.it.failover;

import com.google.protobuf.ByteString;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.NodeClient;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.failover.Violation.Kind;
import io.lattice.proto.etcdserverpb.HashKVResponse;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.mvccpb.KeyValue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Reads one tenant's data from all three nodes after a failover round, using Lattice's own stubs,
/// and checks that the nodes agree.
final class Replicas {
    private static final ByteString ALL = ByteString.copyFrom(new byte[] {0});
    private static final long READ_SECONDS = 60;
    private static final Duration READY_LIMIT = Duration.ofSeconds(60);

    private final TestCluster cluster;
    private final ClusterTenant tenant;

    Replicas(TestCluster cluster, ClusterTenant tenant) {
        this.cluster = cluster;
        this.tenant = tenant;
    }

    /// The tenant's data at one revision, and any differences found between the nodes.
    record Content(long revision, Map<String, Ledger.Entry> entries, List<Violation> violations) {}

    /// Returns the store's current revision, read linearizably.
    long revision() {
        return revision(0);
    }

    /// Returns the revision from one node, retrying as needed. Cluster readiness covers only the
    /// default tenant, and another tenant's group may still be electing a leader or transferring
    /// leadership.
    private long revision(int index) {
        long[] revision = {0};
        Await.until(
                "%s answers a linearizable read of tenant %s"
                        .formatted(cluster.node(index).name(), tenant.title()),
                READY_LIMIT,
                () -> {
                    revision[0] = client(index).linearizableProbe().getHeader().getRevision();
                    return true;
                },
                cluster::logTails);
        return revision[0];
    }

    /// Reads everything from every node at one revision. All nodes have to be up.
    Content read() {
        long revision = 0;
        for (int i = 0; i < cluster.size(); i++) {
            revision = Math.max(revision, revision(i));
        }
        for (int i = 0; i < cluster.size(); i++) {
            // A node that has not applied the revision yet would reject it as a future revision.
            // This read makes it catch up.
            var _ = revision(i);
        }
        List<Violation> violations = new ArrayList<>();
        List<KeyValue> first = range(0, revision);
        HashKVResponse firstHash = client(0).hashKv(revision);
        for (int i = 1; i < cluster.size(); i++) {
            compare(i, first, firstHash, revision, violations);
        }
        Map<String, Ledger.Entry> entries = new HashMap<>();
        for (KeyValue kv : first) {
            entries.put(
                    kv.getKey().toStringUtf8(),
                    new Ledger.Entry(
                            number(kv.getValue().toStringUtf8()),
                            kv.getCreateRevision(),
                            kv.getModRevision(),
                            kv.getVersion()));
        }
        return new Content(revision, entries, violations);
    }

    private void compare(
            int index,
            List<KeyValue> first,
            HashKVResponse firstHash,
            long revision,
            List<Violation> violations) {
        String names = "n1 and %s at revision %d".formatted(cluster.node(index).name(), revision);
        List<KeyValue> other = range(index, revision);
        if (!first.equals(other)) {
            List<KeyValue> onlyFirst = new ArrayList<>(first);
            onlyFirst.removeAll(other);
            List<KeyValue> onlyOther = new ArrayList<>(other);
            onlyOther.removeAll(first);
            violations.add(
                    new Violation(
                            Kind.DIVERGED,
                            names + " hold different keys",
                            List.of(
                                    "only on n1: " + onlyFirst,
                                    "only on the other: " + onlyOther)));
        }
        HashKVResponse hash = client(index).hashKv(revision);
        if (hash.getHash() != firstHash.getHash()
                || hash.getCompactRevision() != firstHash.getCompactRevision()) {
            violations.add(
                    new Violation(
                            Kind.DIVERGED,
                            names + " have different hashes",
                            List.of(firstHash.toString(), hash.toString())));
        }
    }

    private List<KeyValue> range(int index, long revision) {
        return client(index)
                .kv(READ_SECONDS)
                .range(
                        RangeRequest.newBuilder()
                                .setKey(ALL)
                                .setRangeEnd(ALL)
                                .setRevision(revision)
                                .setSerializable(true)
                                .build())
                .getKvsList();
    }

    /// Looks each write up in the store's history, at the revision of its acknowledgement.
    List<Violation> lookUp(List<Write> writes) {
        List<Violation> found = new ArrayList<>();
        int node = 0;
        for (Write write : writes) {
            node = (node + 1) % cluster.size();
            RangeResponse response =
                    client(node)
                            .kv(READ_SECONDS)
                            .range(
                                    RangeRequest.newBuilder()
                                            .setKey(ByteString.copyFromUtf8(write.key()))
                                            .setRevision(write.revision())
                                            .setSerializable(true)
                                            .build());
            boolean same =
                    response.getKvsCount() == 1
                            && response.getKvs(0).getModRevision() == write.revision()
                            && number(response.getKvs(0).getValue().toStringUtf8())
                                    == write.number();
            if (!same) {
                found.add(
                        new Violation(
                                Kind.LOST,
                                "the history of %s shows another write"
                                        .formatted(cluster.node(node).name()),
                                List.of(write.toString(), response.toString())));
            }
        }
        return found;
    }

    private NodeClient client(int index) {
        return tenant.client(cluster, index);
    }

    private static long number(String value) {
        return value.isEmpty() ? 0 : Long.parseLong(value);
    }
}
