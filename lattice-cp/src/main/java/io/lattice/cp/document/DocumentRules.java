package io.lattice.cp.document;

import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.cp.policy.CompactionPolicy;
import io.lattice.proto.manifest.AccessDocument;
import io.lattice.proto.manifest.AutoCompaction;
import io.lattice.proto.manifest.FirstListing;
import io.lattice.proto.manifest.GroupDocument;
import io.lattice.proto.manifest.LeaseTtl;
import io.lattice.proto.manifest.NodeDocument;
import io.lattice.proto.manifest.Quotas;
import io.lattice.proto.manifest.Replica;
import io.lattice.proto.manifest.RestrictedClient;
import io.lattice.proto.manifest.TenantDocument;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;

/// Validates the tenant and group documents of a manifest, both individually and against each
/// other.
final class DocumentRules {
    /// etcd's greatest TTL.
    private static final long TTL_SECONDS_MAX = 9_000_000_000L;

    private static final long RATE_MAX = 1L << 40;
    private static final long STORED_BYTES_MAX = 1L << 50;
    private static final long REVISIONS_MAX = 1L << 50;
    private static final long IDLE_MS_MIN = 1_000;
    private static final long IDLE_MS_MAX = 86_400_000;
    private static final int RESTRICTIONS_MAX = 100;

    /// The end of the year 9999.
    private static final long SECOND_MAX = 253_402_300_799L;

    private final List<Problem> problems = new ArrayList<>();
    private final SortedMap<String, TenantDocument> tenants;
    private final SortedMap<String, GroupDocument> groups;
    private final SortedMap<String, NodeDocument> nodes;
    private final SortedSet<String> groupNames;

    private DocumentRules(DocumentDraft draft) {
        this.tenants = draft.tenants();
        this.groups = draft.groups();
        this.nodes = draft.nodes();
        this.groupNames = draft.groupNames();
    }

    /// Returns all problems, in key order.
    static List<Problem> check(DocumentDraft draft) {
        DocumentRules rules = new DocumentRules(draft);
        if (rules.groupNames.isEmpty()) {
            // This is never intended: deleting the prefix by mistake must not remove all tenants.
            rules.add(
                    ManifestDocuments.GROUPS,
                    "",
                    "the manifest has no group, but needs at least one");
        }
        rules.groups.forEach(rules::group);
        rules.nodes();
        rules.tenants.forEach(rules::tenant);
        rules.tenantsTogether();
        rules.access(draft.access());
        return rules.problems;
    }

    private void add(String document, String field, String message) {
        problems.add(new Problem(document, field, message));
    }

    private void invalid(String document, String field, String value, String expected) {
        problems.add(new Problem(document, field, value, expected));
    }

    private void name(String key, String name) {
        if (!Shape.NAME.matches(name)) {
            add(
                    key,
                    "",
                    "invalid name " + Problem.quote(name) + ": expected " + Shape.NAME.expected());
        }
    }

    private void access(AccessDocument access) {
        String key = ManifestDocuments.ACCESS;
        access.getAdministratorsList()
                .forEach(identity -> shape(key, "administrators", identity, Shape.IDENTITY));
        access.getRevokedList()
                .forEach(identity -> shape(key, "revoked", identity, Shape.IDENTITY));
        Set<String> shared = new HashSet<>();
        for (FirstListing listing : access.getSharedList()) {
            shape(key, "shared.identity", listing.getIdentity(), Shape.IDENTITY);
            shape(key, "shared.tenant", listing.getTenant(), Shape.NAME);
            if (!shared.add(listing.getIdentity())) {
                add(key, "shared", Problem.quote(listing.getIdentity()) + " is listed twice");
            }
        }
        restrictions(key, access.getRestrictions().getClientsList());
        int bytes = Revocations.bytes(access);
        if (bytes > Revocations.BYTES_MAX) {
            add(
                    key,
                    "",
                    "the document has %d bytes, which exceeds the limit of %d. Run `lattice cluster close`, after which the oldest revocations are dropped to make room."
                            .formatted(bytes, Revocations.BYTES_MAX));
        }
    }

