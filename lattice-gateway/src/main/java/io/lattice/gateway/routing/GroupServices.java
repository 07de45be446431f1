package io.lattice.gateway.routing;

import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/// The gRPC methods of one Raft group's services on this node.
///
/// @param methods the methods with their interceptors, by full name
/// @param leader supplies the node id of the group's leader, or an empty string
/// @param diversion decides whether another member serves the calls
public record GroupServices(
        Map<String, ServerMethodDefinition<?, ?>> methods,
        Supplier<String> leader,
        Diversion diversion) {
    /// Collects all methods of the given services.
    public static GroupServices of(
            List<ServerServiceDefinition> services, Supplier<String> leader, Diversion diversion) {
        Map<String, ServerMethodDefinition<?, ?>> methods = new HashMap<>();
        for (ServerServiceDefinition service : services) {
            for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
                methods.put(method.getMethodDescriptor().getFullMethodName(), method);
            }
        }
        return new GroupServices(Map.copyOf(methods), leader, diversion);
    }
}
