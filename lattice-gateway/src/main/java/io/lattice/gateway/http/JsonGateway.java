package io.lattice.gateway.http;

import com.google.api.AnnotationsProto;
import com.google.api.HttpRule;
import com.google.common.base.Suppliers;
import com.google.protobuf.Descriptors;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.protobuf.ProtoServiceDescriptorSupplier;
import io.lattice.gateway.admission.FairExecutor;
import io.lattice.gateway.json.JsonMethod;
import io.lattice.raft.connections.Processors;
import io.netty.handler.codec.http.HttpMethod;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Implements etcd's JSON gateway, which exposes the gRPC API as JSON over HTTP. The paths come
/// from the `google.api.http` annotations in the `.proto` files. It follows etcd's conventions:
/// field names are those of the `.proto` files, unknown fields are ignored, and an empty body is an
/// empty message. Calls invoke the services in-process.
final class JsonGateway {
    private static final String PREFIX = "/v3/";

    /// The path prefix of early etcd versions.
    private static final String OLD_PREFIX = "/v3beta/";

    private static final int PARSERS_PER_TENANT = Math.ceilDiv(Processors.usable(), 2);

    private static final HttpReply UNKNOWN =
            JsonStatus.reply(Status.NOT_FOUND.withDescription("Not Found"));
    private static final HttpReply NOT_POST =
            JsonStatus.reply(Status.UNIMPLEMENTED.withDescription("Method Not Allowed"));

    /// The methods by path. Built at the first call, because reading the descriptors would slow
    /// startup.
    private final Supplier<Map<String, JsonMethod>> methods;

    private final ServerStreamTracer.Factory tracers;

    /// Parses large requests, on threads that end when none is waiting. The request memory bounds the queue.
    private final FairExecutor parsers =
            new FairExecutor(
                    task -> Thread.ofPlatform().name("lattice-json").daemon().start(task),
                    PARSERS_PER_TENANT + 1,
                    PARSERS_PER_TENANT,
                    Integer.MAX_VALUE);

    /// Creates the gateway.
    ///
    /// @param served this node's services, already wrapped in their interceptors
    /// @param tracers creates a tracer for every call
    JsonGateway(List<ServerServiceDefinition> served, ServerStreamTracer.Factory tracers) {
        this.tracers = tracers;
        parsers.share(PARSERS_PER_TENANT);
        this.methods = Suppliers.memoize(() -> methods(served));
    }

    private static Map<String, JsonMethod> methods(List<ServerServiceDefinition> served) {
        Map<String, ServerMethodDefinition<?, ?>> byName = new HashMap<>();
        for (ServerServiceDefinition service : served) {
            for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
                byName.put(method.getMethodDescriptor().getFullMethodName(), method);
            }
        }
        Map<String, JsonMethod> found = new HashMap<>();
        for (io.grpc.ServiceDescriptor service : EtcdServices.API) {
            for (MethodDescriptor<?, ?> method : service.getMethods()) {
                JsonMethod json = JsonMethod.of(method, byName.get(method.getFullMethodName()));
                paths(service, method).forEach(path -> found.put(path, json));
            }
        }
        return Map.copyOf(found);
    }

    private static List<String> paths(
            io.grpc.ServiceDescriptor service, MethodDescriptor<?, ?> method) {
        if (!(service.getSchemaDescriptor() instanceof ProtoServiceDescriptorSupplier schema)) {
            throw new IllegalArgumentException(
                    "internal error: without wire definitions: " + service.getName());
        }
        ServiceDescriptor definition = schema.getServiceDescriptor();
        Descriptors.MethodDescriptor defined =
                definition.findMethodByName(method.getBareMethodName());
        List<String> paths = new ArrayList<>();
        if (defined != null && defined.getOptions().hasExtension(AnnotationsProto.http)) {
            HttpRule rule = defined.getOptions().getExtension(AnnotationsProto.http);
            paths.add(rule.getPost());
            rule.getAdditionalBindingsList().forEach(binding -> paths.add(binding.getPost()));
        }
        return paths;
    }

    /// Returns the methods by path.
    Map<String, JsonMethod> methods() {
        return methods.get();
    }

    private static String current(String path) {
        return path.startsWith(OLD_PREFIX) ? PREFIX + path.substring(OLD_PREFIX.length()) : path;
    }

    /// Returns whether the path belongs to a method that this node serves.
    boolean isCall(String path) {
        JsonMethod method = methods().get(current(path));
        return method != null && method.served() != null;
    }

    /// Returns whether the path belongs to a served method that takes a stream of requests.
    boolean streamsRequests(String path) {
        JsonMethod method = methods().get(current(path));
        return method != null && method.served() != null && method.streamsRequests();
    }

    /// Serves the request if its path has the gateway's prefix.
    ///
    /// @return whether the path has that prefix
    boolean serve(HttpExchange exchange) {
        String path = current(exchange.path());
        if (!path.startsWith(PREFIX)) {
            return false;
        }
        JsonMethod method = methods().get(path);
        if (method == null) {
            exchange.reply(UNKNOWN);
        } else if (!exchange.method().equals(HttpMethod.POST)) {
            exchange.reply(NOT_POST);
        } else {
            call(exchange, method, method.served());
        }
        return true;
    }

    private void call(
            HttpExchange exchange,
            JsonMethod method,
            @Nullable ServerMethodDefinition<?, ?> served) {
        if (served == null) {
            exchange.reply(
                    JsonStatus.reply(
                            Status.UNIMPLEMENTED.withDescription(
                                    "Method not found: " + method.name())));
            return;
        }
        JsonCall.start(exchange, method, served, tracers, parsers);
    }
}
