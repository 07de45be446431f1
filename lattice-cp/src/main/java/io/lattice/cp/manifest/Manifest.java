package io.lattice.cp.manifest;

import io.lattice.cp.policy.CompactionPolicy;
import io.lattice.cp.policy.LeaseTtlPolicy;
import io.lattice.cp.policy.QuotaPolicy;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// An immutable snapshot of a cluster's tenants and Raft groups. It is always consistent: each
/// tenant's group exists, and no two tenants share a TLS server name or a keyspace (the ID that
/// prefixes a tenant's keys).
///
/// @param tenants by name
/// @param groups by id
/// @param registeredNodes the nodes that are registered, whether or not a group has them, by id
/// @param access the administrators and the revoked identities
/// @param digest "sha256:" and hexadecimal digits: the same on every node that has the same
///     manifest
public record Manifest(
        Map<String, Tenant> tenants,
        Map<String, Group> groups,
        Map<String, Replica> registeredNodes,
        AccessRules access,
        String digest) {
    /// The manifest without tenants or groups, which a node uses until it receives one.
    public static final Manifest EMPTY = new Manifest(Map.of(), Map.of());

    public Manifest {
        tenants = Map.copyOf(tenants);
        groups = Map.copyOf(groups);
        registeredNodes = Map.copyOf(registeredNodes);
        for (Map.Entry<String, Tenant> entry : tenants.entrySet()) {
            if (!groups.containsKey(entry.getValue().group())) {
                throw new IllegalArgumentException(
                        "tenant %s is in the unknown group %s: expected one of %s"
                                .formatted(
                                        entry.getKey(), entry.getValue().group(), groups.keySet()));
            }
        }
        if (tenants.values().stream().map(Tenant::keyspace).distinct().count() < tenants.size()) {
            throw new IllegalArgumentException(
                    "two tenants have the same keyspace, which is a bug in Lattice. Report it with this list of tenants: "
                            + tenants);
        }
        Map<String, String> named = new HashMap<>();
        tenants.forEach((name, tenant) ->
                tenant.access()
                        .serverNames()
                        .forEach(serverName -> {
                            String other = named.put(serverName, name);
                            if (other != null) {
                                throw new IllegalArgumentException(
                                        "the server name %s belongs to two tenants, %s and %s"
                                                .formatted(serverName, other, name));
                            }
                        }));
    }

    /// Creates a manifest that has no source documents. Its digest is computed from its values.
    public Manifest(Map<String, Tenant> tenants, Map<String, Group> groups) {
        this(tenants, groups, Map.of(), AccessRules.NONE, digest(tenants, groups));
    }

    /// Returns all nodes by id: those of the groups, and the registered ones.
    public SortedMap<String, Replica> nodes() {
        SortedMap<String, Replica> nodes = new TreeMap<>(registeredNodes);
        groups.values()
                .forEach(group -> group.members().forEach(node -> nodes.put(node.nodeId(), node)));
        return nodes;
    }

    /// Returns a copy in which some tenants are replaced. The digest stays the same.
    public Manifest withTenants(Map<String, Tenant> replaced) {
        Map<String, Tenant> all = new HashMap<>(tenants);
        all.putAll(replaced);
        return new Manifest(all, groups, registeredNodes, access, digest);
    }

    /// Returns a copy with other access rules. The digest stays the same.
    public Manifest withAccess(AccessRules rules) {
        return new Manifest(tenants, groups, registeredNodes, rules, digest);
    }

    private static String digest(Map<String, Tenant> tenants, Map<String, Group> groups) {
        return Sha256.tagged(ManifestText.of(tenants, groups).getBytes(StandardCharsets.UTF_8));
    }

    /// The placement and settings of one tenant.
    ///
    /// @param keyspace the id that all its keys begin with; positive
    /// @param group the Raft group that holds it
    /// @param routingEpoch rises with each of the tenant's moves between groups; positive
    /// @param access the clients that may use it
    /// @param leaseTtl its lease TTL limits
    /// @param quota its rate and storage limits
    /// @param service its service settings
    /// @param stay since when it is in its group, and whether it is to move
    /// @param id distinguishes it from other tenants of its name; empty for the name's original owner
    public record Tenant(
            int keyspace,
            String group,
            long routingEpoch,
            Access access,
            LeaseTtlPolicy leaseTtl,
            QuotaPolicy quota,
            Service service,
            Stay stay,
            String id) {
        public Tenant {
            if (keyspace < 1) {
                throw new IllegalArgumentException(
                        "invalid keyspace " + keyspace + ": expected 1 or more");
            }
            Objects.requireNonNull(group, "group");
            if (routingEpoch < 1) {
                throw new IllegalArgumentException(
                        "invalid routing epoch " + routingEpoch + ": expected 1 or more");
            }
            Objects.requireNonNull(access, "access");
            Objects.requireNonNull(leaseTtl, "leaseTtl");
            Objects.requireNonNull(quota, "quota");
            Objects.requireNonNull(service, "service");
        }

        /// Creates a tenant that has always been in its group.
        public Tenant(
                int keyspace,
                String group,
                long routingEpoch,
                Access access,
                LeaseTtlPolicy leaseTtl,
                QuotaPolicy quota,
                Service service) {
            this(keyspace, group, routingEpoch, access, leaseTtl, quota, service, Stay.ALWAYS, "");
        }

        /// Returns this tenant as it is after a move.
        public Tenant movedTo(String target, long epoch) {
            return new Tenant(
                    keyspace,
                    target,
                    epoch,
                    access,
                    leaseTtl,
                    quota,
                    service,
                    new Stay(epoch, "", epoch),
                    id);
        }

        /// Creates a tenant with the default service settings.
        public Tenant(
                int keyspace,
                String group,
                long routingEpoch,
                Access access,
                LeaseTtlPolicy leaseTtl,
                QuotaPolicy quota) {
            this(keyspace, group, routingEpoch, access, leaseTtl, quota, Service.USUAL);
        }
    }

    /// A tenant's stay in its group.
    ///
    /// @param since the routing epoch at which it came there, or 0 if it has always been there
    /// @param moveTo the group to which it is being moved, or empty
    /// @param moveEpoch the routing epoch of the latest attempt to move it, or 0
    public record Stay(long since, String moveTo, long moveEpoch) {
        /// The stay of a tenant that no command has created or moved.
        public static final Stay ALWAYS = new Stay(0, "", 0);
    }

    /// The settings that control how a tenant is served.
    ///
    /// @param active whether its calls are served at all
    /// @param watchIdleTimeout a watch stream without a watcher ends after this time
    /// @param compaction the policy for automatic compaction
    public record Service(boolean active, Duration watchIdleTimeout, CompactionPolicy compaction) {
        /// The default settings: active, with the configuration's default watch idle timeout.
        public static final Service USUAL = new Service(true, Duration.ofMinutes(5));

        public Service {
            if (watchIdleTimeout.isNegative() || watchIdleTimeout.isZero()) {
                throw new IllegalArgumentException(
                        "invalid watch idle timeout "
                                + watchIdleTimeout
                                + ": expected more than zero");
            }
            Objects.requireNonNull(compaction, "compaction");
        }

        /// Creates settings without automatic compaction.
        public Service(boolean active, Duration watchIdleTimeout) {
            this(active, watchIdleTimeout, CompactionPolicy.OFF);
        }

        /// Omits the compaction policy if it is off, because this text is part of a manifest's
        /// digest.
        @Override
        public String toString() {
            return "Service[active="
                    + active
                    + ", watchIdleTimeout="
                    + watchIdleTimeout
                    + (compaction instanceof CompactionPolicy.Off
                            ? ""
                            : ", compaction=" + compaction)
                    + "]";
        }
    }

    /// The certificate identities and TLS server names that map clients to a tenant.
    ///
    /// @param identities common names and subject alternative names of client certificates that may
    ///     use the tenant; in a manifest built from a configuration, several tenants may share one
    /// @param serverNames TLS server names, in lower case, under which clients reach the tenant
    public record Access(Set<String> identities, Set<String> serverNames) {
        /// No identities and no server names.
        public static final Access NONE = new Access(Set.of(), Set.of());

        public Access {
            identities = Set.copyOf(identities);
            serverNames = Set.copyOf(serverNames);
        }

        /// Lists the names in sorted order, because this text is part of a manifest's digest.
        @Override
        public String toString() {
            return "Access[identities="
                    + new TreeSet<>(identities)
                    + ", serverNames="
                    + new TreeSet<>(serverNames)
                    + "]";
        }
    }

    /// The condition under which a Raft group acknowledges a write.
    public enum Durability {
        /// A write is acknowledged when a majority of the voters have it on disk.
        QUORUM,
        /// A write is acknowledged when all voters have it on disk.
        SYNC,
        /// A write is acknowledged when a majority of the voters have it in memory.
        ASYNC
    }

    /// The members and durability mode of one Raft group.
    ///
    /// @param voters its voting members in a fixed order; never empty
    /// @param listeners the members that replicate the data but do not vote
    /// @param durability when a write is acknowledged, or null to use each node's configuration
    /// @param id distinguishes it from removed groups of its name; may be empty
    public record Group(
            List<Replica> voters,
            List<Replica> listeners,
            @Nullable Durability durability,
            String id) {
        public Group {
            voters = List.copyOf(voters);
            listeners = List.copyOf(listeners);
            if (voters.isEmpty()) {
                throw new IllegalArgumentException(
                        "the member list of a Raft group has no voter, but needs at least one");
            }
        }

        /// Creates a group without an id.
        public Group(
                List<Replica> voters, List<Replica> listeners, @Nullable Durability durability) {
            this(voters, listeners, durability, "");
        }

        /// Creates a group that has only voters.
        public Group(List<Replica> voters) {
            this(voters, List.of());
        }

        /// Creates a group that uses each node's configured durability.
        public Group(List<Replica> voters, List<Replica> listeners) {
            this(voters, listeners, null);
        }

        /// Returns whether the node is a member in any role.
        public boolean hasNode(String nodeId) {
            return members().stream().anyMatch(member -> member.nodeId().equals(nodeId));
        }

        /// Returns the voters, followed by the listeners.
        public List<Replica> members() {
            return Stream.concat(voters.stream(), listeners.stream()).toList();
        }

        /// Omits the durability if it is unset, because this text is part of a manifest's digest.
        @Override
        public String toString() {
            return "Group[voters=%s, listeners=%s%s]"
                    .formatted(
                            voters,
                            listeners,
                            durability == null ? "" : ", durability=" + durability);
        }
    }

    /// One member of a group.
    ///
    /// @param nodeId unique in the cluster
    /// @param raftAddress `host:port` where the other members reach it
    /// @param clientUrls where clients reach it; empty if the manifest doesn't say
    public record Replica(String nodeId, String raftAddress, List<String> clientUrls) {
        public Replica {
            Objects.requireNonNull(nodeId, "nodeId");
            Objects.requireNonNull(raftAddress, "raftAddress");
            clientUrls = List.copyOf(clientUrls);
        }

        /// Creates a member without client URLs.
        public Replica(String nodeId, String raftAddress) {
            this(nodeId, raftAddress, List.of());
        }

        /// Returns a stand-in for whichever node is at an address. No node can have its id.
        public static Replica at(String raftAddress) {
            return new Replica("at " + raftAddress, raftAddress);
        }
    }
}
