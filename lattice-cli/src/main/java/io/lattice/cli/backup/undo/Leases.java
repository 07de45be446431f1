package io.lattice.cli.backup.undo;

import io.lattice.cli.client.EtcdClient;
import io.lattice.proto.etcdserverpb.LeaseTimeToLiveRequest;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;

/// Remembers which leases still exist. At [#KNOWN_MAX] leases, it forgets them all and asks again.
final class Leases {
    private static final int KNOWN_MAX = 100_000;

    private final EtcdClient cluster;
    private final Map<Long, Boolean> gone = new HashMap<>();

    Leases(EtcdClient cluster) {
        this.cluster = cluster;
    }

    /// Returns whether a lease has ended. The cluster is asked only the first time.
    boolean isGone(long lease) throws IOException, InterruptedException {
        if (lease != 0 && !gone.containsKey(lease)) {
            LeaseTimeToLiveRequest request =
                    LeaseTimeToLiveRequest.newBuilder().setID(lease).build();
            note(lease, cluster.lease(stub -> stub.leaseTimeToLive(request)).getGrantedTTL() == 0);
        }
        return isKnownToBeGone(lease);
    }

    boolean isKnownToBeGone(long lease) {
        return gone.getOrDefault(lease, false);
    }

    void noteGone(long lease) {
        note(lease, true);
    }

    private void note(long lease, boolean ended) {
        if (gone.size() == KNOWN_MAX) {
            gone.clear();
        }
        gone.put(lease, ended);
    }
}
