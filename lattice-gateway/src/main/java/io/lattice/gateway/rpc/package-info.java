/// Contains the code that etcd's gRPC services share. It routes a call to the services of its
/// tenant's Raft group, refuses invalid or over-limit requests, and makes linearizable requests
/// wait until they can be served. It also provides the status codes, error texts and headers of
/// responses. The code runs on the transport's event loops and never blocks them.
@NullMarked
package io.lattice.gateway.rpc;

import org.jspecify.annotations.NullMarked;
