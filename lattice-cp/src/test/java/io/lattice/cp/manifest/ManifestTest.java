package io.lattice.cp.manifest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.cp.policy.CompactionPolicy;
import io.lattice.cp.policy.LeaseTtlPolicy;
import io.lattice.cp.policy.QuotaPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ManifestTest {
    private static final LeaseTtlPolicy TTL =
            new LeaseTtlPolicy(Duration.ofSeconds(2), Duration.ofMinutes(1), Duration.ofDays(1));
    private static final Manifest.Group GROUP =
            new Manifest.Group(List.of(new Manifest.Replica("n1", "h1:2380")));

    @Test
    void standaloneHasTheConfiguredTenantsInOneGroupOfAllNodes() {
        List<Manifest.Replica> voters =
                List.of(
                        new Manifest.Replica("n1", "h1:2380"),
                        new Manifest.Replica("n2", "h2:2380"),
                        new Manifest.Replica("n3", "h3:2380"));
        Manifest.Access access = new Manifest.Access(Set.of("acme-client"), Set.of("acme.test"));
        QuotaPolicy quota = new QuotaPolicy(10, 0, 0, QuotaPolicy.SpaceRecovery.AUTOMATIC);

        Manifest manifest =
                new StandaloneManifest(
                                Map.of(
                                        "default",
                                        new StandaloneManifest.Entry(
                                                Manifest.Access.NONE, TTL, QuotaPolicy.UNLIMITED),
                                        "acme",
                                        new StandaloneManifest.Entry(access, TTL, quota)),
                                voters)
                        .current();

        assertThat(manifest.tenants())
                .containsOnly(
                        Map.entry(
                                "default",
                                new Manifest.Tenant(
                                        1,
                                        StandaloneManifest.GROUP,
                                        1,
                                        Manifest.Access.NONE,
                                        TTL,
                                        QuotaPolicy.UNLIMITED)),
                        Map.entry(
                                "acme",
                                new Manifest.Tenant(
                                        StandaloneManifest.keyspace("acme"),
                                        StandaloneManifest.GROUP,
                                        1,
                                        access,
                                        TTL,
                                        quota)));
        assertThat(manifest.groups())
                .containsExactly(Map.entry(StandaloneManifest.GROUP, new Manifest.Group(voters)));
    }

    @Test
    void keyspaceFollowsFromTheNameAndIsWrittenInStone() {
        // Stores hold these numbers: another result would lose the tenants' keys.
        assertThat(StandaloneManifest.keyspace("default")).isEqualTo(1);
        assertThat(StandaloneManifest.keyspace("acme")).isEqualTo(36_385_709);
    }

    @Test
    void refusesServerNameOfTwoTenants() {
        Manifest.Access access = new Manifest.Access(Set.of(), Set.of("shared.test"));
        Map<String, Manifest.Tenant> tenants =
                Map.of("a", tenant(1, "g1", access), "b", tenant(2, "g1", access));

        assertThatThrownBy(() -> new Manifest(tenants, Map.of("g1", GROUP)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("server name shared.test");
    }

    @Test
    void refusesTenantOfAGroupThatDoesNotExist() {
        Map<String, Manifest.Tenant> tenants = Map.of("a", tenant(1, "g2"));

        assertThatThrownBy(() -> new Manifest(tenants, Map.of("g1", GROUP)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("tenant a is in the unknown group g2: expected one of [g1]");
    }

    @Test
    void refusesKeyspaceOfTwoTenants() {
        Map<String, Manifest.Tenant> tenants = Map.of("a", tenant(1, "g1"), "b", tenant(1, "g1"));

        assertThatThrownBy(() -> new Manifest(tenants, Map.of("g1", GROUP)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("two tenants have the same keyspace");
    }

    @Test
    void refusesGroupWithoutVotersAndKeyspaceZero() {
        assertThatThrownBy(() -> new Manifest.Group(List.of()))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> tenant(0, "g1")).isInstanceOf(IllegalArgumentException.class);
    }

    /// Which nodes show, so that somebody sees whether all have the same.
    @Test
    void digestOfUsualTenantsIsThatOfTheFirstVersion() {
        Manifest manifest =
                new StandaloneManifest(
                                Map.of(
                                        "default",
                                        new StandaloneManifest.Entry(
                                                Manifest.Access.NONE, TTL, QuotaPolicy.UNLIMITED)),
                                GROUP.voters())
                        .current();

        assertThat(manifest.digest())
                .isEqualTo(
                        "sha256:4cd96bfc4e53038317368fd6dc44333bba89f7ca82229d02a7262affc463b47a");
    }

    @Test
    void digestIsOfAllThatTheRecordsHold() {
        Manifest.Tenant plain = tenant(2, "g2");
        Manifest.Tenant special =
                new Manifest.Tenant(
                        1,
                        "g1",
                        7,
                        new Manifest.Access(Set.of("b", "a"), Set.of("d.test", "c.test")),
                        TTL,
                        new QuotaPolicy(1, 2, 3, QuotaPolicy.SpaceRecovery.AUTOMATIC),
                        new Manifest.Service(
                                false, Duration.ofSeconds(4), new CompactionPolicy.Revisions(5)),
                        new Manifest.Stay(6, "g2", 8),
                        "");
        Manifest.Replica listener =
                new Manifest.Replica("n2", "h2:2380", List.of("http://a", "http://b"));
        Manifest.Group synced =
                new Manifest.Group(
                        GROUP.voters(), List.of(listener, listener), Manifest.Durability.SYNC);
        Map<String, Manifest.Tenant> tenants = Map.of("b", plain, "a", special);
        Map<String, Manifest.Group> groups = Map.of("g2", synced, "g1", GROUP);

        assertThat(ManifestText.of(tenants, groups))
                .isEqualTo(
                        new TreeMap<>(tenants)
                                        .toString()
                                        .replace(", stay=" + Manifest.Stay.ALWAYS, "")
                                        .replace(", id=]", "]")
                                + "\n"
                                + new TreeMap<>(groups));
    }

    private static Manifest.Tenant tenant(int keyspace, String group) {
        return tenant(keyspace, group, Manifest.Access.NONE);
    }

    private static Manifest.Tenant tenant(int keyspace, String group, Manifest.Access access) {
        return new Manifest.Tenant(keyspace, group, 1, access, TTL, QuotaPolicy.UNLIMITED);
    }
}
