package io.lattice.cp.document;

import io.lattice.cp.manifest.AccessRules;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.cp.policy.CompactionPolicy;
import io.lattice.cp.policy.LeaseTtlPolicy;
import io.lattice.cp.policy.QuotaPolicy;
import io.lattice.cp.policy.QuotaPolicy.SpaceRecovery;
import io.lattice.proto.manifest.AccessDocument;
import io.lattice.proto.manifest.AutoCompaction;
import io.lattice.proto.manifest.GroupDocument;
import io.lattice.proto.manifest.LeaseTtl;
import io.lattice.proto.manifest.Quotas;
import io.lattice.proto.manifest.Replica;
import io.lattice.proto.manifest.TenantDocument;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Builds a [Manifest] from validated tenant and group documents.
final class ManifestBuilder {
    private ManifestBuilder() {}

    static Manifest build(
            ManifestDocuments documents,
            TenantDefaults defaults,
            Map<String, Manifest.Group> implied,
            String digest) {
        Map<String, Manifest.Tenant> tenants = new HashMap<>();
        documents
                .tenants()
                .forEach((name, document) -> tenants.put(name, tenant(name, document, defaults)));
        Map<String, Manifest.Group> groups = new HashMap<>(implied);
        documents.groups().forEach((name, document) -> groups.put(name, group(document)));
        Map<String, Manifest.Replica> nodes = new HashMap<>();
        documents
                .nodes()
                .forEach((id, node) ->
                        nodes.put(id, new Manifest.Replica(id, node.getRaftAddress())));
        AccessDocument access = documents.access();
        AccessRules rules =
                new AccessRules(
                        Set.copyOf(access.getAdministratorsList()),
                        Set.copyOf(access.getRevokedList()),
                        Revocations.firstTenants(access),
                        access.getRestrictions().getClientsList());
        return new Manifest(tenants, groups, nodes, rules, digest);
    }

    private static Manifest.Tenant tenant(
            String name, TenantDocument document, TenantDefaults defaults) {
        return new Manifest.Tenant(
                StandaloneManifest.keyspace(name),
                document.getGroup(),
                document.getRoutingEpoch(),
                new Manifest.Access(
                        Set.copyOf(document.getIdentities().getCertificatesList()),
                        Set.copyOf(document.getIdentities().getServerNamesList())),
                leaseTtl(document.getLeaseTtl(), defaults.leaseTtl()),
                quota(document.getQuotas(), defaults.quota()),
                new Manifest.Service(
                        !document.hasActive() || document.getActive(),
                        document.hasWatchIdleTimeoutMs()
                                ? Duration.ofMillis(document.getWatchIdleTimeoutMs())
                                : defaults.watchIdleTimeout(),
                        compaction(document.getAutoCompaction(), defaults.compaction())),
                new Manifest.Stay(
                        document.getSince(), document.getMoveTo(), document.getMoveEpoch()),
                document.getId());
    }

    private static CompactionPolicy compaction(AutoCompaction given, CompactionPolicy otherwise) {
        if (given.hasRetentionSeconds()) {
            return CompactionPolicy.periodic(Duration.ofSeconds(given.getRetentionSeconds()));
        }
        return given.hasRetentionRevisions()
                ? CompactionPolicy.revisions(given.getRetentionRevisions())
                : otherwise;
    }

    private static QuotaPolicy quota(Quotas given, QuotaPolicy otherwise) {
        return new QuotaPolicy(
                given.hasRequestsPerSecond()
                        ? given.getRequestsPerSecond()
                        : otherwise.requestsPerSecond(),
                given.hasBytesPerSecond() ? given.getBytesPerSecond() : otherwise.bytesPerSecond(),
                given.hasStoredBytes() ? given.getStoredBytes() : otherwise.storedBytes(),
                given.hasSpaceRecovery()
                        ? given.getSpaceRecovery() == Quotas.SpaceRecovery.AUTOMATIC
                                ? SpaceRecovery.AUTOMATIC
                                : SpaceRecovery.MANUAL
                        : otherwise.spaceRecovery());
    }

    /// Merges the lease TTLs. Configured defaults are adjusted to fit the document's values, so
    /// that the same document is valid on every node.
    private static LeaseTtlPolicy leaseTtl(LeaseTtl given, LeaseTtlPolicy otherwise) {
        long least =
                given.hasMinSeconds()
                        ? given.getMinSeconds()
                        : Math.min(
                                otherwise.minimum().toSeconds(),
                                given.hasDefaultSeconds()
                                        ? given.getDefaultSeconds()
                                        : given.hasMaxSeconds()
                                                ? given.getMaxSeconds()
                                                : Long.MAX_VALUE);
        long most =
                given.hasMaxSeconds()
                        ? given.getMaxSeconds()
                        : Math.max(
                                otherwise.maximum().toSeconds(),
                                given.hasDefaultSeconds() ? given.getDefaultSeconds() : least);
        long usual =
                given.hasDefaultSeconds()
                        ? given.getDefaultSeconds()
                        : Math.clamp(otherwise.defaultTtl().toSeconds(), least, most);
        return new LeaseTtlPolicy(
                Duration.ofSeconds(least), Duration.ofSeconds(usual), Duration.ofSeconds(most));
    }

    private static Manifest.Group group(GroupDocument document) {
        return new Manifest.Group(
                replicas(document, Replica.Role.VOTER),
                replicas(document, Replica.Role.LISTENER),
                document.hasDurability() ? durability(document.getDurability()) : null,
                document.getId());
    }

    private static Manifest.Durability durability(GroupDocument.Durability given) {
        return switch (given) {
            case QUORUM -> Manifest.Durability.QUORUM;
            case SYNC -> Manifest.Durability.SYNC;
            case ASYNC -> Manifest.Durability.ASYNC;
            case UNRECOGNIZED ->
                    throw new IllegalArgumentException(
                            "internal error: unchecked durability " + given);
        };
    }

    private static List<Manifest.Replica> replicas(GroupDocument document, Replica.Role role) {
        return document.getReplicasList().stream()
                .filter(replica -> replica.getRole() == role)
                .map(replica ->
                        new Manifest.Replica(
                                replica.getNodeId(),
                                replica.getRaftAddress(),
                                replica.getClientUrlsList()))
                .toList();
    }
}
