package io.lattice.raft.peer;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import io.lattice.raft.connections.FailedHandshakes;
import io.netty.channel.Channel;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.cert.X509Certificate;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Remembers which open connections of the Raft port come from an address that their certificate
/// names. The other connections are told why their calls are refused, and are then closed, so that a
/// failed DNS lookup is repeated for the next connection. Thread-safe.
final class CallerAddresses {
    private static final int REFUSING_SECONDS = 5;

    private final PeerTls.Addresses rules;
    private final Multiset<Caller> matched = ConcurrentHashMultiset.create();
    private final FailedHandshakes rejections = new FailedHandshakes("peer");

    private record Caller(@Nullable SocketAddress address, X509Certificate certificate) {}

    CallerAddresses(PeerTls.Addresses rules) {
        this.rules = rules;
    }

    /// Checks a new connection. Its calls must wait for the result, which never fails.
    CompletableFuture<Void> check(Channel connection, X509Certificate certificate) {
        if (!(connection.remoteAddress() instanceof InetSocketAddress remote)) {
            // The connection is already closed.
            return CompletableFuture.completedFuture(null);
        }
        return rules.matches(certificate, remote.getAddress())
                .thenAccept(matches -> {
                    if (matches) {
                        Caller caller = new Caller(remote, certificate);
                        matched.add(caller);
                        connection.closeFuture().addListener(_ -> matched.remove(caller));
                    } else {
                        closeLater(connection, certificate);
                    }
                });
    }

    /// Closes a connection after a while, unless its certificate has become known as a node's by then.
    void closeLater(Channel connection, X509Certificate certificate) {
        Runnable close =
                () -> {
                    if (!rules.isExempt(certificate, "")) {
                        var _ = connection.close();
                    }
                };
        var _ = connection.eventLoop().schedule(close, REFUSING_SECONDS, TimeUnit.SECONDS);
    }

    /// Returns why a caller may not call a method from its address, or null if it may.
    @Nullable String refusal(
            @Nullable SocketAddress remote, X509Certificate certificate, String method) {
        if (matched.contains(new Caller(remote, certificate))
                || rules.isExempt(certificate, method)) {
            return null;
        }
        String reason =
                "the certificate of %s is not valid for the address %s, from which the call comes. Issue a certificate that names this address, or a host name that resolves to it. If the network translates the nodes' addresses, set cluster.caller_addresses = \"unchecked\", or --peer-skip-client-san-verification under bin/etcd."
                        .formatted(
                                certificate.getSubjectX500Principal(),
                                remote instanceof InetSocketAddress inet
                                        ? inet.getAddress().getHostAddress()
                                        : remote);
        rejections.log(remote, reason);
        return reason;
    }
}
