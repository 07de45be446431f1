package io.lattice.cp.document;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.policy.CompactionPolicy;
import io.lattice.cp.policy.LeaseTtlPolicy;
import io.lattice.cp.policy.QuotaPolicy;
import io.lattice.proto.manifest.LeaseTtl;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class CatalogDocumentsTest {
    private static final TenantDefaults DEFAULTS =
            new TenantDefaults(
                    new LeaseTtlPolicy(
                            Duration.ofSeconds(2), Duration.ofMinutes(1), Duration.ofDays(1)),
                    QuotaPolicy.UNLIMITED,
                    Duration.ofMinutes(5),
                    new CompactionPolicy.Revisions(1_000));
    private static final Map<String, Manifest.Group> FIRST =
            Map.of("g1", new Manifest.Group(List.of(new Manifest.Replica("n1", "h1:2380"))));

    private static Map<String, ByteString> tenants(Map<String, Integer> epochs) {
        Map<String, ByteString> values = new HashMap<>();
        epochs.forEach((name, epoch) ->
                values.put(
                        ManifestDocuments.TENANTS + name,
                        ByteString.copyFromUtf8(
                                "{\"routingEpoch\":%d,\"group\":\"g1\"}".formatted(epoch))));
        return values;
    }

    @Test
    void aChangedCatalogEqualsOneThatIsReadAnew() throws IOException {
        CatalogDocuments empty = CatalogDocuments.empty("g1");
        CatalogDocuments before =
                empty.replacedBy(tenants(Map.of("kept", 1, "changed", 1, "erased", 1)));
        Map<String, ByteString> after = tenants(Map.of("kept", 1, "changed", 2, "created", 3));

        Manifest manifest = before.replacedBy(after).manifest(DEFAULTS, FIRST);

        assertThat(manifest.tenants()).containsOnlyKeys("kept", "changed", "created");
        assertThat(manifest).isEqualTo(empty.replacedBy(after).manifest(DEFAULTS, FIRST));
        assertThat(manifest.digest()).isNotEqualTo(before.manifest(DEFAULTS, FIRST).digest());
    }

    @Test
    void aConfiguredTenantsDocumentHasOnlyAMaximumTtlOfItsOwn() {
        Duration day = DEFAULTS.leaseTtl().maximum();

        assertThat(storedTtl(day).hasMaxSeconds()).isFalse();
        assertThat(storedTtl(day.dividedBy(24)).getMaxSeconds()).isEqualTo(3_600);
    }

    private static LeaseTtl storedTtl(Duration maximum) {
        var ttl = new LeaseTtlPolicy(Duration.ofSeconds(5), Duration.ofSeconds(20), maximum);
        var access = new Manifest.Access(Set.of(), Set.of());
        var tenant = new Manifest.Tenant(1, "g1", 1, access, ttl, QuotaPolicy.UNLIMITED);
        return TenantDocuments.of(tenant, DEFAULTS).getLeaseTtl();
    }

    @Test
    void aDocumentThatCannotBeReadIsRefused() {
        assertThatThrownBy(() -> CatalogDocuments.empty("g1").replacedBy(tenants(Map.of("a", 0))))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("routingEpoch: invalid value 0");
    }
}
