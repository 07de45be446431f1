/// What the services and the client port share about the bytes between them: several messages in one write, and resets of
/// streams. Event loops run it. Knows no service, and no protocol but HTTP/2 and gRPC's framing.
@NullMarked
package io.lattice.gateway.wire;

import org.jspecify.annotations.NullMarked;
