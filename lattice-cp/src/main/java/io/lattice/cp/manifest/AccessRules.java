package io.lattice.cp.manifest;

import java.util.Map;
import java.util.Set;

/// What a manifest says about certificate identities, apart from the tenants' own lists.
///
/// @param administrators the identities that administer the cluster; it is closed if there are any
/// @param revoked the identities that get nothing unless they are listed
/// @param firstTenants the tenant that listed an identity first, by identity
public record AccessRules(
        Set<String> administrators, Set<String> revoked, Map<String, String> firstTenants) {
    /// The rules of a cluster without an access document.
    public static final AccessRules NONE = new AccessRules(Set.of(), Set.of(), Map.of());

    public AccessRules {
        administrators = Set.copyOf(administrators);
        revoked = Set.copyOf(revoked);
        firstTenants = Map.copyOf(firstTenants);
    }
}
