/// Implements etcd's Lock and Election services. They run the recipes of etcd's client library on
/// the server, on top of the KV and lease services, for clients that lack their own implementation.
/// Each call runs on a virtual thread. These are the only gRPC services of the gateway that may
/// block.
@NullMarked
package io.lattice.gateway.lock;

import org.jspecify.annotations.NullMarked;
