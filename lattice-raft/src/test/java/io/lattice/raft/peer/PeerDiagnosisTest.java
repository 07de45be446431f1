package io.lattice.raft.peer;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.ServerSocket;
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
}
