package io.lattice.server.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.cp.manifest.AccessRules;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.cp.policy.LeaseTtlPolicy;
import io.lattice.cp.policy.QuotaPolicy;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Manifests that change without an access document, as in a control plane that is edited directly.
class SeenIdentitiesTest {
    @TempDir Path directory;

    /// Starts a node whose tenants list one identity each, and returns its rules.
    private AccessRules startWith(Map<String, String> identities, String... administrators)
            throws IOException {
        Duration ttl = Duration.ofMinutes(1);
        Map<String, StandaloneManifest.Entry> tenants = new HashMap<>();
        identities.forEach((name, identity) ->
                tenants.put(
                        name,
                        new StandaloneManifest.Entry(
                                new Manifest.Access(Set.of(identity), Set.of()),
                                new LeaseTtlPolicy(ttl, ttl, ttl),
                                QuotaPolicy.UNLIMITED)));
        SeenIdentities seen =
                new SeenIdentities(
                        directory,
                        new StandaloneManifest(
                                tenants, List.of(new Manifest.Replica("n1", "h1:2380"))),
                        Set.of(administrators));
        seen.startSaving();
        return seen.update().access();
    }

    @Test
    void anIdentityIsRevokedUntilItIsListedAgain() throws IOException {
        assertThat(startWith(Map.of("a", "old")).revoked()).isEmpty();
        assertThat(startWith(Map.of("a", "new")).revoked()).containsExactly("old");
        assertThat(startWith(Map.of()).revoked()).containsExactlyInAnyOrder("old", "new");
        assertThat(startWith(Map.of("b", "old")).revoked()).containsExactly("new");
    }

    @Test
    void onlyATenantThatListedAnIdentityAloneIsItsFirst() throws IOException {
        assertThat(startWith(Map.of("a", "x", "b", "x")).firstTenants()).isEmpty();
        assertThat(startWith(Map.of("b", "x")).firstTenants()).isEmpty();
        assertThat(startWith(Map.of("a", "x", "b", "x")).firstTenants())
                .isEqualTo(Map.of("x", "b"));
    }

    @Test
    void anAdministratorThatTheConfigurationNoLongerNamesIsRevoked() throws IOException {
        assertThat(startWith(Map.of(), "first", "second").revoked()).isEmpty();
        assertThat(startWith(Map.of(), "second").revoked()).containsExactly("first");
        assertThat(startWith(Map.of(), "first").revoked()).containsExactly("second");
    }
}
