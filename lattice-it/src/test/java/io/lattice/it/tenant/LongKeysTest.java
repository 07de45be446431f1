package io.lattice.it.tenant;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.it.Clusters;
import io.lattice.it.cluster.GivenHeap;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.LeaseRevokeRequest;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// A node with a small heap holds keys that are larger than the heap in total.
@Tag("faults")
class LongKeysTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final int LEASES = 160;

    @Test
    void leasesWithOneLongKeyEachDoNotFillTheHeap() {
        TestCluster cluster = CLUSTERS.plain("small", new GivenHeap(128, new LatticeKind()), 1);
        var leases = LeaseGrpc.newBlockingStub(cluster.client(0).channel());
        for (int id = 1; id <= LEASES; id++) {
            leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(3_600).build());
            ByteString key = ByteString.copyFromUtf8("k" + id + "-".repeat(1 << 20));
            cluster.client(0).kv(60).put(PutRequest.newBuilder().setKey(key).setLease(id).build());
        }

        cluster.kill(0);
        Clusters.restartEnded(cluster);
        LeaseGrpc.newBlockingStub(cluster.client(0).channel())
                .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(1).build());

        RangeRequest all =
                RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("k"))
                        .setRangeEnd(ByteString.copyFromUtf8("l"))
                        .setCountOnly(true)
                        .build();
        assertThat(cluster.client(0).kv(60).range(all).getCount()).isEqualTo(LEASES - 1);
    }
}
