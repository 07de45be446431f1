package io.lattice.gateway.watch;

import io.grpc.Attributes;
import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.admission.FairExecutor;
import io.lattice.gateway.admission.Pool;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.auth.Credentials;
import io.lattice.gateway.auth.StreamAccess;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.rpc.Headers;
import io.lattice.gateway.rpc.LinearizableGate;
import io.lattice.gateway.rpc.ResponseMemory;
import io.lattice.gateway.wire.PackedMessages;
import io.lattice.gateway.wire.StreamControl;
import io.lattice.proto.etcdserverpb.WatchGrpc;
import io.lattice.proto.etcdserverpb.WatchRequest;
import io.lattice.proto.inspect.WatchersRequest;
import io.lattice.proto.inspect.WatchersResponse;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.write.ProposalFailure;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;

/// Implements etcd's Watch gRPC service (`etcdserverpb.Watch`). Responses are assembled from
/// encoded events that all streams share. This needs a custom marshaller, so the service is bound
/// manually instead of through the generated base class.
public final class WatchService implements BindableService {
    private final GroupHandle group;

    /// Creates the context of the stream that is starting on this thread, from its keyspace.
    private final IntFunction<WatchContext> contexts;

    private final StreamDirectory streams = new StreamDirectory();
    private volatile boolean stopping;

    /// Creates the service for one Raft group.
    ///
    /// @param gate the check that watches without a start revision must pass
    /// @param watchLimits returns the stream limits for a keyspace (a tenant's data)
    /// @param history runs the reads of past events for unsynced watchers
    /// @param memory the budget for responses that clients have not read
    public WatchService(
            GroupHandle group,
            Headers headers,
            LinearizableGate gate,
            IntFunction<WatchContext.Limits> watchLimits,
            FairExecutor history,
            ResponseMemory memory,
            Pool watchers) {
        this.group = group;
        this.contexts =
                keyspace ->
                        new WatchContext(
                                group.watches(),
                                keyspace,
                                () -> group.store().view(),
                                headers::at,
                                fence(group, keyspace, gate),
                                history.of(keyspace),
                                memory.of(keyspace, ClientId.current()),
                                watchers.of(keyspace).of(ClientId.current()),
                                watchLimits.apply(keyspace));
    }

    /// Returns the read barrier for watch creation. A watch with a start revision is served
    /// regardless of the age of the manifest (the configuration cached from the control plane).
    private static WatchContext.Fence fence(
            GroupHandle group, int keyspace, LinearizableGate gate) {
        return (now, ready, failed) -> {
            long revision = group.keyspace(keyspace).revision();
            if (now) {
                gate.await(() -> ready.accept(revision), failed);
            } else {
                gate.awaitApplied(() -> ready.accept(revision), failed);
            }
        };
    }

    @Override
    public ServerServiceDefinition bindService() {
        MethodDescriptor<WatchRequest, WatchFrame> method = onTheWire();
        ServerCallHandler<WatchRequest, WatchFrame> handler =
                (call, metadata) -> {
                    boolean packs =
                            Boolean.TRUE.equals(call.getAttributes().get(PackedMessages.POSSIBLE));
                    StreamControl stream = StreamControl.of(call).orElse(StreamControl.NONE);
                    return ServerCalls.<WatchRequest, WatchFrame>asyncBidiStreamingCall(responses ->
                                    open(
                                            responses,
                                            packs,
                                            stream,
                                            call.getAttributes(),
                                            Resumption.of(metadata)))
                            .startCall(call, metadata);
                };
        return ServerServiceDefinition.builder(
                        ServiceDescriptor.newBuilder(WatchGrpc.SERVICE_NAME)
                                .setSchemaDescriptor(
                                        WatchGrpc.getServiceDescriptor().getSchemaDescriptor())
                                .addMethod(method)
                                .build())
                .addMethod(method, handler)
                .build();
    }

    /// Returns the service's only method, with the marshaller of encoded responses.
    public static MethodDescriptor<WatchRequest, WatchFrame> onTheWire() {
        return WatchGrpc.getWatchMethod().toBuilder(
                        WatchGrpc.getWatchMethod().getRequestMarshaller(),
                        new WatchFrame.FrameMarshaller())
                .build();
    }

    private StreamObserver<WatchRequest> open(
            StreamObserver<WatchFrame> responses,
            boolean packs,
            StreamControl control,
            Attributes client,
            Resumption resumption) {
        WatchStream stream =
                WatchStream.open(
                        (ServerCallStreamObserver<WatchFrame>) responses,
                        contexts.apply(Tenant.current().keyspace()),
                        packs,
                        control,
                        access(Tenant.current().keyspace()),
                        streams::remove);
        stream.continueFrom(resumption);
        streams.add(stream, Tenant.current().keyspace(), client);
        if (stopping) {
            stream.cutOff(ErrorMapper.status(ProposalFailure.STOPPED));
        }
        return stream;
    }

    private WatchAccess access(int keyspace) {
        return new WatchAccess(
                () -> group.auth(keyspace), Credentials.current(), StreamAccess.currentUser());
    }

    /// Cancels the idle watchers whose users may no longer read their keys. Must be called
    /// periodically.
    public void cancelDenied() {
        streams.all().forEach(WatchStream::pollAccess);
    }

    /// Returns the number of open streams.
    public int activeStreams() {
        return streams.all().size();
    }

    /// Describes a page of a keyspace's streams, without the name of this node.
    public CompletableFuture<WatchersResponse.Builder> describe(
            int keyspace, WatchersRequest request) {
        return streams.describe(keyspace, request.getFrom());
    }

    /// Lets another member continue the streams. Those with events to send stay until a later call.
    public void handOver() {
        streams.all().forEach(WatchStream::handOver);
    }

    /// Ends all streams, which would otherwise last as long as their clients keep them open. The
    /// clients continue on another node.
    public void stop() {
        stopping = true;
        streams.all().forEach(stream -> stream.cutOff(ErrorMapper.status(ProposalFailure.STOPPED)));
    }
}
