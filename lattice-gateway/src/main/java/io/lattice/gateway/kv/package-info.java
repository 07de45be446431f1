/// Implements etcd's KV service. Each request is validated first. A write is then proposed to Raft,
/// and a read is served from the local store, after waiting for a read index unless it is
/// serializable.
///
/// The code runs on the transport's event loops and never blocks them. Work that may read from disk
/// runs on a separate thread pool. Large responses are produced incrementally, as their clients
/// read them ([io.lattice.gateway.kv.ChunkedRead]).
@NullMarked
package io.lattice.gateway.kv;

import org.jspecify.annotations.NullMarked;
