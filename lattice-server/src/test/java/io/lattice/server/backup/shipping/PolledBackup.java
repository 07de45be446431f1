package io.lattice.server.backup.shipping;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.server.admin.HostedTenant;
import io.lattice.server.backup.objects.Location;
import io.lattice.server.backup.objects.S3Options;
import io.lattice.server.placement.SavedTenants;
import io.lattice.server.time.NodeClock;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.awaitility.Awaitility;

/// The backup of one node's process. It writes to a real folder whenever the test polls it.
public final class PolledBackup implements AutoCloseable {
    public static final Duration INTERVAL = Duration.ofSeconds(2);
    static final Duration RETENTION = Duration.ofDays(7);

    private final Supplier<List<HostedTenant>> tenants;
    private final Shipping shipping;
    private final Map<String, TenantShipper> shippers = new HashMap<>();

    public PolledBackup(
            Location location, String life, Supplier<List<HostedTenant>> tenants, NodeClock clock) {
        this(location, life, tenants, new FakeVoters(clock), clock);
    }

    PolledBackup(
            Location location,
            String life,
            Supplier<List<HostedTenant>> tenants,
            BackupCluster cluster,
            NodeClock clock) {
        this.tenants = tenants;
        this.shipping =
                Shipping.of(
                        location,
                        new Destination(() -> location.open(S3Options.NONE, Map.of())),
                        new Schedule(INTERVAL, RETENTION),
                        () -> life,
                        tenants,
                        cluster,
                        clock);
    }

    public SavedTenants savedTenants() {
        return new TenantFolders(shipping);
    }

    /// Does what the threads of a [BackupShipper] do in one interval.
    public void poll() throws InterruptedException {
        if (tenants.get().stream()
                .anyMatch(tenant -> !tenant.state().backup().getTimeline().isEmpty())) {
            shipping.ownership().poll();
        }
        for (HostedTenant tenant : tenants.get()) {
            TenantShipper shipper =
                    shippers.computeIfAbsent(
                            tenant.tenant().name(), _ -> new TenantShipper(1, shipping));
            shipper.watch();
            if (tenant.state().isServing() && shipper.isDue(tenant)) {
                shipper.poll(tenant);
            }
        }
        if (!areBasesWritten()) {
            Awaitility.await("the bases")
                    .pollInSameThread()
                    .pollInterval(Duration.ofMillis(1))
                    .atMost(Duration.ofMinutes(1))
                    .until(this::areBasesWritten);
        }
    }

    /// Deletes what has expired, as the periodic upkeep does.
    void prune() throws IOException, InterruptedException {
        for (HostedTenant tenant : tenants.get()) {
            assertThat(
                            new Pruning(shipping.store(), shipping.expiry(), shipping.clock())
                                    .run(Marks.timeline(tenant, tenant.state().backup())))
                    .isEmpty();
        }
        new ErasedTenants(shipping).pruneIfDue(tenants.get());
    }

    private boolean areBasesWritten() {
        return tenants.get().stream().allMatch(shipping.bases()::isFreeFor);
    }

    public boolean isOwner() {
        return !shipping.ownership().isInDoubt();
    }

    public void reportCoverage() throws InterruptedException {
        new CoverageReporter(shipping).report(tenants.get());
    }

    @Override
    public void close() {
        shipping.close();
    }
}
