package io.lattice.raft.peer;

import io.grpc.HandlerRegistry;
import io.lattice.raft.connections.JsonPage;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The gRPC methods and HTTP pages that other modules offer on the Raft port. Lookups run on the
/// port's event loops, and must not block.
public abstract class PeerRoutes extends HandlerRegistry {
    /// Returns the source of the page at a path, or null if there is no such page. The source gives
    /// nothing while the page is unavailable.
    public abstract @Nullable Supplier<Optional<JsonPage>> page(String path);
}
