/// Transport security. This package loads and validates a node's PEM files, reloads them when they
/// change, and builds the TLS contexts of the client port and the Raft port. It also refuses calls
/// that lack a required certificate, holds the keys that sign auth tokens, and generates the
/// certificates for `lattice init --dev`.
///
/// It can be used from any thread, and polls for file changes on a dedicated thread. It accesses
/// only the PEM files that it is given, opens no sockets, and does not depend on configuration
/// keys.
@NullMarked
package io.lattice.gateway.security;

import org.jspecify.annotations.NullMarked;
