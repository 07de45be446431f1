package io.lattice.cp.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertPathBuilderException;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;

class CallFailuresTest {
    private static String describe(String text, Throwable cause) {
        return CallFailures.describe(
                Status.UNAVAILABLE
                        .withDescription(text + "\nChannel Pipeline: [SslHandler#0]")
                        .withCause(cause));
    }

    @Test
    void aMistakeWithTlsIsNamed() {
        assertThat(
                        describe(
                                "Connection closed while performing TLS negotiation",
                                new ClosedChannelException()))
                .endsWith("use an http:// URL");
        assertThat(
                        describe(
                                "io exception",
                                new SSLHandshakeException("PKIX", new CertPathBuilderException())))
                .endsWith("not signed by the trusted CA");
        assertThat(describe("Network closed for unknown reason", null))
                .contains("use an https:// URL");
        assertThat(describe("io exception", new IOException("Connection reset by peer")))
                .contains("use an https:// URL");
    }

    @Test
    void anotherFailureKeepsItsCauseAndLosesNettysHandlers() {
        assertThat(describe("io exception", new IOException("No route to host")))
                .isEqualTo("UNAVAILABLE: io exception (No route to host)");
    }
}
