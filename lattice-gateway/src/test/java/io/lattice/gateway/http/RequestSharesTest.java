package io.lattice.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Attributes;
import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.admission.RequestMemory;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.admission.TenantAdmission;
import io.lattice.gateway.admission.Tenants;
import org.junit.jupiter.api.Test;

/// How tenants and their clients share the memory for requests.
final class RequestSharesTest {
    private final Tenant tenant =
            new Tenants(RoutingEpochTest.manifest(1), "default").defaultTenant();

    /// A call that names a tenant has none.
    private final Attributes connection =
            new RequestMemory(3_000_000)
                    .transportReady(
                            Attributes.newBuilder()
                                    .set(
                                            TenantAdmission.TENANT_OF,
                                            name -> name == null ? tenant : null)
                                    .build());

    @Test
    void aTenantLeavesMemoryForOthers() {
        RequestMemory.Claim large = RequestMemory.claim(connection, null);

        assertThat(large.resize(2_000_000)).isNull();

        assertThat(RequestMemory.claim(connection, null).resize(100_000)).isNotNull();
        assertThat(RequestMemory.claim(connection, null).resize(10_000)).isNull();
        assertThat(RequestMemory.claim(connection, "other").resize(100_000)).isNull();
        large.release();
        assertThat(RequestMemory.claim(connection, null).resize(100_000)).isNull();
    }

    @Test
    void aClientLeavesMemoryForTheOtherClientsOfItsTenant() {
        Attributes calm =
                connection.toBuilder()
                        .set(TenantAdmission.CLIENT_OF, () -> new ClientId("calm", "host"))
                        .build();

        assertThat(RequestMemory.claim(connection, null).resize(2_000_000)).isNull();

        assertThat(RequestMemory.claim(connection, null).resize(100_000)).isNotNull();
        assertThat(RequestMemory.claim(calm, null).resize(100_000)).isNull();
        assertThat(RequestMemory.claim(calm, null).resize(150_000)).isNotNull();
    }

    @Test
    void clientsWithoutATenantShareAFifth() {
        assertThat(RequestMemory.claim(connection, "one").resize(600_000)).isNull();

        assertThat(RequestMemory.claim(connection, "another").resize(1)).isNotNull();
        assertThat(RequestMemory.claim(connection, null).resize(1_500_000)).isNull();
    }
}
