package io.lattice.server.migrate;

import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.lattice.proto.etcdserverpb.LeaseLeasesRequest;
import io.lattice.proto.etcdserverpb.LeaseStatus;
import io.lattice.proto.etcdserverpb.LeaseTimeToLiveRequest;
import io.lattice.proto.etcdserverpb.LeaseTimeToLiveResponse;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Holds the old cluster's leases in the new one, under the same ids, for as long as they live there. So their owners keep them alive in the
/// new cluster as they did in the old one.
final class LeaseCopies implements AutoCloseable {
    private static final long POLL_MS = 500;

    /// Renewals that are under way at once.
    private static final int AT_ONCE = 100;

    private final EtcdClient from;
    private final EtcdClient to;

    /// When each has to be renewed, by System.nanoTime.
    private final Map<Long, Long> dueNanos = new ConcurrentHashMap<>();

    private final Thread renewer =
            Thread.ofPlatform().daemon().name("lattice-leases").unstarted(this::renew);

    /// All that were ever held. One that has to be granted again has ended in the new cluster, and its keys with it.
    private final Set<Long> heldOnce = new HashSet<>();

    private volatile boolean lost;
    private volatile @Nullable IOException failure;

    LeaseCopies(EtcdClient from, EtcdClient to) {
        this.from = from;
        this.to = to;
        renewer.start();
    }

    /// Has the new cluster hold a lease, too.
    ///
    /// @return false if it has ended in the old one
    boolean hold(long id) throws IOException, InterruptedException {
        if (dueNanos.containsKey(id)) {
            return true;
        }
        LeaseTimeToLiveResponse lease =
                from.lease(leases ->
                        leases.leaseTimeToLive(
                                LeaseTimeToLiveRequest.newBuilder().setID(id).build()));
        if (lease.getTTL() <= 0) {
            return false;
        }
        long ttl = lease.getGrantedTTL();
        try {
            to.lease(leases ->
                    leases.leaseGrant(
                            LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl).build()));
            lost |= heldOnce.contains(id);
        } catch (EtcdException e) {
            if (!e.hasCode(Status.Code.FAILED_PRECONDITION)) {
                throw e;
            }
            // It is there already.
        }
        heldOnce.add(id);
        // At once: the answer tells how long it lasts here.
        dueNanos.put(id, System.nanoTime());
        return true;
    }

    /// Takes over the leases that have come to be, and lets go of those that have ended.
    void follow() throws IOException, InterruptedException {
        Set<Long> living =
                from
                        .lease(leases ->
                                leases.leaseLeases(LeaseLeasesRequest.getDefaultInstance()))
                        .getLeasesList()
                        .stream()
                        .map(LeaseStatus::getID)
                        .collect(Collectors.toCollection(HashSet::new));
        dueNanos.keySet().retainAll(living);
        for (long id : living) {
            hold(id);
        }
    }

    /// Whether a lease has ended in the new cluster only, and its keys with it. Asked once for each time.
    boolean takeLost() throws IOException {
        IOException failed = failure;
        if (failed != null) {
            throw failed;
        }
        boolean was = lost;
        lost = false;
        return was;
    }

    private void renew() {
        try {
            while (true) {
                long now = System.nanoTime();
                List<Long> due =
                        dueNanos.entrySet().stream()
                                .filter(lease -> now - lease.getValue() >= 0)
                                .map(Map.Entry::getKey)
                                .limit(AT_ONCE)
                                .toList();
                if (due.isEmpty()) {
                    Thread.sleep(POLL_MS);
                } else {
                    renew(due);
                }
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } catch (IOException e) {
            failure = e;
        }
    }

    private void renew(List<Long> due) throws IOException, InterruptedException {
        // Fails if no endpoint answers for long, as opening a stream doesn't.
        to.revision();
        BlockingClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream = to.keepAlive();
        try {
            for (long id : due) {
                stream.write(LeaseKeepAliveRequest.newBuilder().setID(id).build());
            }
            for (int i = 0; i < due.size(); i++) {
                LeaseKeepAliveResponse response = stream.read();
                if (response == null) {
                    return;
                }
                renewed(response);
            }
        } catch (StatusException e) {
            if (!EtcdClient.mayPass(e.getStatus())) {
                throw to.failure(e.getStatus(), e);
            }
            to.leave();
        } finally {
            stream.cancel("no longer needed", null);
        }
    }

    private void renewed(LeaseKeepAliveResponse response) {
        long ttlNanos = TimeUnit.SECONDS.toNanos(response.getTTL());
        if (ttlNanos > 0) {
            long next = System.nanoTime() + ttlNanos / 3;
            dueNanos.computeIfPresent(response.getID(), (_, _) -> next);
        } else if (dueNanos.remove(response.getID()) != null) {
            lost = true;
        }
    }

    @Override
    public void close() {
        renewer.interrupt();
    }
}
