package io.lattice.gateway.rpc;

import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

/// Creates modified copies of gRPC service definitions, which are immutable.
public final class ServiceMethods {
    private ServiceMethods() {}

    /// Returns a copy of `service`, under the same name, in which `change` has been applied to each
    /// method.
    public static ServerServiceDefinition map(
            ServerServiceDefinition service, UnaryOperator<ServerMethodDefinition<?, ?>> change) {
        List<ServerMethodDefinition<?, ?>> methods = new ArrayList<>();
        ServiceDescriptor.Builder descriptor =
                ServiceDescriptor.newBuilder(service.getServiceDescriptor().getName())
                        .setSchemaDescriptor(service.getServiceDescriptor().getSchemaDescriptor());
        for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
            ServerMethodDefinition<?, ?> changed = change.apply(method);
            methods.add(changed);
            descriptor.addMethod(changed.getMethodDescriptor());
        }
        ServerServiceDefinition.Builder rebuilt =
                ServerServiceDefinition.builder(descriptor.build());
        methods.forEach(rebuilt::addMethod);
        return rebuilt.build();
    }

    /// Returns a function that adds an interceptor to the service with a name, and leaves other
    /// services as they are.
    public static UnaryOperator<ServerServiceDefinition> intercepting(
            String name, ServerInterceptor interceptor) {
        return service ->
                service.getServiceDescriptor().getName().equals(name)
                        ? ServerInterceptors.intercept(service, interceptor)
                        : service;
    }
}
