package io.lattice.server.catalog;

import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.lattice.cp.manifest.Manifest;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.groups.GroupCalls;
import io.lattice.raft.ClusterLife;
import io.lattice.server.simulation.LossyNetwork;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/// The calls of one node, to which a test responds.
///
/// @param responses takes the name of a group or a node and a request, and returns null for silence
record ScriptedCalls(ClusterLife life, BiFunction<String, Object, @Nullable Message> responses)
        implements GroupCalls {
    @Override
    public <Q, A> A call(
            String destination, MethodDescriptor<Q, A> method, Q request, Duration timeout) {
        Message response = responses.apply(destination, request);
        if (response == null) {
            throw LossyNetwork.silence(destination);
        }
        return method.parseResponse(response.toByteString().newInput());
    }

    @Override
    public <Q, A> Map<Manifest.Replica, A> callAll(
            Collection<Manifest.Replica> nodes,
            MethodDescriptor<Q, A> method,
            Q request,
            CallOptions options)
            throws InterruptedException {
        return Blocking.askAll(nodes, node -> call(node.nodeId(), method, request, Duration.ZERO));
    }
}
