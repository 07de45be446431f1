package io.lattice.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.cp.policy.CompactionPolicy;
import io.lattice.cp.policy.LeaseTtlPolicy;
import io.lattice.cp.policy.QuotaPolicy;
import io.lattice.cp.policy.QuotaPolicy.SpaceRecovery;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tables of tenants.
class TenantConfigTest extends ConfigFixture {
    @Test
    void tenantTakesFromItsTableAndElseFromTheSection() throws Exception {
        LatticeConfig config =
                load(
                        MINIMAL
                                + """
                                [tenants]
                                default_qps_limit = 100
                                lease_ttl_max_ms = 7200000
                                [tenants.tenant.acme]
                                identities = ["acme-client"]
                                server_names = ["acme.test"]
                                qps_limit = 0
                                space_recovery = "automatic"
                                lease_ttl_min_ms = 5000
                                """);

        assertThat(config.tenants().tenants()).containsOnlyKeys("default", "acme");
        assertThat(config.tenants().tenants().get("default"))
                .extracting(TenantConfig::quota)
                .isEqualTo(new QuotaPolicy(100, 0, 2L << 30, SpaceRecovery.MANUAL));
        assertThat(config.tenants().tenants().get("acme"))
                .isEqualTo(
                        new TenantConfig(
                                List.of("acme-client"),
                                List.of("acme.test"),
                                new QuotaPolicy(0, 0, 2L << 30, SpaceRecovery.AUTOMATIC),
                                new LeaseTtlPolicy(
                                        Duration.ofSeconds(5),
                                        Duration.ofMinutes(1),
                                        Duration.ofHours(2)),
                                CompactionPolicy.OFF));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
                    auto_compaction_retention = "0"      | Off[]
                    auto_compaction_retention = 0        | Off[]
                    auto_compaction_retention = "1"      | Periodic[retention=PT1H]
                    auto_compaction_retention = "1h30m"  | Periodic[retention=PT1H30M]
                    auto_compaction_retention = "1.5s"   | Periodic[retention=PT1.5S]
                    auto_compaction_retention = "1000"; auto_compaction_mode = "revision" | Revisions[retention=1000]
                    """)
    void understandsRetentionAsEtcdDoes(String lines, String policy) throws Exception {
        LatticeConfig config =
                load(
                        MINIMAL
                                + "[tenants]\n"
                                + lines.replace("; ", "\n")
                                + "\n[tenants.tenant.own]\n"
                                + "auto_compaction_mode = \"revision\"\n"
                                + "auto_compaction_retention = 7\n");

        assertThat(config.tenants().tenants().get("default").compaction()).hasToString(policy);
        assertThat(config.tenants().tenants().get("own").compaction())
                .isEqualTo(new CompactionPolicy.Revisions(7));
    }

    @Test
    void reportsEveryMistakeInTablesOfTenants() throws Exception {
        ConfigException e =
                failure(() ->
                        load(
                                MINIMAL
                                        + """
                                        [tenants.tenant."no spaces"]
                                        [tenants.tenant.a]
                                        identitys = ["x"]
                                        server_names = ["shared.test"]
                                        lease_ttl_max_ms = 30000
                                        [tenants.tenant.b]
                                        server_names = ["shared.test"]
                                        qps_limit = -1
                                        """));

        assertThat(e.getMessage())
                .contains("tenants.tenant: invalid name \"no spaces\"")
                .contains(
                        "tenants.tenant.a.identitys: unknown key. Did you mean \"tenants.tenant.a.identities\"?")
                .contains(
                        "tenants.tenant.a.lease_ttl_max_ms: the lease TTLs must be in ascending order")
                .contains("tenants.tenant.b.server_names: \"shared.test\" already selects tenant a")
                .contains("tenants.tenant.b.qps_limit: invalid value -1");
        assertThat(e.problems()).hasSize(5);
    }
}
