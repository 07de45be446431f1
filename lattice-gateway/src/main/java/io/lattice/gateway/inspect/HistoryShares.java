package io.lattice.gateway.inspect;

import io.lattice.gateway.admission.Tenant;
import io.lattice.proto.inspect.PrefixUsage;
import io.lattice.proto.inspect.UsageRequest;
import io.lattice.proto.inspect.UsageResponse;
import io.lattice.raft.GroupReplica;
import io.lattice.statemachine.auth.Requester;
import io.lattice.statemachine.inspect.InspectedView;
import io.lattice.statemachine.inspect.PageBudget;
import io.lattice.statemachine.inspect.UsagePage;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.txn.Caller;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;

/// Measures how much of a tenant's data is history, as `lattice du` does. A result is used until the tenant is compacted, or
/// for a minute, or for twenty times as long as its scan took. Thread-safe.
public final class HistoryShares {
    private static final long FRESH_NANOS_MIN = TimeUnit.MINUTES.toNanos(1);
    private static final int FRESH_SCANS = 20;

    /// That user exists whenever authentication is enabled.
    private static final Caller ROOT = auth -> new Requester("root", auth.revision());

    private final IntFunction<Executor> lanes;

    /// By keyspace. Guarded by this.
    private final Map<Integer, Scan> scans = new HashMap<>();

    /// One measurement, which reads a page in each turn. It fails with a [StoreUnavailableException] if the store is replaced.
    private static final class Scan {
        private final GroupReplica group;
        private final int keyspace;
        private final Executor lane;
        private final long compactRevision;
        private final long beganNanos = System.nanoTime();
        private final CompletableFuture<Integer> percent = new CompletableFuture<>();
        private volatile long tookNanos;
        private long liveBytes;
        private long historyBytes;

        Scan(GroupReplica group, int keyspace, Executor lane, long compactRevision) {
            this.group = group;
            this.keyspace = keyspace;
            this.lane = lane;
            this.compactRevision = compactRevision;
        }

        void submit(UsageRequest request) {
            var _ =
                    CompletableFuture.completedFuture(request)
                            .thenAcceptAsync(this::read, lane)
                            .exceptionally(failure -> {
                                percent.completeExceptionally(failure);
                                return null;
                            });
        }

        private void read(UsageRequest request) {
            UsageResponse page;
            try (ReadView view = group.store().view()) {
                PageBudget budget = new PageBudget(0, new PageClock()::isLate);
                page =
                        UsagePage.read(
                                new InspectedView(view, keyspace, ROOT, budget, true), request);
            }
            for (PrefixUsage usage : page.getPrefixesList()) {
                liveBytes += usage.getLiveBytes();
                historyBytes += usage.getHistoryBytes();
            }
            if (page.hasNext()) {
                submit(request.toBuilder().setFrom(page.getNext()).build());
            } else {
                tookNanos = System.nanoTime() - beganNanos;
                percent.complete(
                        (int) (100 * historyBytes / Math.max(1, liveBytes + historyBytes)));
            }
        }

        boolean isStale() {
            return percent.isDone()
                    && System.nanoTime() - beganNanos
                            > Math.max(FRESH_NANOS_MIN, FRESH_SCANS * tookNanos);
        }
    }

    /// Creates the meter.
    ///
    /// @param lanes returns the executor for the scans of a keyspace
    public HistoryShares(IntFunction<Executor> lanes) {
        this.lanes = lanes;
    }

    /// Returns the percentage of a tenant's keys and values that is history. It starts a scan if none is recent enough.
    public synchronized CompletableFuture<Integer> percentOf(
            Tenant tenant, GroupReplica group, long compactRevision) {
        int keyspace = tenant.keyspace();
        scans.values().removeIf(Scan::isStale);
        Scan scan = scans.get(keyspace);
        if (scan == null || (scan.percent.isDone() && scan.compactRevision != compactRevision)) {
            scan = new Scan(group, keyspace, lanes.apply(keyspace), compactRevision);
            scans.put(keyspace, scan);
            scan.submit(UsageRequest.getDefaultInstance());
        }
        return scan.percent;
    }
}
