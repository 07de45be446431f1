package io.lattice.gateway.admission;

import io.lattice.cp.manifest.AccessRules;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// What one client may do according to one manifest.
///
/// @param permitted the tenants whose client it is, by name
/// @param unnamed the tenant for calls that name none; null if calls must name one
/// @param listedAdministrator whether the access document or `admin.identities` names it
record Rights(
        Map<String, Tenant> permitted, @Nullable Tenant unnamed, boolean listedAdministrator) {
    private static final Rights NONE = new Rights(Map.of(), null, false);

    static Rights of(Client client, Administration rules, Tenants tenants) {
        return switch (client.kind()) {
            case INSECURE ->
                    tenants.requiresTls()
                            ? NONE
                            : new Rights(tenants.byName(), tenants.defaultTenant(), false);
            case CHECKED -> checked(client, rules, tenants);
            case REFUSED -> NONE;
        };
    }

    private static Rights checked(Client client, Administration rules, Tenants tenants) {
        boolean administrator =
                client.isIn(rules.identities()) || client.isIn(tenants.access().administrators());
        Map<String, Tenant> permitted = new TreeMap<>();
        client.identities().forEach(identity -> permitted.putAll(tenants.listing(identity)));
        if (!permitted.isEmpty()) {
            return new Rights(permitted, preferred(client, permitted, tenants), administrator);
        }
        return !administrator
                        && AccessRules.revokes(tenants.access().revoked(), client.identities())
                ? NONE
                : unlisted(client, administrator, rules.isOpen(tenants.access()), tenants);
    }

    /// Returns the rights of a client that no tenant lists.
    private static Rights unlisted(
            Client client, boolean administrator, boolean open, Tenants tenants) {
        Map<String, Tenant> permitted = new TreeMap<>();
        Tenant fallback = open || administrator ? tenants.defaultTenant() : null;
        if (fallback != null) {
            permitted.put(fallback.name(), fallback);
        }
        Tenant addressed = tenants.atServerName(client.serverName());
        if (addressed == null || addressed.equals(tenants.defaultTenant())) {
            return new Rights(permitted, fallback, administrator);
        }
        if (open || !tenants.listsIdentities(addressed)) {
            permitted.put(addressed.name(), addressed);
        }
        return new Rights(permitted, permitted.get(addressed.name()), administrator);
    }

    /// Chooses among the tenants that list a client: by its server name, then the tenant that listed
    /// it first, and then the default tenant.
    private static @Nullable Tenant preferred(
            Client client, Map<String, Tenant> permitted, Tenants tenants) {
        Tenant addressed = tenants.atServerName(client.serverName());
        if (addressed != null && permitted.containsKey(addressed.name())) {
            return addressed;
        }
        Set<String> first = new HashSet<>();
        for (String identity : client.identities()) {
            Set<String> listing = tenants.listing(identity).keySet();
            String earliest = tenants.access().firstTenants().get(identity);
            first.addAll(
                    earliest != null && listing.contains(earliest) ? Set.of(earliest) : listing);
        }
        if (first.size() == 1) {
            return permitted.get(first.iterator().next());
        }
        Tenant usual = tenants.defaultTenant();
        return usual == null ? null : permitted.get(usual.name());
    }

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
        if (listedAdministrator) {
            return "administrators";
        }
        return permitted.isEmpty() ? "clients without a tenant" : "tenants " + permitted.keySet();
    }
}
