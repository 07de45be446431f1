package io.lattice.raft.peer;

import io.lattice.proto.peer.HashReply;
import io.lattice.proto.peer.HashRequest;
import java.util.function.Consumer;

/// Hashes this node's stored data, so that other members can compare it with their own.
/// Thread-safe.
@FunctionalInterface
public interface DataHasher {
    /// The response of a node that cannot provide the hash.
    HashReply UNKNOWN = HashReply.getDefaultInstance();

    /// Hashes the part of the data that the request specifies.
    ///
    /// @param callback runs once, on any thread
    void hash(HashRequest request, Consumer<HashReply> callback);
}
