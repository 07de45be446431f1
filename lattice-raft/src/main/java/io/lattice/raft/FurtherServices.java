package io.lattice.raft;

import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.lattice.raft.connections.JsonPage;
import io.lattice.raft.peer.PeerRoutes;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The services and pages that other modules add to the Raft port after it has opened.
/// Thread-safe.
final class FurtherServices extends PeerRoutes {
    private final Map<String, Supplier<Optional<JsonPage>>> pages = new ConcurrentHashMap<>();
    private final Map<String, ServerMethodDefinition<?, ?>> methods = new ConcurrentHashMap<>();

    void add(ServerServiceDefinition service) {
        for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
            methods.put(method.getMethodDescriptor().getFullMethodName(), method);
        }
    }

    void add(String path, Supplier<Optional<JsonPage>> page) {
        pages.put(path, page);
    }

    @Override
    public @Nullable Supplier<Optional<JsonPage>> page(String path) {
        return pages.get(path);
    }

    @Override
    public @Nullable ServerMethodDefinition<?, ?> lookupMethod(
            String methodName, @Nullable String authority) {
        return methods.get(methodName);
    }
}