    private void restrictions(String key, List<RestrictedClient> restrictions) {
        if (restrictions.size() > RESTRICTIONS_MAX) {
            add(
                    key,
                    "restrictions",
                    "at most %d clients can be limited or blocked at a time. Make room with `lattice client lift`."
                            .formatted(RESTRICTIONS_MAX));
        }
        Set<String> clients = new HashSet<>();
        for (RestrictedClient restriction : restrictions) {
            long requests = restriction.getRequestsPerSecond();
            long bytes = restriction.getBytesPerSecond();
            String client = Problem.quote(restriction.getClient());
            shape(key, "restrictions.clients.client", restriction.getClient(), Shape.CLIENT);
            range(key, "restrictions.clients.requestsPerSecond", requests, 0, RATE_MAX);
            range(key, "restrictions.clients.bytesPerSecond", bytes, 0, RATE_MAX);
            range(
                    key,
                    "restrictions.clients.untilSecond",
                    restriction.getUntilSecond(),
                    1,
                    SECOND_MAX);
            if (restriction.getBlocked() == (requests != 0 || bytes != 0)) {
                add(key, "restrictions", client + " needs either a block or a rate above 0");
            }
            if (!clients.add(restriction.getClient())) {
                add(key, "restrictions", client + " is listed twice");
            }
        }
    }

    private void group(String name, GroupDocument group) {
        String key = ManifestDocuments.GROUPS + name;
        name(key, name);
        Set<String> ids = new HashSet<>();
        int voters = 0;
        for (Replica replica : group.getReplicasList()) {
            String at = "replicas[" + replica.getNodeId() + "]";
            shape(key, at + ".nodeId", replica.getNodeId(), Shape.NAME);
            shape(key, at + ".raftAddress", replica.getRaftAddress(), Shape.ADDRESS);
            for (String url : replica.getClientUrlsList()) {
                shape(key, at + ".clientUrls", url, Shape.URL);
            }
            if (!ids.add(replica.getNodeId())) {
                add(key, at, "this node is listed twice in the group");
            }
            if (replica.getRole() == Replica.Role.VOTER) {
                voters++;
            }
        }
        if (voters == 0) {
            add(
                    key,
                    "replicas",
                    group.getReplicasCount() == 0
                            ? "the group has no replicas, but needs at least one voter"
                            : "the group has only learners (role LISTENER), but needs at least one voter");
        }
    }

    private void shape(String key, String field, String value, Shape shape) {
        if (!shape.matches(value)) {
            add(
                    key,
                    field,
                    value.isEmpty()
                            ? "missing value: expected " + shape.expected()
                            : Problem.invalid(JsonDocument.quote(value), shape.expected()));
        }
    }

    /// Checks that a node has the same addresses in all its groups, and that no two nodes share a
    /// Raft address.
    private void nodes() {
        Map<String, Replica> byId = new HashMap<>();
        Map<Object, String> byAddress = new HashMap<>();
        nodes.forEach((id, node) -> {
            String key = ManifestDocuments.NODES + id;
            name(key, id);
            shape(key, "raftAddress", node.getRaftAddress(), Shape.ADDRESS);
            address(key, "raftAddress", id, node.getRaftAddress(), byAddress);
        });
        groups.forEach((name, group) -> {
            String key = ManifestDocuments.GROUPS + name;
            for (Replica replica : group.getReplicasList()) {
                String at = "replicas[" + replica.getNodeId() + "]";
                Replica known = byId.putIfAbsent(replica.getNodeId(), replica);
                NodeDocument node = nodes.get(replica.getNodeId());
                String address =
                        node != null
                                ? node.getRaftAddress()
                                : known == null ? null : known.getRaftAddress();
                if (address != null && !Address.same(address, replica.getRaftAddress())) {
                    add(
                            key,
                            at + ".raftAddress",
                            "this node has the address %s here, but %s elsewhere in the manifest. Use the same address everywhere."
                                    .formatted(
                                            Problem.quote(replica.getRaftAddress()),
                                            Problem.quote(address)));
                }
                if (known != null
                        && !known.getClientUrlsList().equals(replica.getClientUrlsList())) {
                    add(
                            key,
                            at + ".clientUrls",
                            "this node has the client URLs %s here, but %s elsewhere in the manifest. Use the same URLs everywhere."
                                    .formatted(
                                            Problem.shorten(replica.getClientUrlsList().toString()),
                                            known.getClientUrlsList()));
                }
                address(
                        key,
                        at + ".raftAddress",
                        replica.getNodeId(),
                        replica.getRaftAddress(),
                        byAddress);
            }
        });
    }

