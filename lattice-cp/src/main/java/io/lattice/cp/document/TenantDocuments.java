package io.lattice.cp.document;

import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.policy.CompactionPolicy;
import io.lattice.cp.policy.LeaseTtlPolicy;
import io.lattice.cp.policy.QuotaPolicy;
import io.lattice.proto.manifest.AutoCompaction;
import io.lattice.proto.manifest.Quotas;
import io.lattice.proto.manifest.TenantDocument;
import java.time.Duration;

/// Writes the document for a tenant that a node's configuration defines.
public final class TenantDocuments {
    private TenantDocuments() {}

    /// Returns the document that describes a tenant. It leaves out what equals the defaults, so that
    /// a later change of the defaults still applies.
    public static TenantDocument of(Manifest.Tenant tenant, TenantDefaults defaults) {
        TenantDocument.Builder document =
                TenantDocument.newBuilder()
                        .setRoutingEpoch(tenant.routingEpoch())
                        .setGroup(tenant.group())
                        .setQuotas(quotas(tenant.quota(), defaults.quota()));
        document.getIdentitiesBuilder()
                .addAllCertificates(tenant.access().identities())
                .addAllServerNames(tenant.access().serverNames());
        LeaseTtlPolicy ttl = tenant.leaseTtl();
        if (!ttl.equals(defaults.leaseTtl())) {
            document.getLeaseTtlBuilder()
                    .setMinSeconds(seconds(ttl.minimum()))
                    .setDefaultSeconds(seconds(ttl.defaultTtl()));
        }
        if (!ttl.maximum().equals(defaults.leaseTtl().maximum())) {
            document.getLeaseTtlBuilder().setMaxSeconds(seconds(ttl.maximum()));
        }
        CompactionPolicy compaction = tenant.service().compaction();
        if (!compaction.equals(defaults.compaction())) {
            document.setAutoCompaction(compaction(compaction));
        }
        return DocumentOrder.of(document.build());
    }

    private static long seconds(Duration time) {
        return Math.max(1, time.toSeconds());
    }

    private static Quotas quotas(QuotaPolicy own, QuotaPolicy usual) {
        Quotas.Builder quotas = Quotas.newBuilder();
        if (own.requestsPerSecond() != usual.requestsPerSecond()) {
            quotas.setRequestsPerSecond(own.requestsPerSecond());
        }
        if (own.bytesPerSecond() != usual.bytesPerSecond()) {
            quotas.setBytesPerSecond(own.bytesPerSecond());
        }
        if (own.storedBytes() != usual.storedBytes()) {
            quotas.setStoredBytes(own.storedBytes());
        }
        if (own.spaceRecovery() != usual.spaceRecovery()) {
            quotas.setSpaceRecovery(Quotas.SpaceRecovery.valueOf(own.spaceRecovery().name()));
        }
        return quotas.build();
    }

    private static AutoCompaction.Builder compaction(CompactionPolicy policy) {
        AutoCompaction.Builder compaction = AutoCompaction.newBuilder();
        return switch (policy) {
            case CompactionPolicy.Periodic periodic ->
                    compaction.setRetentionSeconds(seconds(periodic.retention()));
            case CompactionPolicy.Revisions revisions ->
                    compaction.setRetentionRevisions(revisions.retention());
            case CompactionPolicy.Off _ -> compaction.setRetentionSeconds(0);
        };
    }
}
