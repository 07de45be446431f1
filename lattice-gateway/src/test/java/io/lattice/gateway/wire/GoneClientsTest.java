package io.lattice.gateway.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.Status;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GoneClientsTest {
    @ParameterizedTest
    @CsvSource({
        "1S, 899, CANCELLED",
        "1S, 900, DEADLINE_EXCEEDED",
        "1S, 5000, DEADLINE_EXCEEDED",
        "99999999H, 5000, CANCELLED",
        "soon, 5000, CANCELLED",
        ", 5000, CANCELLED"
    })
    void aCancellationInTheLastTenthOfTheTimeoutCountsAsATimeout(
            String timeout, long elapsedMillis, Status.Code expected) {
        Metadata headers = new Metadata();
        if (timeout != null) {
            headers.put(Metadata.Key.of("grpc-timeout", Metadata.ASCII_STRING_MARSHALLER), timeout);
        }

        assertThat(
                        GoneClients.codeOfCancelled(
                                TimeUnit.MILLISECONDS.toNanos(elapsedMillis), headers))
                .isEqualTo(expected);
    }
}
