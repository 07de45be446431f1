package io.lattice.gateway.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.admin.RestrictClientRequest;
import org.junit.jupiter.api.Test;

class AuditedFieldsTest {
    @Test
    void theLimitOfAClientIsShownWithItsRateAndItsTime() {
        RestrictClientRequest limit =
                RestrictClientRequest.newBuilder()
                        .setClient("web at 10.0.0.7")
                        .setRequestsPerSecond(5)
                        .setSeconds(600)
                        .build();

        assertThat(AuditedFields.of(limit))
                .isEqualTo("client=\"web at 10.0.0.7\" requests_per_second=5 seconds=600");
    }
}