    private void address(
            String key, String field, String nodeId, String address, Map<Object, String> holders) {
        String holder = holders.putIfAbsent(Address.key(address), nodeId);
        if (holder != null && !holder.equals(nodeId)) {
            add(
                    key,
                    field,
                    "%s is already the address of node %s. Give each node its own address."
                            .formatted(Problem.quote(address), holder));
        }
    }

    private void groupName(String key, String field, String group) {
        if (!groupNames.contains(group)) {
            add(
                    key,
                    field,
                    (group.isEmpty() ? "missing value" : "unknown group " + Problem.quote(group))
                            + ": expected "
                            + (groupNames.isEmpty()
                                    ? "the name of a group"
                                    : "one of " + String.join(", ", groupNames)));
        }
    }

    private void stay(String key, TenantDocument tenant) {
        long epoch = Math.max(0, tenant.getRoutingEpoch());
        range(key, "since", tenant.getSince(), 0, epoch);
        range(key, "moveEpoch", tenant.getMoveEpoch(), 0, Long.MAX_VALUE);
        if (tenant.getMoveTo().isEmpty()) {
            return;
        }
        groupName(key, "moveTo", tenant.getMoveTo());
        range(key, "moveEpoch", tenant.getMoveEpoch(), tenant.getSince() + 1, Long.MAX_VALUE);
        if (tenant.getMoveTo().equals(tenant.getGroup())) {
            add(
                    key,
                    "moveTo",
                    "the tenant cannot move to the group that it is already in. Remove moveTo and moveEpoch, and move tenants with `lattice tenant move`");
        }
    }

    private void tenant(String name, TenantDocument tenant) {
        String key = ManifestDocuments.TENANTS + name;
        name(key, name);
        range(key, "routingEpoch", tenant.getRoutingEpoch(), 1, Long.MAX_VALUE);
        groupName(key, "group", tenant.getGroup());
        stay(key, tenant);
        if (!tenant.getId().isEmpty()) {
            shape(key, "id", tenant.getId(), Shape.NAME);
        }
        if (tenant.hasWatchIdleTimeoutMs()) {
            range(
                    key,
                    "watchIdleTimeoutMs",
                    tenant.getWatchIdleTimeoutMs(),
                    IDLE_MS_MIN,
                    IDLE_MS_MAX);
        }
        for (String identity : tenant.getIdentities().getCertificatesList()) {
            shape(key, "identities.certificates", identity, Shape.IDENTITY);
        }
        for (String serverName : tenant.getIdentities().getServerNamesList()) {
            shape(key, "identities.serverNames", serverName, Shape.SERVER_NAME);
        }
        Quotas quotas = tenant.getQuotas();
        range(key, "quotas.requestsPerSecond", quotas.getRequestsPerSecond(), 0, RATE_MAX);
        range(key, "quotas.bytesPerSecond", quotas.getBytesPerSecond(), 0, RATE_MAX);
        range(key, "quotas.storedBytes", quotas.getStoredBytes(), 0, STORED_BYTES_MAX);
        leaseTtl(key, tenant.getLeaseTtl());
        autoCompaction(key, tenant.getAutoCompaction());
    }

