package io.lattice.cli.client;

import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.spec.ECGenParameterSpec;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/// Initializes Java's TLS on a second processor while a command reads its arguments. The tables
/// of the cipher suites and of the curve P-256 would otherwise delay the first connection by 0.1 s.
public final class TlsWarmUp {
    private TlsWarmUp() {}

    /// Returns immediately.
    public static void begin() {
        if (Runtime.getRuntime().availableProcessors() > 1) {
            Thread.ofPlatform().daemon().name("lattice-tls-warm-up").start(TlsWarmUp::run);
        }
    }

    private static void run() {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, new TrustManager[0], null);
            context.createSSLEngine();
            KeyPairGenerator keys = KeyPairGenerator.getInstance("EC");
            keys.initialize(new ECGenParameterSpec("secp256r1"));
            keys.generateKeyPair();
            KeyPairGenerator.getInstance("X25519").generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(
                    "this Java runtime lacks an algorithm that TLS needs", e);
        }
    }
}
