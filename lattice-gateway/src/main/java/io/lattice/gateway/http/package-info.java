/// The client port: one server for gRPC, HTTP/1.1 and HTTP/2, with its connection limits, the JSON
/// gateway, and the health and version endpoints. JSON gateway calls go through the same
/// interceptors and services as gRPC calls, in-process.
///
/// The code runs on the port's event loops and never blocks them. It depends on neither the
/// configuration nor consensus.
@NullMarked
package io.lattice.gateway.http;

import org.jspecify.annotations.NullMarked;
