package io.lattice.raft.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.concurrent.FutureTask;
import javax.net.ssl.KeyManagerFactory;
import org.junit.jupiter.api.Test;

class PeerDiagnosisTest {
    /// The kernel accepts connections for a process that is stopped or starved.
    @Test
    void aPortThatNeverRespondsCountsAsDownAndNotAsTls() throws Exception {
        try (ServerSocket stalled = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
            assertThat(new PeerDiagnosis("127.0.0.1:" + stalled.getLocalPort(), null).run())
                    .hasValueSatisfying(reason -> {
                        assertThat(reason.down()).isTrue();
                        assertThat(reason.text()).doesNotContain("TLS");
                    });
        }
    }

    @Test
    void aPortThatEndsTheHandshakeIsNamedAndNotProbedInPlainText() throws Exception {
        byte[] badCertificateAlert = {21, 3, 3, 0, 2, 2, 42};
        KeyManagerFactory keys =
                KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(null, null);
        PeerTls tls =
                new PeerTls(
                        SslContextBuilder.forClient().build(),
                        keys.getKeyManagers()[0],
                        InsecureTrustManagerFactory.INSTANCE.getTrustManagers()[0],
                        false,
                        null,
                        PeerSchemes.alwaysTls(),
                        PeerTls.Callers.ANY,
                        null);
        try (ServerSocket port = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
            var diagnosis =
                    new FutureTask<>(
                            new PeerDiagnosis("127.0.0.1:" + port.getLocalPort(), tls)::run);
            Thread.startVirtualThread(diagnosis);
            try (Socket caller = port.accept()) {
                caller.getOutputStream().write(badCertificateAlert);

                assertThat(diagnosis.get().orElseThrow().text())
                        .contains("refuses this node's certificate");
            }
            port.setSoTimeout(1);
            assertThatThrownBy(port::accept).isInstanceOf(SocketTimeoutException.class);
        }
    }
}
