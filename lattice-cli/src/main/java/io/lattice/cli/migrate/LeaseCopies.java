package io.lattice.cli.migrate;

import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.EtcdException;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.lattice.proto.etcdserverpb.LeaseLeasesRequest;
import io.lattice.proto.etcdserverpb.LeaseStatus;
import io.lattice.proto.etcdserverpb.LeaseTimeToLiveRequest;
import io.lattice.proto.etcdserverpb.LeaseTimeToLiveResponse;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Mirrors the source cluster's leases in the target cluster during a migration. Each lease is
/// granted under the same id, and is renewed for as long as it exists in the source. After
/// switching clusters, clients can therefore keep their leases alive under the ids that they
/// already have. A copy that gets a shorter TTL than its original causes a warning.
final class LeaseCopies implements AutoCloseable {
    private static final long POLL_MS = 500;

    /// The maximum number of renewals in flight.
    private static final int AT_ONCE = 100;

    /// The number of shortened leases that are named one by one.
    private static final int NAMED_MAX = 10;

    private final EtcdClient from;
    private final EtcdClient to;
    private final PrintWriter out;

    /// The next renewal time of each lease, in terms of `System.nanoTime`.
    private final Map<Long, Long> dueNanos = new ConcurrentHashMap<>();

    private final Thread renewer =
            Thread.ofPlatform().daemon().name("lattice-leases").unstarted(this::renew);

    /// All leases ever mirrored. If one has to be granted again, it has expired in the target
    /// cluster, and its keys were deleted there.
    private final Set<Long> heldOnce = new HashSet<>();

    private long shortened;
    private long shortenedReported;

    private volatile boolean lost;
    private volatile @Nullable IOException failure;

    LeaseCopies(EtcdClient from, EtcdClient to, PrintWriter out) {
        this.out = out;
        this.from = from;
        this.to = to;
        renewer.start();
    }

    /// Ensures that a lease exists in the target cluster and is being renewed.
    ///
    /// @return false if the lease has ended in the source cluster
    boolean hold(long id) throws IOException, InterruptedException {
        if (dueNanos.containsKey(id)) {
            return true;
        }
        LeaseTimeToLiveResponse lease = describe(from, id);
        if (lease.getTTL() <= 0) {
            return false;
        }
        long ttl = lease.getGrantedTTL();
        long copiedTtl = grant(id, ttl);
        if (heldOnce.add(id) && copiedTtl < ttl) {
            noteShortened(id, ttl, copiedTtl);
        }
        // Renew immediately, because the response reports the lease's TTL in the target.
        dueNanos.put(id, System.nanoTime());
        return true;
    }

    /// Grants a lease in the target cluster unless it exists there, and returns its TTL there.
    private long grant(long id, long ttl) throws IOException, InterruptedException {
        LeaseGrantRequest request = LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl).build();
        try {
            long granted = to.lease(leases -> leases.leaseGrant(request)).getTTL();
            lost |= heldOnce.contains(id);
            return granted;
        } catch (EtcdException e) {
            if (!e.hasCode(Status.Code.FAILED_PRECONDITION)) {
                throw e;
            }
            long granted = describe(to, id).getGrantedTTL();
            // If it has just ended, its renewal notices that and it is granted again.
            return granted > 0 ? granted : ttl;
        }
    }

    private static LeaseTimeToLiveResponse describe(EtcdClient cluster, long id)
            throws IOException, InterruptedException {
        LeaseTimeToLiveRequest request = LeaseTimeToLiveRequest.newBuilder().setID(id).build();
        return cluster.lease(leases -> leases.leaseTimeToLive(request));
    }

    private void noteShortened(long id, long ttl, long copiedTtl) {
        shortened++;
        if (shortened <= NAMED_MAX) {
            out.printf(
                    "warning: the lease %016x has a TTL of %d s, but only %d s in the new cluster%n",
                    id, ttl, copiedTtl);
        }
    }

    /// Mirrors the leases that have appeared in the source, and stops renewing those that have
    /// ended. Prints the number of shortened leases if it has grown.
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
        if (shortened > shortenedReported) {
            shortenedReported = shortened;
            out.printf(
                    "warning: %,d lease(s) got a shorter TTL in the new cluster, so their keys may expire early. Raise lease_ttl_max_ms in the new cluster, revoke those leases there, and run this command again.%n",
                    shortened);
        }
    }

    /// Returns whether a lease has ended only in the target cluster, taking its keys with it, and
    /// clears that flag.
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
        // Fails if no endpoint responds for a long time. Opening a stream would not detect that.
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
