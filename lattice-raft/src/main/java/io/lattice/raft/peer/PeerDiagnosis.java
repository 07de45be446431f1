package io.lattice.raft.peer;

import com.google.common.base.Throwables;
import com.google.common.net.HostAndPort;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Diagnoses why a member's Raft address does not respond, by connecting to it. Blocks for a few
/// seconds at most.
///
/// @param address the member's Raft address, as "host:port"
/// @param tls the TLS settings; null if this node has no certificates
record PeerDiagnosis(String address, @Nullable PeerTls tls) {
    private static final Logger LOG = LoggerFactory.getLogger(PeerDiagnosis.class);

    private static final int TIMEOUT_MS = 1_000;
    private static final int HEAD_BYTES_MAX = 1_024;

    /// The HTTP request that identifies the server. The headers of the response tell etcd's peer
    /// port from a Raft port. The Raft port of an older Lattice starts with an HTTP/2 frame instead.
    private static final byte[] REQUEST =
            "GET /members HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

    private static final char SETTINGS_FRAME = 4;

    /// The diagnosed reason why a member's Raft address does not respond.
    ///
    /// @param down true if the address is unreachable; false if the wrong kind of server responds
    ///     there, or if TLS does not match
    record Reason(boolean down, String text) {}

    /// The kind of server that was detected on the probed port.
    private enum Speaker {
        RAFT_PORT,
        ETCD,
        HTTP,
        UNKNOWN
    }

    /// Returns the reason, or nothing if the address looks like a Raft port that this node can use.
    Optional<Reason> run() {
        try {
            boolean dialsWithTls = tls != null && tls.schemes().usesTls(address);
            return (tls != null && dialsWithTls ? withTls(tls) : inPlainText())
                    .map(text -> new Reason(false, text));
        } catch (UnknownHostException e) {
            return Optional.of(
                    new Reason(
                            true,
                            "its host name cannot be resolved. This node keeps trying. If it"
                                    + " persists, check the peer URL and DNS."));
        } catch (IOException e) {
            return Optional.of(
                    new Reason(
                            true,
                            "it is down or unreachable ("
                                    + e.getMessage()
                                    + "). This node keeps trying. Start that member, or check its"
                                    + " peer URL and the network."));
        }
    }

    private Optional<String> inPlainText() throws IOException {
        Speaker speaker = plainSpeaker();
        return speaker == Speaker.UNKNOWN
                ? Optional.of(
                        "it accepts connections, but does not respond in plain text. If the address is a proxy, the member behind it may be down. If the member speaks TLS, give it a peer URL with https, and give this node peer certificates.")
                : describe(speaker);
    }

    private Optional<String> withTls(PeerTls material) throws IOException {
        String failure;
        try (SniffedSocket socket = connect()) {
            try (SSLSocket secured = secure(socket, material)) {
                secured.startHandshake();
                return describe(speakerOn(secured));
            } catch (IOException | GeneralSecurityException e) {
                failure = String.valueOf(e.getMessage());
                // A probe in plain text would make that member log a misleading rejection.
                if (socket.hasSpokenTls()) {
                    return Optional.of(describeRefusal(e));
                }
            }
        }
        Speaker speaker = plainSpeaker();
        return switch (speaker) {
            case RAFT_PORT ->
                    Optional.of(
                            "it speaks plain text, but this node dials it with TLS: give it a peer URL with http, or restart it with TLS");
            case UNKNOWN ->
                    Optional.of(
                            "it accepts connections, but does not respond to a TLS handshake (%s). If the address is a proxy, the member behind it may be down. Otherwise check the peer URL."
                                    .formatted(failure));
            case ETCD, HTTP -> describe(speaker);
        };
    }

    /// Describes a failure at a port that speaks TLS.
    private static String describeRefusal(Exception failure) {
        List<Throwable> causes = Throwables.getCausalChain(failure);
        String reason = causes.getLast().getMessage();
        if (causes.stream().anyMatch(CertificateException.class::isInstance)) {
            return "this node does not accept its certificate (%s). Check that certificate, and this node's CA file."
                    .formatted(reason);
        }
        return causes.stream().anyMatch(SocketTimeoutException.class::isInstance)
                ? "it begins a TLS handshake, but is too slow to finish it. Check its load."
                : "it ends the TLS handshake (%s), as a member does that refuses this node's certificate. Its log gives the reason in a line \"rejected connection\". Run `lattice config check` on this node."
                        .formatted(reason);
    }

