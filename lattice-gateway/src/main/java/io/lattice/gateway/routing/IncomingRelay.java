package io.lattice.gateway.routing;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.lattice.gateway.audit.AuditLog;
import io.lattice.gateway.json.CallHeaders;
import io.lattice.gateway.lock.QueueTicket;
import io.lattice.gateway.security.ClientName;
import io.lattice.gateway.wire.LongMessage;
import io.lattice.gateway.wire.StreamControl;
import io.lattice.proto.peer.RelayRequest;
import io.lattice.proto.peer.RelayResponse;
import io.lattice.proto.peer.RelayedClient;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.function.Supplier;

/// The [ServerCall] that a group's services see for a call that another node has relayed. It wraps
/// their responses into the messages of the relay stream.
///
/// Requests arrive on the stream's event loop. The service may respond from any thread.
final class IncomingRelay<Q, A> extends ServerCall<Q, A> {
    /// The size from which the bytes of a long response are sent.
    private static final int PART_BYTES = 32 << 10;

    /// The first node has limited how deeply a request nests.
    private static final int DEPTH_MAX = 10_000;

    private final ServerCall<RelayRequest, RelayResponse> wire;
    private final MethodDescriptor<Q, A> method;
    private final Supplier<String> leader;
    private final Attributes attributes;
    private final QueueTicket ticket = new QueueTicket();
    private Listener<Q> service = new Listener<>() {};

    // Guarded by this.
    private final ByteString.Output part = ByteString.newOutput();
    private boolean begun;
    private boolean accepted;
    private boolean closed;
    private String user = "";

    private IncomingRelay(
            ServerCall<RelayRequest, RelayResponse> wire,
            RelayedClient client,
            MethodDescriptor<Q, A> method,
            Supplier<String> leader) {
        this.wire = wire;
        this.method = method;
        this.leader = leader;
        Attributes.Builder given =
                Attributes.newBuilder()
                        .set(CallHeaders.JSON, client.getJson())
                        .set(StreamControl.OF_CALL, Control::new);
        if (client.hasCommonName()) {
            given.set(ClientName.COMMON, client.getCommonName());
        }
        this.attributes = given.build();
    }

    static <Q, A> IncomingRelay<Q, A> start(
            ServerCall<RelayRequest, RelayResponse> wire,
            RelayedClient client,
            Context context,
            ServerMethodDefinition<Q, A> method,
            Supplier<String> leader) {
        IncomingRelay<Q, A> call =
                new IncomingRelay<>(wire, client, method.getMethodDescriptor(), leader);
        Metadata headers = new Metadata();
        client.getMetadataMap()
                .forEach((name, value) ->
                        headers.put(
                                Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value));
        call.ticket.update(client.getMetadataMap().get(QueueTicket.RELAYED.name()));
        AuditLog.noting(call.ticket.in(context), call::noteUser)
                .run(() -> call.service = method.getServerCallHandler().startCall(call, headers));
        return call;
    }

    Listener<Q> service() {
        return service;
    }

    /// Passes an encoded request to the service.
    @SuppressWarnings("unchecked") // The prototype is that of the method's requests.
    void receive(ByteString encoded) {
        Message prototype =
                (Message)
                        Objects.requireNonNull(
                                ((PrototypeMarshaller<Q>) method.getRequestMarshaller())
                                        .getMessagePrototype());
        CodedInputStream in = encoded.newCodedInput();
        in.setRecursionLimit(DEPTH_MAX);
        try {
            service.onMessage((Q) prototype.getParserForType().parseFrom(in));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("a node has relayed a malformed request", e);
        }
    }

    private synchronized void noteUser(String name) {
        if (!name.equals(user)) {
            user = name;
            send(RelayResponse.newBuilder().setUser(name));
        }
    }

    private synchronized void send(RelayResponse.Builder response) {
        if (closed) {
            return;
        }
        if (!begun) {
            begun = true;
            wire.sendHeaders(new Metadata());
        }
        wire.sendMessage(response.build());
    }

    private synchronized void sendPart() {
        if (part.size() > 0) {
            send(RelayResponse.newBuilder().setPart(part.toByteString()));
            part.reset();
        }
    }

    @Override
    public void request(int count) {
        if (method.getType().clientSendsOneMessage()) {
            // The request has come with the start of the stream.
            return;
        }
        synchronized (this) {
            if (!accepted) {
                accepted = true;
                send(RelayResponse.newBuilder().setAccepted(true));
            }
        }
        wire.request(count);
    }

    @Override
    public void sendHeaders(Metadata headers) {
        // No service sends headers of its own.
    }

    @Override
    public void sendMessage(A message) {
        if (!(message instanceof LongMessage parts)) {
            send(RelayResponse.newBuilder().setMessage(encode(message)));
            return;
        }
        send(RelayResponse.newBuilder().setLongBytes(parts.length()));
        if (Boolean.TRUE.equals(attributes.get(CallHeaders.JSON))) {
            parts.openJson(new JsonParts());
        } else {
            parts.openProtobuf(new Parts());
        }
    }

    private ByteString encode(A message) {
        if (message instanceof MessageLite whole) {
            return whole.toByteString();
        }
        try (InputStream encoded = method.streamResponse(message)) {
            return UnsafeByteOperations.unsafeWrap(encoded.readNBytes(encoded.available()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
        if (!closed) {
            sendPart();
            closed = true;
            trailers.put(RelayService.LEADER, leader.get());
            String queued = ticket.encode();
            if (queued != null && TenantFence.hasRefused(status)) {
                trailers.put(QueueTicket.RELAYED, queued);
            }
            wire.close(status, trailers);
        }
    }

    @Override
    public synchronized boolean isReady() {
        return !closed && wire.isReady();
    }

    @Override
    public boolean isCancelled() {
        return wire.isCancelled();
    }

    @Override
    public MethodDescriptor<Q, A> getMethodDescriptor() {
        return method;
    }

    @Override
    public Attributes getAttributes() {
        return attributes;
    }

    /// Receives the bytes of a long response.
    private final class Parts extends OutputStream {
        @Override
        public void write(int oneByte) {
            write(new byte[] {(byte) oneByte}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) {
            synchronized (IncomingRelay.this) {
                part.write(bytes, offset, length);
                if (part.size() >= PART_BYTES) {
                    sendPart();
                }
            }
        }
    }

    /// Receives the text of a long response in JSON.
    private final class JsonParts implements LongMessage.JsonTarget {
        @Override
        public void begin(long bytes) {
            send(RelayResponse.newBuilder().setJsonBytes(bytes));
        }

        @Override
        public void write(String text) {
            send(RelayResponse.newBuilder().setPart(ByteString.copyFromUtf8(text)));
        }
    }

    private final class Control implements StreamControl {
        @Override
        public void flush() {
            sendPart();
        }

        /// Ends the call, unless the service has done so. The first node then resets the client's
        /// stream.
        @Override
        public void reset(boolean again) {
            close(
                    (again ? Status.UNAVAILABLE : Status.RESOURCE_EXHAUSTED)
                            .withDescription(
                                    "lattice: the client has not read its response in time, so the call was ended. Read responses faster, or ask for less at once."),
                    new Metadata());
        }
    }
}
