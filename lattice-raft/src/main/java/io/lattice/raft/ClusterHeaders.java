package io.lattice.raft;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.proto.peer.Life;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;

/// Names the cluster and its life in each call between nodes outside Raft, and refuses the calls of
/// other clusters. Raft's own calls need neither, because they name a member's random identity.
///
/// @param clusterId the id that follows from `cluster.name`
record ClusterHeaders(UUID clusterId, ClusterLife life)
        implements ClientInterceptor, ServerInterceptor {
    private static final Metadata.Key<String> CLUSTER =
            Metadata.Key.of("lattice-cluster", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> LIFE =
            Metadata.Key.of("lattice-life", Metadata.ASCII_STRING_MARSHALLER);

    /// Follows the cluster's id if the life is sealed. Version 0.3.0 then refuses the call too.
    private static final String SEALED = "/sealed";

    /// The methods by which nodes compare their lives and their catalogs. They store nothing.
    private static final Set<String> ACROSS_LIVES =
            Set.of(
                    GroupsGrpc.getIntroduceMethod().getFullMethodName(),
                    GroupsGrpc.getGreetMethod().getFullMethodName(),
                    GroupsGrpc.getSurveyMethod().getFullMethodName(),
                    GroupsGrpc.getRecallMethod().getFullMethodName(),
                    GroupsGrpc.getReadCatalogMethod().getFullMethodName(),
                    GroupsGrpc.getDisputeCatalogMethod().getFullMethodName());

    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
            MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
        return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
            @Override
            public void start(ClientCall.Listener<A> listener, Metadata headers) {
                Life own = life.current();
                boolean sealed =
                        own.getSealed() && !ACROSS_LIVES.contains(method.getFullMethodName());
                headers.put(CLUSTER, sealed ? clusterId + SEALED : clusterId.toString());
                headers.put(LIFE, own.getId());
                super.start(listener, headers);
            }
        };
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        String cluster = headers.get(CLUSTER);
        if (cluster == null || !cluster.startsWith(clusterId.toString())) {
            RefusalCause cause = RefusalCause.OTHER_CLUSTER;
            return refuse(call, "this node has " + cause.releasedText(), cause.trailers());
        }
        Life caller =
                Life.newBuilder()
                        .setId(Objects.requireNonNullElse(headers.get(LIFE), ""))
                        .setSealed(cluster.endsWith(SEALED))
                        .build();
        if (life.admits(caller)
                || ACROSS_LIVES.contains(call.getMethodDescriptor().getFullMethodName())) {
            return next.startCall(call, headers);
        }
        return refuse(
                call,
                life.id().isEmpty() || caller.getId().isEmpty()
                        ? "one of the two nodes has not yet learned from group g1 which copy of the cluster it belongs to"
                        : "this node belongs to a different copy of this cluster (incarnation %s), as after a restore or a forced recovery"
                                .formatted(life.id()),
                new Metadata());
    }

    private static <Q, A> ServerCall.Listener<Q> refuse(
            ServerCall<Q, A> call, String reason, Metadata trailers) {
        call.close(Status.PERMISSION_DENIED.withDescription("lattice: " + reason), trailers);
        return new ServerCall.Listener<>() {};
    }
}
