package io.lattice.server.config;

/// Whom the Raft port and its connections trust.
enum PeerCertificates {
    /// Whoever has a certificate of the CA.
    CHECKED,
    /// Whoever has one.
    ANY
}
