/// The fast path of the client port: gRPC calls with one small request are served straight from netty's HTTP/2, by the same services and
/// interceptors as all others. Whatever is unusual is left to grpc-java, and so is the connection. Event loops run it. Knows no service.
@NullMarked
package io.lattice.gateway.unary;

import org.jspecify.annotations.NullMarked;
