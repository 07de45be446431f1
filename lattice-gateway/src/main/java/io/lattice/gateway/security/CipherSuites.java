package io.lattice.gateway.security;

import java.util.List;

/// Lists the TLS 1.2 cipher suites that a port supports: those that have no known weaknesses and
/// that HTTP/2 allows. All TLS 1.3 suites meet these conditions and are always enabled.
public final class CipherSuites {
    /// The registered names of the supported suites, in order of preference.
    public static final List<String> SOUND =
            List.of(
                    "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
                    "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
                    "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
                    "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
                    "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
                    "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256");

    private CipherSuites() {}
}
