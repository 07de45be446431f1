/// Converts requests and responses for the etcd-compatible JSON gateway. It splits a stream into
/// JSON objects, maps protobuf messages from and to JSON, and turns HTTP headers into gRPC
/// metadata. It does not handle connections.
@NullMarked
package io.lattice.gateway.json;

import org.jspecify.annotations.NullMarked;