    private void autoCompaction(String key, AutoCompaction compaction) {
        range(
                key,
                "autoCompaction.retentionSeconds",
                compaction.getRetentionSeconds(),
                0,
                CompactionPolicy.RETENTION_MAX.toSeconds());
        range(
                key,
                "autoCompaction.retentionRevisions",
                compaction.getRetentionRevisions(),
                0,
                REVISIONS_MAX);
        if (compaction.hasRetentionSeconds() && compaction.hasRetentionRevisions()) {
            add(
                    key,
                    "autoCompaction",
                    "retentionSeconds and retentionRevisions cannot be used together");
        }
    }

    private void range(String key, String field, long value, long least, long most) {
        if (value < least || value > most) {
            invalid(
                    key,
                    field,
                    Long.toString(value),
                    most == Long.MAX_VALUE ? least + " or more" : least + " to " + most);
        }
    }

    private void leaseTtl(String key, LeaseTtl ttl) {
        long least = 0;
        String lower = "";
        if (ttl.hasMinSeconds()) {
            range(key, "leaseTtl.minSeconds", ttl.getMinSeconds(), 1, TTL_SECONDS_MAX);
            least = ttl.getMinSeconds();
            lower = "leaseTtl.minSeconds";
        }
        if (ttl.hasDefaultSeconds()) {
            range(key, "leaseTtl.defaultSeconds", ttl.getDefaultSeconds(), 1, TTL_SECONDS_MAX);
            notBelow(key, "leaseTtl.defaultSeconds", ttl.getDefaultSeconds(), least, lower);
            least = Math.max(least, ttl.getDefaultSeconds());
            lower = least == ttl.getDefaultSeconds() ? "leaseTtl.defaultSeconds" : lower;
        }
        if (ttl.hasMaxSeconds()) {
            range(key, "leaseTtl.maxSeconds", ttl.getMaxSeconds(), 1, TTL_SECONDS_MAX);
            notBelow(key, "leaseTtl.maxSeconds", ttl.getMaxSeconds(), least, lower);
        }
    }

    private void notBelow(String key, String field, long value, long least, String lower) {
        if (value < least) {
            invalid(key, field, Long.toString(value), "at least " + lower + ", which is " + least);
        }
    }

    /// Checks that each server name and keyspace (key prefix ID) occurs only once across all
    /// tenants. A certificate identity may stand for several tenants.
    private void tenantsTogether() {

        Map<String, String> serverNames = new HashMap<>();
        Map<Integer, String> keyspaces = new HashMap<>();
        tenants.forEach((name, tenant) -> {
            String key = ManifestDocuments.TENANTS + name;
            once(
                    key,
                    "identities.certificates",
                    name,
                    tenant.getIdentities().getCertificatesList(),
                    new HashMap<>());
            once(
                    key,
                    "identities.serverNames",
                    name,
                    tenant.getIdentities().getServerNamesList(),
                    serverNames);
            String other = keyspaces.putIfAbsent(StandaloneManifest.keyspace(name), name);
            if (other != null) {
                add(
                        key,
                        "",
                        "the name %s happens to hash to the same internal ID as tenant %s. Choose another name."
                                .formatted(Problem.quote(name), other));
            }
        });
    }

    private void once(
            String key,
            String field,
            String tenant,
            List<String> values,
            Map<String, String> holders) {
        for (String value : values) {
            String holder = holders.putIfAbsent(value, tenant);
            if (holder != null) {
                add(
                        key,
                        field,
                        Problem.quote(value)
                                + (holder.equals(tenant)
                                        ? " is listed twice"
                                        : " already belongs to tenant "
                                                + holder
                                                + ", and cannot be shared"));
            }
        }
    }
}