    /// A socket that notices whether the first byte from the other side begins a TLS record.
    private static final class SniffedSocket extends Socket {
        private static final int ALERT = 21;
        private static final int HANDSHAKE = 22;

        private int firstByte = -1;

        SniffedSocket() {
            super(Proxy.NO_PROXY);
        }

        boolean hasSpokenTls() {
            return firstByte == ALERT || firstByte == HANDSHAKE;
        }

        @Override
        public InputStream getInputStream() throws IOException {
            return new FilterInputStream(super.getInputStream()) {
                @Override
                public int read(byte[] bytes, int offset, int length) throws IOException {
                    int count = super.read(bytes, offset, length);
                    if (count > 0 && firstByte < 0) {
                        firstByte = Byte.toUnsignedInt(bytes[offset]);
                    }
                    return count;
                }
            };
        }
    }

    private static Optional<String> describe(Speaker speaker) {
        return switch (speaker) {
            case ETCD ->
                    Optional.of(
                            "it is an etcd, and Lattice cannot be a member of an etcd cluster. Remove this member from that cluster, or start etcd in its place. Then move the data with `lattice migrate` or a snapshot.");
            case HTTP ->
                    Optional.of(
                            "it is an HTTP server, perhaps a client port, and not a Raft port. Check the peer URL.");
            case RAFT_PORT, UNKNOWN -> Optional.empty();
        };
    }

    private Speaker plainSpeaker() throws IOException {
        try (Socket socket = connect()) {
            try {
                return speakerOn(socket);
            } catch (SocketTimeoutException e) {
                // A port that speaks TLS would have closed the connection. This process is stalled.
                throw e;
            } catch (IOException e) {
                LOG.debug("{} gives no response in plain text", address, e);
                return Speaker.UNKNOWN;
            }
        }
    }

    private static Speaker speakerOn(Socket socket) throws IOException {
        socket.getOutputStream().write(REQUEST);
        InputStream in = socket.getInputStream();
        String start = new String(in.readNBytes(4), StandardCharsets.ISO_8859_1);
        if (!start.equals("HTTP")) {
            return start.length() == 4 && start.charAt(0) == 0 && start.charAt(3) == SETTINGS_FRAME
                    ? Speaker.RAFT_PORT
                    : Speaker.UNKNOWN;
        }
        // Only the head is read, because etcd may keep the connection open after its response.
        StringBuilder head = new StringBuilder(start);
        while (head.length() < HEAD_BYTES_MAX && head.indexOf("\r\n\r\n") < 0) {
            int next = in.read();
            if (next < 0) {
                break;
            }
            head.append((char) next);
        }
        if (head.indexOf("server: " + PeerHttp.SERVER) >= 0) {
            return Speaker.RAFT_PORT;
        }
        if (head.indexOf("X-Etcd-Cluster-Id") >= 0) {
            return Speaker.ETCD;
        }
        // A Go server responds with this status to plain text on a TLS port.
        return head.indexOf(" 400 ") >= 0 ? Speaker.UNKNOWN : Speaker.HTTP;
    }

    private SniffedSocket connect() throws IOException {
        HostAndPort place = HostAndPort.fromString(address);
        SniffedSocket socket = new SniffedSocket();
        // A socket that fails to connect closes itself.
        socket.connect(new InetSocketAddress(place.getHost(), place.getPort()), TIMEOUT_MS);
        socket.setSoTimeout(TIMEOUT_MS);
        return socket;
    }

    private SSLSocket secure(Socket socket, PeerTls material)
            throws IOException, GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(
                new KeyManager[] {material.keyManager()},
                new TrustManager[] {material.trustManager()},
                null);
        HostAndPort place = HostAndPort.fromString(address);
        SSLSocket secured =
                (SSLSocket)
                        context.getSocketFactory()
                                .createSocket(socket, place.getHost(), place.getPort(), false);
        SSLParameters parameters = secured.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        parameters.setApplicationProtocols(new String[] {"http/1.1", "h2"});
        secured.setSSLParameters(parameters);
        return secured;
    }
}
