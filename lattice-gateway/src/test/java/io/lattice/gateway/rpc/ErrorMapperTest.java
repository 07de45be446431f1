package io.lattice.gateway.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ErrorMapperTest {
    @Test
    void anInternalErrorSaysSoOnce() {
        Exception nested =
                new IllegalStateException(new IllegalStateException("internal error: no event"));

        assertThat(ErrorMapper.status(nested).getDescription())
                .containsOnlyOnce("internal error: ")
                .contains("no event");
    }
}
