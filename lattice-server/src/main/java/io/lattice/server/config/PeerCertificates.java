package io.lattice.server.config;

/// Determines which peer certificates are trusted on incoming and outgoing Raft connections.
enum PeerCertificates {
    /// Trust only certificates issued by the configured CA.
    CHECKED,
    /// Trust any certificate.
    ANY
}
