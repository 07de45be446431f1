/// The fast path of the client port. It serves unary KV calls that have one small request directly
/// from netty's HTTP/2 frames, which avoids the per-call overhead of grpc-java's transport. It uses
/// the same services and interceptors as all other calls. grpc-java still manages the connection
/// and handles every unusual call.
///
/// The code runs on event loops and does not depend on any particular service.
@NullMarked
package io.lattice.gateway.unary;

import org.jspecify.annotations.NullMarked;
