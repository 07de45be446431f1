package io.lattice.cp.manifest;

import io.lattice.cp.manifest.Manifest.Group;
import io.lattice.cp.manifest.Manifest.Replica;
import io.lattice.cp.manifest.Manifest.Tenant;
import io.lattice.cp.policy.LeaseTtlPolicy;
import io.lattice.cp.policy.QuotaPolicy;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Renders all values of a manifest as text, from which the digest is computed when the manifest
/// has no source documents.
///
/// The text equals the records' generated `toString` output, except that it omits the stay of a
/// tenant that has always been in its group, so that older digests remain valid. It is built
/// explicitly because the generated methods make the JVM create fifty classes at every node start.
final class ManifestText {
    private ManifestText() {}

    static String of(Map<String, Tenant> tenants, Map<String, Group> groups) {
        return inOrder(tenants, ManifestText::of) + "\n" + inOrder(groups, ManifestText::of);
    }

    /// Renders a map in key order, because a manifest's maps are unordered.
    private static <T> String inOrder(Map<String, T> values, Function<T, String> text) {
        return new TreeMap<>(values)
                .entrySet().stream()
                        .map(entry -> entry.getKey() + "=" + text.apply(entry.getValue()))
                        .collect(Collectors.joining(", ", "{", "}"));
    }

    private static String of(Tenant tenant) {
        return "Tenant[keyspace="
                + tenant.keyspace()
                + ", group="
                + tenant.group()
                + ", routingEpoch="
                + tenant.routingEpoch()
                + ", access="
                + tenant.access()
                + ", leaseTtl="
                + of(tenant.leaseTtl())
                + ", quota="
                + of(tenant.quota())
                + ", service="
                + tenant.service()
                + (tenant.stay().moveEpoch() == 0 && tenant.stay().since() == 0
                        ? ""
                        : ", stay=" + tenant.stay())
                + "]";
    }

    private static String of(LeaseTtlPolicy ttl) {
        return "LeaseTtlPolicy[minimum="
                + ttl.minimum()
                + ", defaultTtl="
                + ttl.defaultTtl()
                + ", maximum="
                + ttl.maximum()
                + "]";
    }

    private static String of(QuotaPolicy quota) {
        return "QuotaPolicy[requestsPerSecond="
                + quota.requestsPerSecond()
                + ", bytesPerSecond="
                + quota.bytesPerSecond()
                + ", storedBytes="
                + quota.storedBytes()
                + ", spaceRecovery="
                + quota.spaceRecovery()
                + "]";
    }

    private static String of(Group group) {
        return "Group[voters="
                + replicas(group.voters())
                + ", listeners="
                + replicas(group.listeners())
                + (group.durability() == null ? "" : ", durability=" + group.durability())
                + "]";
    }

    private static String replicas(Iterable<Replica> replicas) {
        StringBuilder text = new StringBuilder("[");
        for (Replica replica : replicas) {
            text.append(text.length() > 1 ? ", " : "")
                    .append("Replica[nodeId=")
                    .append(replica.nodeId())
                    .append(", raftAddress=")
                    .append(replica.raftAddress())
                    .append(", clientUrls=")
                    .append(replica.clientUrls())
                    .append("]");
        }
        return text.append("]").toString();
    }
}
