package io.lattice.raft.peer;

import io.lattice.proto.peer.HashReply;
import io.lattice.proto.peer.HashRequest;
import java.util.function.Consumer;

/// Hashes what this node stores, for members that compare it with theirs. Thread-safe.
@FunctionalInterface
public interface DataHasher {
    /// What a node says that can't tell.
    HashReply UNKNOWN = HashReply.getDefaultInstance();

    /// Hashes a part.
    ///
    /// @param callback runs once, on any thread
    void hash(HashRequest request, Consumer<HashReply> callback);
}
