/// Wire-level helpers that the gRPC services and the client port share, such as sending several
/// messages in one write, writing large responses incrementally, and resetting streams.
///
/// The code runs on event loops. It depends on no service, and on no transport other than HTTP/2
/// with gRPC framing.
@NullMarked
package io.lattice.gateway.wire;

import org.jspecify.annotations.NullMarked;
