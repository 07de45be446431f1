package io.lattice.raft.connections;

import com.google.common.base.Ascii;
import com.google.common.base.Throwables;
import io.netty.channel.Channel;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.cert.CertPathBuilderException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Logs the failed TLS handshakes of one port in etcd's words, with the address and the reason.
/// Each period has one line for a host and reason, so that a client which keeps trying hides no
/// other, and a limited number of lines in all. The next line counts those left out. Thread-safe.
public final class FailedHandshakes {
    private static final Logger LOG = LoggerFactory.getLogger(FailedHandshakes.class);
    private static final long PERIOD_NANOS = Duration.ofSeconds(10).toNanos();
    private static final int LINES_PER_PERIOD_MAX = 10;
    private static final int REASON_CHARS_MAX = 300;

    private final String endpoint;

    // These three fields are guarded by this.
    private final Set<String> logged = new HashSet<>();
    private long periodBeganNanos = System.nanoTime();
    private long leftOut;

    /// Creates the log of one port.
    ///
    /// @param endpoint "client" or "peer"
    public FailedHandshakes(String endpoint) {
        this.endpoint = endpoint;
    }

    /// Reports a failed handshake, unless the caller merely disconnected, as a TCP probe does.
    public void report(Channel channel, Throwable failure) {
        if (Throwables.getCausalChain(failure).stream().anyMatch(SSLException.class::isInstance)) {
            log(channel.remoteAddress(), reason(Throwables.getRootCause(failure)));
        }
    }

    /// Reports a caller that was refused for want of a certificate, where etcd's handshake would fail.
    public void reportNoCertificate(@Nullable SocketAddress remote) {
        log(remote, "the caller presented no certificate");
    }

    private static String reason(Throwable cause) {
        // The message of this exception contains all bytes sent, including passwords.
        if (cause instanceof NotSslRecordException) {
            return "plain text on a port with TLS: the caller at that address must use https";
        }
        if (cause instanceof CertPathBuilderException) {
            return "the caller's certificate is signed by an unknown authority";
        }
        // OpenSSL sends its alert unencrypted in TLS 1.3, and BoringSSL cannot read it.
        if (String.valueOf(cause.getMessage()).endsWith("BAD_PACKET_LENGTH")) {
            return "the caller ended the handshake, perhaps because it does not trust this node's CA";
        }
        return Ascii.truncate(
                cause.getClass().getSimpleName() + ": " + cause.getMessage(),
                REASON_CHARS_MAX,
                "...");
    }

    /// Reports a caller that was refused after its handshake, where etcd closes the connection.
    public synchronized void log(@Nullable SocketAddress remote, String reason) {
        long now = System.nanoTime();
        if (now - periodBeganNanos >= PERIOD_NANOS) {
            periodBeganNanos = now;
            logged.clear();
        }
        String host = "local";
        String address = host;
        if (remote instanceof InetSocketAddress inet) {
            host = inet.getHostString();
            address = NetUtil.toSocketAddressString(inet);
        }
        if (logged.size() >= LINES_PER_PERIOD_MAX || !logged.add(host + " " + reason)) {
            leftOut++;
            return;
        }
        LOG.warn(
                "rejected connection on {} endpoint: remote-addr={} left_out={} (earlier rejections that were not logged) error={}",
                endpoint,
                address,
                leftOut,
                reason);
        leftOut = 0;
    }
}
