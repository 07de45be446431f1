package io.lattice.server.vitals;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ClientCertificatesTest {
    private static final ClientCertificates.Seen OLD =
            new ClientCertificates.Seen("a", "CN=app", 100);
    private static final ClientCertificates.Seen RENEWED =
            new ClientCertificates.Seen("a", "CN=app", 200);

    private long nanos;
    private final ClientCertificates seen = new ClientCertificates(() -> ++nanos);

    @Test
    void aCertificateCountsWhileItIsConnectedAndForAnHourAfter() {
        ClientCertificates.Use use = seen.open(OLD);
        nanos += TimeUnit.DAYS.toNanos(9);
        assertThat(seen.all()).containsExactly(OLD);
        seen.close(use);
        assertThat(seen.all()).containsExactly(OLD);

        nanos += TimeUnit.HOURS.toNanos(1);

        assertThat(seen.all()).isEmpty();
    }

    @Test
    void aRenewedCertificateHidesTheOldOneOnlyOnceNobodyUsesThat() {
        ClientCertificates.Use use = seen.open(OLD);
        seen.open(RENEWED);
        assertThat(seen.all()).containsExactly(OLD, RENEWED);

        seen.close(use);

        assertThat(seen.all()).containsExactly(RENEWED);
    }

    @Test
    void atTheBoundTheCertificatesStayThatExpireFirst() {
        IntStream.range(0, 1_500)
                .forEach(i -> seen.open(new ClientCertificates.Seen("b", "CN=" + i, 500)));

        seen.open(OLD);

        assertThat(seen.all()).hasSize(1_000).startsWith(OLD);
    }
}
