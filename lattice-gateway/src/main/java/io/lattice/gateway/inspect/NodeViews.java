package io.lattice.gateway.inspect;

import com.google.protobuf.Message;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.admission.TenantAdmission;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.rpc.Reply;
import io.lattice.proto.inspect.DiagnosticsRequest;
import io.lattice.proto.inspect.DiagnosticsResponse;
import io.lattice.proto.inspect.InspectGrpc;
import io.lattice.proto.inspect.LoadRequest;
import io.lattice.proto.inspect.LoadResponse;
import io.lattice.proto.inspect.NodeReport;
import io.lattice.proto.inspect.NodeReportRequest;
import io.lattice.proto.inspect.RecordRequest;
import io.lattice.proto.inspect.RecordResponse;
import io.lattice.proto.inspect.WatchersRequest;
import io.lattice.proto.inspect.WatchersResponse;
import io.lattice.proto.peer.ViewRequest;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Serves the calls of `Inspect` that describe a single node: Watchers, Load, Status,
/// ReadRecord and Diagnostics.
///
/// Only the tenant's group knows its users, and this node need not belong to it. Such a call is
/// therefore routed like any other, and the group's [#authorization] responds with an empty message
/// if the caller is root. This interceptor, which stands before the router, then sends the response of the
/// [ViewExchange] instead.
public final class NodeViews implements ServerInterceptor {
    private static final Set<String> METHODS =
            Set.of(
                    InspectGrpc.getWatchersMethod().getFullMethodName(),
                    InspectGrpc.getLoadMethod().getFullMethodName(),
                    InspectGrpc.getStatusMethod().getFullMethodName(),
                    InspectGrpc.getReadRecordMethod().getFullMethodName(),
                    InspectGrpc.getDiagnosticsMethod().getFullMethodName());

    /// The header with which a client asks about another node than the one that it calls.
    public static final Metadata.Key<String> NODE =
            Metadata.Key.of("lattice-node", Metadata.ASCII_STRING_MARSHALLER);

    private final TenantAdmission admission;
    private final ViewExchange views;

    public NodeViews(TenantAdmission admission, ViewExchange views) {
        this.admission = admission;
        this.views = views;
    }

    /// Returns a group's side of these methods. Its interceptors do all the work.
    public static ServerServiceDefinition authorization() {
        return ServerServiceDefinition.builder(InspectGrpc.SERVICE_NAME)
                .addMethod(
                        InspectGrpc.getWatchersMethod(),
                        responding(WatchersResponse.getDefaultInstance()))
                .addMethod(
                        InspectGrpc.getLoadMethod(), responding(LoadResponse.getDefaultInstance()))
                .addMethod(
                        InspectGrpc.getStatusMethod(), responding(NodeReport.getDefaultInstance()))
                .addMethod(
                        InspectGrpc.getReadRecordMethod(),
                        responding(RecordResponse.getDefaultInstance()))
                .addMethod(
                        InspectGrpc.getDiagnosticsMethod(),
                        responding(DiagnosticsResponse.getDefaultInstance()))
                .build();
    }

    private static <Q, A> ServerCallHandler<Q, A> responding(A empty) {
        return ServerCalls.asyncUnaryCall((_, observer) -> new Reply<>(observer).ok(empty));
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (!METHODS.contains(call.getMethodDescriptor().getFullMethodName())) {
            return next.startCall(call, headers);
        }
        Authorizing<Q, A> authorizing =
                new Authorizing<>(
                        call, new Viewer(Tenant.current(), admission.rank()), headers.get(NODE));
        return new SimpleForwardingServerCallListener<>(next.startCall(authorizing, headers)) {
            @Override
            public void onMessage(Q message) {
                authorizing.request = message;
                super.onMessage(message);
            }
        };
    }

    private Message respond(Viewer viewer, @Nullable String node, @Nullable Object request)
            throws InterruptedException {
        ViewRequest.Builder view = ViewRequest.newBuilder();
        return switch (request) {
            case WatchersRequest watchers ->
                    views.ask(viewer, node, view.setWatchers(watchers)).getWatchers();
            case LoadRequest since -> views.ask(viewer, node, view.setLoad(since)).getLoad();
            case NodeReportRequest status ->
                    views.ask(viewer, node, view.setStatus(status)).getStatus();
            case RecordRequest period ->
                    views.ask(viewer, node, view.setRecord(period)).getRecord();
            case DiagnosticsRequest part ->
                    views.ask(viewer, node, view.setDiagnostics(part)).getDiagnostics();
            case null, default ->
                    throw new IllegalStateException(
                            "a group has accepted a call without a request");
        };
    }

    /// The call as the group sees it. Only a failure reaches the client.
    private final class Authorizing<Q, A> extends SimpleForwardingServerCall<Q, A> {
        private final Viewer viewer;
        private final @Nullable String node;
        private volatile @Nullable Q request;

        Authorizing(ServerCall<Q, A> call, Viewer viewer, @Nullable String node) {
            super(call);
            this.node = node;
            this.viewer = viewer;
        }

        @Override
        public void sendHeaders(Metadata headers) {
            // They are sent with this node's response.
        }

        @Override
        public void sendMessage(A empty) {
            // The status says all.
        }

        @Override
        public void close(Status status, Metadata trailers) {
            if (status.isOk()) {
                Blocking.serve(new Responder<>(delegate()), () -> respond(viewer, node, request));
            } else {
                super.close(status, trailers);
            }
        }
    }

    /// Sends the response to a call.
    private record Responder<A>(ServerCall<?, A> call) implements StreamObserver<Message> {
        @Override
        @SuppressWarnings("unchecked") // The type of the request has chosen that of the response.
        public void onNext(Message response) {
            call.sendHeaders(new Metadata());
            call.sendMessage((A) response);
        }

        @Override
        public void onError(Throwable failure) {
            call.close(Status.fromThrowable(failure), new Metadata());
        }

        @Override
        public void onCompleted() {
            call.close(Status.OK, new Metadata());
        }
    }
}
