package io.lattice.cp.client;

import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;

/// The TLS identity and trusted certificates that the control plane client uses for https
/// endpoints. The managers are consulted on each handshake, so their contents may change.
public record ClientTls(X509ExtendedKeyManager keys, X509ExtendedTrustManager trust) {}
