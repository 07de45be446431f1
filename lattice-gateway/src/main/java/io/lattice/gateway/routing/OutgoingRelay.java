package io.lattice.gateway.routing;

import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.lattice.gateway.admission.Admitted;
import io.lattice.gateway.admission.CallTrace;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.admission.TenantAdmission;
import io.lattice.gateway.audit.AuditLog;
import io.lattice.gateway.groups.MemberChoice;
import io.lattice.gateway.json.CallHeaders;
import io.lattice.gateway.lock.QueueTicket;
import io.lattice.gateway.lock.SessionLease;
import io.lattice.gateway.rpc.ReadOrder;
import io.lattice.gateway.rpc.ResponseMemory;
import io.lattice.gateway.rpc.StreamHandover;
import io.lattice.gateway.rpc.TokenWitness;
import io.lattice.gateway.security.ClientName;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.inspect.StageTime.Stage;
import io.lattice.proto.peer.RelayGrpc;
import io.lattice.proto.peer.RelayRequest;
import io.lattice.proto.peer.RelayResponse;
import io.lattice.proto.peer.RelayedClient;
import io.lattice.proto.peer.TokenHolder;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Serves one attempt of a call by relaying it to a member of the tenant's Raft group. It reads from
/// either side only while the other is writable, so flow control reaches from the client to the
/// service. The client's deadline arrives as a cancellation.
///
/// The attempt ends with the fence's status if it has certainly not been served. If the connection
/// breaks after the request was sent, the outcome is unknown, and the client gets UNAVAILABLE.
///
/// Everything runs on the event loop of the client's connection.
final class OutgoingRelay<Q, A> extends ServerCall.Listener<Q> {
    /// The client's metadata that a group's services read.
    private static final List<Metadata.Key<String>> METADATA =
            Stream.of(
                            "token",
                            "authorization",
                            "hasleader",
                            "client-api-version",
                            "grpcgateway-accept",
                            TenantAdmission.MAINTENANCE.name(),
                            SessionLease.ID.name(),
                            ReadOrder.DIVERTED.name(),
                            StreamHandover.STATE.name(),
                            TenantFence.REPEATED.name())
                    .map(name -> Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER))
                    .toList();

    /// A member is avoided if a client has given up on a short call after this time.
    private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Tenant tenant;
    private final Admitted admitted = Admitted.current();
    private final @Nullable TokenHolder vouched = TokenWitness.VOUCHED.get();
    private final @Nullable QueueTicket ticket = QueueTicket.current();
    private final ServerCall<Q, A> call;
    private final Metadata headers;
    private final MemberChoice members;
    private final Supplier<MemberChoice.@Nullable Member> target;
    private final Executor loop;
    private final RelayedResponses<A> responses;
    private final AuditLog.UserNote user = CallTrace.userNote();
    private final boolean singleRequest;
    private @Nullable Q request;
    private @Nullable RelayStream relay;

    private OutgoingRelay(
            Tenant tenant,
            ServerCall<Q, A> call,
            Metadata headers,
            MemberChoice members,
            Supplier<MemberChoice.@Nullable Member> target,
            ResponseMemory.Account memory,
            Executor loop) {
        this.tenant = tenant;
        this.call = call;
        this.headers = headers;
        this.members = members;
        this.target = target;
        this.loop = loop;
        this.responses = new RelayedResponses<>(call, memory);
        this.singleRequest = call.getMethodDescriptor().getType().clientSendsOneMessage();
    }

    static <Q, A> OutgoingRelay<Q, A> start(
            Tenant tenant,
            ServerCall<Q, A> call,
            Metadata headers,
            MemberChoice members,
            Supplier<MemberChoice.@Nullable Member> target,
            ResponseMemory.Account memory,
            Executor loop) {
        OutgoingRelay<Q, A> outgoing =
                new OutgoingRelay<>(tenant, call, headers, members, target, memory, loop);
        if (outgoing.singleRequest) {
            // A second request would otherwise keep the end of the call from arriving.
            call.request(2);
        } else {
            outgoing.open(RelayRequest.newBuilder());
        }
        return outgoing;
    }

    private void open(RelayRequest.Builder first) {
        MemberChoice.Member member = target.get();
        if (member == null) {
            call.close(TenantFence.FENCED, new Metadata());
            return;
        }
        admitted.trace().enter(Stage.MEMBERS);
        RelayStream opened = new RelayStream(member);
        relay = opened;
        opened.wire.start(opened, new Metadata());
        opened.wire.request(1);
        opened.wire.sendMessage(first.setClient(client()).build());
    }

    private RelayedClient.Builder client() {
        RelayedClient.Builder client =
                RelayedClient.newBuilder()
                        .setMethod(call.getMethodDescriptor().getFullMethodName())
                        .setTenant(tenant.name())
                        .setGroup(tenant.group())
                        .setRoutingEpoch(tenant.route().epoch())
                        .setSince(tenant.route().since())
                        .setTenantId(tenant.route().tenantId())
                        .setJson(Boolean.TRUE.equals(call.getAttributes().get(CallHeaders.JSON)));
        String commonName = call.getAttributes().get(ClientName.COMMON);
        if (commonName != null) {
            client.setCommonName(commonName);
        }
        for (Metadata.Key<String> key : METADATA) {
            Iterable<String> values = headers.getAll(key);
            if (values != null) {
                client.putMetadata(key.name(), values.iterator().next());
            }
        }
        if (vouched != null) {
            client.setTokenHolder(vouched);
        }
        String queued = ticket == null ? null : ticket.encode();
        if (queued != null) {
            client.putMetadata(QueueTicket.RELAYED.name(), queued);
        }
        admitted.addTo(client);
        return client;
    }

    private static RelayRequest.Builder carrying(Object request) {
        return RelayRequest.newBuilder().setMessage(((MessageLite) request).toByteString());
    }

    @Override
    public void onMessage(Q message) {
        if (singleRequest) {
            request = request == null ? message : request;
        } else if (relay != null && !relay.closed) {
            relay.wire.sendMessage(carrying(message).build());
            relay.wantsRequest = true;
            relay.onReady();
        }
    }

    @Override
    public void onHalfClose() {
        if (singleRequest && request == null) {
            call.close(
                    Status.INTERNAL.withDescription("Half-closed without a request"),
                    new Metadata());
            return;
        }
        if (request != null) {
            open(carrying(request));
            request = null;
        }
        if (relay != null && !relay.closed) {
            relay.wire.halfClose();
        }
    }

    @Override
    public void onReady() {
        responses.writable();
        if (relay != null) {
            relay.readOn();
        }
    }

    @Override
    public void onCancel() {
        responses.release();
        if (relay != null) {
            relay.cancel();
        }
    }

    @Override
    public void onComplete() {
        // An interceptor may have ended the call.
        onCancel();
    }

    /// The stream to the member.
    private final class RelayStream extends ClientCall.Listener<RelayResponse> {
        private final MemberChoice.Member member;
        private final ClientCall<RelayRequest, RelayResponse> wire;
        private final long openedNanos = System.nanoTime();
        private boolean responded;
        private boolean wantsRequest;
        private boolean wantsResponse;
        private boolean closed;

        RelayStream(MemberChoice.Member member) {
            this.member = member;
            // In the call's own context, its cancellation would look like a broken connection.
            Context outer = Context.ROOT.attach();
            try {
                this.wire =
                        member.channel()
                                .newCall(
                                        RelayGrpc.getCallMethod(),
                                        CallOptions.DEFAULT.withExecutor(loop));
            } finally {
                Context.ROOT.detach(outer);
            }
        }

        @Override
        public void onMessage(RelayResponse response) {
            if (closed) {
                return;
            }
            responded = true;
            Status refusal =
                    switch (response.getContentCase()) {
                        case MESSAGE -> responses.whole(response.getMessage());
                        case LONG_BYTES -> responses.begin(response.getLongBytes());
                        case JSON_BYTES -> {
                            responses.beginJson(response.getJsonBytes());
                            yield null;
                        }
                        case PART -> responses.part(response.getPart());
                        case ACCEPTED -> {
                            call.request(1);
                            yield null;
                        }
                        case USER -> {
                            user.user(response.getUser());
                            yield null;
                        }
                        case CONTENT_NOT_SET -> null;
                    };
            if (refusal == null) {
                wantsResponse = true;
                readOn();
            } else {
                cancel();
                responses.end(refusal, new Metadata());
            }
        }

        void readOn() {
            if (wantsResponse && !closed && responses.wantsMore()) {
                wantsResponse = false;
                wire.request(1);
            }
        }

        @Override
        public void onReady() {
            if (wantsRequest && !closed && wire.isReady()) {
                wantsRequest = false;
                call.request(1);
            }
        }

        void cancel() {
            if (closed) {
                return;
            }
            closed = true;
            wire.cancel("the client has gone", null);
            if (!responded
                    && KVGrpc.SERVICE_NAME.equals(call.getMethodDescriptor().getServiceName())
                    && System.nanoTime() - openedNanos >= SILENCE_NANOS) {
                members.avoid(member);
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (closed) {
                return;
            }
            closed = true;
            String leader = trailers.get(RelayService.LEADER);
            trailers.discardAll(RelayService.LEADER);
            if (ticket != null) {
                ticket.update(trailers.get(QueueTicket.RELAYED));
                trailers.discardAll(QueueTicket.RELAYED);
            }
            if (leader == null || status.getCode() == Status.Code.UNAVAILABLE) {
                members.avoid(member);
            } else {
                members.noteLeader(member.group(), leader);
            }
            if (leader != null) {
                responses.end(status, trailers);
            } else if (!responded && MemberChoice.isUnserved(status)) {
                responses.end(TenantFence.FENCED, new Metadata());
            } else {
                responses.end(
                        Status.UNAVAILABLE.withDescription(
                                "etcdserver: request timed out, possibly due to connection lost"),
                        new Metadata());
            }
        }
    }
}
