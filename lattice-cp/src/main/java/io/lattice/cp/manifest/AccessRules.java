package io.lattice.cp.manifest;

import com.google.common.collect.Sets;
import io.lattice.proto.manifest.RestrictedClient;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// What a manifest says about certificate identities and single clients, apart from the tenants' own lists.
///
/// @param administrators the identities that administer the cluster; it is closed if there are any
/// @param revoked the identities that get nothing unless they are listed
/// @param firstTenants the tenant that listed an identity first, by identity
/// @param restrictions the limits and blocks of single clients, of which some may have ended
public record AccessRules(
        Set<String> administrators,
        Set<String> revoked,
        Map<String, String> firstTenants,
        List<RestrictedClient> restrictions) {
    /// The rules of a cluster without an access document.
    public static final AccessRules NONE = new AccessRules(Set.of(), Set.of(), Map.of(), List.of());

    private static final String CONCEALED = "sha256:";
    private static final int DIGEST_BYTES = 12;

    public AccessRules {
        administrators = Set.copyOf(administrators);
        revoked = Set.copyOf(revoked);
        firstTenants = Map.copyOf(firstTenants);
        restrictions = List.copyOf(restrictions);
    }

    /// Returns those of the revoked identities that get nothing only because the catalog lacks their tenant.
    public Set<String> reserved() {
        return Sets.intersection(firstTenants.keySet(), revoked);
    }

    /// Returns a digest that stands for an identity among the revoked ones, without naming it.
    public static String concealed(String identity) {
        if (identity.startsWith(CONCEALED)) {
            return identity;
        }
        byte[] digest = Sha256.digest(identity.getBytes(StandardCharsets.UTF_8));
        return CONCEALED
                + Base64.getUrlEncoder().encodeToString(Arrays.copyOf(digest, DIGEST_BYTES));
    }

    /// Returns whether one of these identities is revoked, by its name or by its digest.
    public static boolean revokes(Collection<String> revoked, Set<String> identities) {
        return !revoked.isEmpty()
                && identities.stream()
                        .anyMatch(identity ->
                                revoked.contains(identity)
                                        || revoked.contains(concealed(identity)));
    }
}
