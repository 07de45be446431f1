package io.lattice.server.node;

import io.lattice.proto.admin.TenantBackup;
import io.lattice.server.observability.BackupState;
import io.lattice.server.observability.NodeSnapshot;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/// Chooses the tenants that have metrics of their own, so that the number of series is bounded
/// however many tenants a node hosts. Tenants that need attention come first, so that alerts fire.
final class ReportedTenants {
    /// Tenants that were written to within the same such period rank equally. The choice would
    /// otherwise change with every scrape.
    private static final long PERIOD_SECONDS = 3_600;

    private ReportedTenants() {}

    /// Returns at most `max` of the tenants, with the default tenant first.
    static List<NodeSnapshot.Tenant> of(
            List<NodeSnapshot.Tenant> hosted, String defaultTenant, int max) {
        Comparator<NodeSnapshot.Tenant> defaultFirst =
                Comparator.comparing(tenant -> !tenant.name().equals(defaultTenant));
        Stream<NodeSnapshot.Tenant> chosen = hosted.stream();
        if (hosted.size() > max) {
            long now = Instant.now().getEpochSecond();
            chosen =
                    chosen.sorted(
                                    defaultFirst
                                            .thenComparing(tenant -> !needsAttention(tenant))
                                            .thenComparingLong(tenant ->
                                                    (now - tenant.changedSecond())
                                                            / PERIOD_SECONDS))
                            .limit(max);
        }
        return chosen.sorted(defaultFirst).toList();
    }

    private static boolean needsAttention(NodeSnapshot.Tenant tenant) {
        return tenant.alarms().values().stream().anyMatch(count -> count > 0)
                || tenant.adoption().hasAdoption()
                || switch (tenant.backup()) {
                    case BackupState.Off _ -> false;
                    case BackupState.Leftover _, BackupState.Arriving _ -> true;
                    case BackupState.On on ->
                            !on.restorable()
                                    || on.backup().getState() == TenantBackup.State.FAILING
                                    || on.lagSeconds() > 2 * on.interval().toSeconds();
                };
    }
}
