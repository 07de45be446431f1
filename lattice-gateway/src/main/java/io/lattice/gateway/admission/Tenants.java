package io.lattice.gateway.admission;

import com.google.common.collect.Iterables;
import io.lattice.cp.document.SnapshotAccess;
import io.lattice.cp.manifest.AccessRules;
import io.lattice.cp.manifest.Manifest;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Indexes the tenants of one manifest (the control plane's description of the tenants). Immutable
/// except for the tenants' rate meters.
public final class Tenants {
    private final Map<String, Tenant> byName = new TreeMap<>();
    private final Map<String, Map<String, Tenant>> byIdentity = new HashMap<>();
    private final Map<String, Tenant> byServerName = new HashMap<>();
    private final Map<Integer, Tenant> byKeyspace = new HashMap<>();
    private final Map<String, List<Tenant>> byGroup;
    private final @Nullable Tenant defaultTenant;
    private final Manifest manifest;
    private final boolean hasCustomers;
    private final ClientRestrictions restrictedClients;

    /// Indexes the tenants of a manifest.
    ///
    /// @param defaultTenant the tenant of calls that name none, if the manifest has it
    public Tenants(Manifest manifest, String defaultTenant) {
        this(manifest, defaultTenant, null);
    }

    /// Indexes the tenants of a manifest and keeps their existing meters.
    ///
    /// @param before the previous tenants, whose meters carry over; null if there are none
    Tenants(Manifest manifest, String defaultTenant, @Nullable Tenants before) {
        manifest.tenants()
                .forEach((name, entry) -> {
                    Tenant tenant =
                            new Tenant(
                                    name,
                                    Route.of(entry),
                                    entry.leaseTtl(),
                                    entry.quota(),
                                    entry.service(),
                                    entry.group(),
                                    meter(name, entry, before));
                    byName.put(name, tenant);

                    byKeyspace.put(tenant.keyspace(), tenant);
                    for (String identity : entry.access().identities()) {
                        byIdentity
                                .computeIfAbsent(identity, _ -> new TreeMap<>())
                                .put(name, tenant);
                    }
                    for (String serverName : entry.access().serverNames()) {
                        byServerName.put(serverName, tenant);
                    }
                });
        this.manifest = manifest;
        this.restrictedClients =
                new ClientRestrictions(
                        manifest.access().restrictions(),
                        before == null ? null : before.restrictedClients);
        this.hasCustomers =
                manifest.tenants().entrySet().stream()
                        .filter(entry -> !entry.getKey().equals(defaultTenant))
                        .anyMatch(entry -> !entry.getValue().access().equals(Manifest.Access.NONE));
        this.defaultTenant = byName.get(defaultTenant);
        this.byGroup =
                byName.values().stream()
                        .collect(
                                Collectors.groupingBy(
                                        Tenant::group, Collectors.toUnmodifiableList()));
    }

    private static TenantMeter meter(String name, Manifest.Tenant entry, @Nullable Tenants before) {
        Tenant former = before == null ? null : before.byName.get(name);
        return former == null ? new TenantMeter(entry.quota()) : former.meter().by(entry.quota());
    }

    /// Returns all tenants, sorted by name.
    public List<Tenant> all() {
        return List.copyOf(byName.values());
    }

    /// Returns the tenants of a Raft group, sorted by name.
    public List<Tenant> of(String group) {
        return byGroup.getOrDefault(group, List.of());
    }

    /// Returns whether a group holds more than one tenant.
    public boolean isShared(String group) {
        return of(group).size() > 1;
    }

    /// Returns how many tenants there are.
    public int count() {
        return byName.size();
    }

    /// Returns the tenant with this name, or null if there is none.
    public @Nullable Tenant named(String name) {
        return byName.get(name);
    }

    /// Returns the tenant for calls that name none, or null if the manifest does not contain it.
    public @Nullable Tenant defaultTenant() {
        return defaultTenant;
    }

    /// Returns the tenant with this keyspace (numeric key prefix), or null if there is none.
    public @Nullable Tenant ofKeyspace(int keyspace) {
        return byKeyspace.get(keyspace);
    }

    /// Returns the default tenant's routing epoch. Without a default tenant, returns the highest
    /// epoch of any tenant, or 0 if there are no tenants.
    public long routingEpoch() {
        return defaultTenant != null
                ? defaultTenant.route().epoch()
                : byName.values().stream()
                        .mapToLong(tenant -> tenant.route().epoch())
                        .max()
                        .orElse(0);
    }

    /// Returns the administrators and the revoked identities.
    public AccessRules access() {
        return manifest.access();
    }

    ClientRestrictions restrictedClients() {
        return restrictedClients;
    }

    /// Returns whether a tenant other than the default tenant has identities or server names.
    public boolean hasCustomers() {
        return hasCustomers;
    }

    /// Returns whether any tenant has identities, or is a customer's.
    public boolean hasRestrictions() {
        return hasCustomers || !byIdentity.isEmpty();
    }

    /// Returns whether clients without TLS are refused. Otherwise a closed cluster that was restored
    /// or started without TLS would give its customers' data to anyone.
    boolean requiresTls() {
        return hasCustomers && !access().administrators().isEmpty();
    }

    boolean revokes(Set<String> identities) {
        return AccessRules.revokes(access().revoked(), identities);
    }

    /// Returns the documents that a snapshot of a keyspace carries. Only the default tenant's has any.
    public Map<String, String> snapshotAccess(int keyspace) throws IOException {
        return defaultTenant != null && defaultTenant.keyspace() == keyspace
                ? SnapshotAccess.of(manifest, defaultTenant.name())
                : Map.of();
    }

    Map<String, Tenant> byName() {
        return byName;
    }

    /// Returns the tenants that list a certificate identity, by name.
    Map<String, Tenant> listing(String identity) {
        return byIdentity.getOrDefault(identity, Map.of());
    }

    boolean listsIdentities(Tenant tenant) {
        return !Objects.requireNonNull(manifest.tenants().get(tenant.name()))
                .access()
                .identities()
                .isEmpty();
    }

    @Nullable Tenant atServerName(String serverName) {
        return byServerName.get(serverName);
    }

    /// Returns the default tenant, or else the first by name, or null if there is no tenant.
    @Nullable Tenant any() {
        return defaultTenant != null ? defaultTenant : Iterables.getFirst(byName.values(), null);
    }
}
