package io.lattice.gateway.admission;

import io.lattice.cp.manifest.Manifest;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Indexes the tenants of one manifest (the control plane's description of the tenants) and
/// determines which of them a connection may use. Immutable except for the tenants' rate meters.
public final class Tenants {
    private final Map<String, Tenant> byName = new TreeMap<>();
    private final Map<String, Map<String, Tenant>> byIdentity = new HashMap<>();
    private final Map<String, Tenant> byServerName = new HashMap<>();
    private final Map<Integer, Tenant> byKeyspace = new HashMap<>();
    private final Map<String, List<Tenant>> byGroup;
    private final @Nullable Tenant defaultTenant;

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

    /// Returns whether any tenant lists one of a certificate's identities.
    boolean lists(Set<String> identities) {
        return identities.stream().anyMatch(byIdentity::containsKey);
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

    /// Returns the access of a connection without TLS, which may use every tenant.
    Caller insecure() {
        return new Caller(byName, defaultTenant);
    }

    /// Returns the access of a connection with a client certificate.
    ///
    /// @param identities the certificate's identities
    /// @param serverName the TLS server name (SNI) that the client sent, or null
    /// @param defaultOpen whether the client may use the default tenant if no tenant lists it
    Caller certified(Set<String> identities, @Nullable String serverName, boolean defaultOpen) {
        Map<String, Tenant> permitted = new TreeMap<>();
        for (String identity : identities) {
            permitted.putAll(byIdentity.getOrDefault(identity, Map.of()));
        }
        Tenant named =
                serverName == null ? null : byServerName.get(serverName.toLowerCase(Locale.ROOT));
        if (permitted.isEmpty()) {
            Tenant fallback = defaultOpen ? defaultTenant : null;
            Tenant chosen = named == null || named.equals(defaultTenant) ? fallback : named;
            if (fallback != null) {
                permitted.put(fallback.name(), fallback);
            }
            if (chosen != null) {
                permitted.put(chosen.name(), chosen);
            }
            return new Caller(permitted, chosen);
        }
        return new Caller(permitted, unnamed(permitted, named));
    }

    /// Returns the access of a TLS connection without a client certificate, which may use no
    /// tenant.
    Caller uncertified() {
        return new Caller(Map.of(), null);
    }

    /// Returns the tenant for calls that name none. If the certificate permits several tenants, the
    /// server name selects one. Failing that, the default tenant is used if it is permitted.
    private @Nullable Tenant unnamed(Map<String, Tenant> permitted, @Nullable Tenant named) {
        Collection<Tenant> candidates = permitted.values();
        if (candidates.size() == 1) {
            return candidates.iterator().next();
        }
        if (named != null && candidates.contains(named)) {
            return named;
        }
        return defaultTenant != null && candidates.contains(defaultTenant) ? defaultTenant : null;
    }

    /// The tenants that one connection may use, computed once for all of its calls.
    ///
    /// @param permitted the permitted tenants, by name
    /// @param unnamed the tenant for calls that name none; null if calls must name one
    record Caller(Map<String, Tenant> permitted, @Nullable Tenant unnamed) {
        /// Returns the tenant for a call, or null if no permitted tenant matches.
        ///
        /// @param name the tenant that the call names, or null
        @Nullable Tenant choose(@Nullable String name) {
            return name == null ? unnamed : permitted.get(name);
        }

        /// Names the tenant of the connection, or all that it may use if its calls have to choose.
        String describe() {
            if (unnamed != null) {
                return "tenant " + unnamed.name();
            }
            return permitted.isEmpty()
                    ? "clients without a tenant"
                    : "tenants " + permitted.keySet();
        }
    }
}
