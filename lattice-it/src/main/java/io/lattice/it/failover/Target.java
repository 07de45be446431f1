package io.lattice.it.failover;

import io.lattice.it.cluster.TestCertificates;
import io.lattice.it.cluster.TestCluster;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import org.jspecify.annotations.Nullable;

/// The endpoint through which a failover test's clients reach one node.
///
/// @param tls null: plain text
/// @param tenant the tenant header for each call, or null for none
record Target(
        String name,
        String host,
        int port,
        @Nullable TestCertificates tls,
        @Nullable String tenant) {
    private static final int CONNECT_LIMIT_MS = 500;

    static Target of(TestCluster cluster, int index, @Nullable String tenant) {
        return new Target(
                cluster.node(index).name(),
                cluster.node(index).host(),
                cluster.node(index).clientPort(),
                cluster.tls(),
                tenant);
    }

    String url() {
        return "%s://%s:%d".formatted(tls == null ? "http" : "https", host, port);
    }

    /// Returns whether the port accepts connections.
    boolean isListening() {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(host, port), CONNECT_LIMIT_MS);
            return true;
        } catch (IOException refused) {
            return false;
        }
    }
}
