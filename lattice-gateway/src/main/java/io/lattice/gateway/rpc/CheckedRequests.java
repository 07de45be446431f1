package io.lattice.gateway.rpc;

import com.google.common.io.ByteStreams;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.lattice.gateway.admission.RefusedMessage;
import io.lattice.gateway.admission.RequestMemory;
import io.lattice.gateway.admission.TenantAdmission;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.statemachine.txn.TxnWork;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Wraps gRPC services so that they refuse oversized or malformed request messages with the status
/// code and text of grpc-go, which etcd's clients expect. grpc-java uses a different text for
/// oversized messages and returns `UNKNOWN` for malformed ones.
///
/// The memory used for parsing is proportional to the size limit. A message is decompressed only up
/// to the limit, unknown fields are dropped, and elements are counted before they are built. A
/// large request counts against the [RequestMemory] until its [CallPlace] is freed.
///
/// A marshaller cannot end a call. It therefore returns a refusal as a message value, and the
/// call's listener ends the call.
public final class CheckedRequests {
    /// The transport accepts messages up to this multiple of the limit, because only an accepted
    /// message can be refused with grpc-go's text. The transport refuses larger messages itself,
    /// with the same code.
    private static final int TRANSPORT_FACTOR = 4;

    /// Limit on message nesting. Transactions may nest as deeply as the limit on operations allows,
    /// with two messages per level. The default limit of protobuf's Java parser is 100, which
    /// etcd's clients do not expect.
    private static final int DEPTH_MAX = 600;

    /// One element is allowed for this many bytes of the limit. A put in a txn is two elements.
    private static final int BYTES_PER_ELEMENT = 8;

    /// Limits the elements however high the size limit is, because an element of two bytes takes
    /// far more on the heap.
    private static final int ELEMENTS_MAX = 1 << 19;

    private static final int OPERATION_HEAP_BYTES = 128;

    /// The elements of shorter messages are not counted.
    private static final int UNCOUNTED_BYTES_MAX = 256;

    /// Requests that take less heap claim none: the limits on calls in flight bound them.
    private static final int UNCLAIMED_BYTES_MAX = 4 << 10;

    private final int messageBytesMax;

    /// Creates the check.
    ///
    /// @param messageBytesMax the maximum size of an encoded request, in bytes
    public CheckedRequests(int messageBytesMax) {
        this.messageBytesMax = messageBytesMax;
    }

    /// Returns the message size limit to configure on the transport, in bytes.
    public int transportBytesMax() {
        return (int) Math.min(Integer.MAX_VALUE, (long) TRANSPORT_FACTOR * messageBytesMax);
    }

    /// Returns a copy of `service` that checks its requests.
    public ServerServiceDefinition check(ServerServiceDefinition service) {
        return ServiceMethods.map(service, this::checked);
    }

    @SuppressWarnings("unchecked") // the call hands requests to its listener only
    private <Q, R> ServerMethodDefinition<Object, R> checked(ServerMethodDefinition<Q, R> method) {
        MethodDescriptor<Q, R> plain = method.getMethodDescriptor();
        String unreadable =
                plain.getType().clientSendsOneMessage()
                        ? "grpc: error unmarshalling request: "
                        : "grpc: failed to unmarshal the received message: ";
        MethodDescriptor<Object, R> descriptor =
                plain.toBuilder(
                                new Requests<>(
                                        plain.getRequestMarshaller(), messageBytesMax, unreadable),
                                plain.getResponseMarshaller())
                        .build();
        ServerCallHandler<Q, R> handler = method.getServerCallHandler();
        return ServerMethodDefinition.create(
                descriptor,
                (call, headers) ->
                        new Listener<>(
                                call,
                                () ->
                                        RequestMemory.claim(
                                                call.getAttributes(),
                                                headers.get(TenantAdmission.TENANT)),
                                handler.startCall(
                                        (ServerCall<Q, R>) (ServerCall<?, R>) call, headers)));
    }

    /// Returns a listener that claims memory for a request that has been checked already, and then
    /// passes it to `service`. This must be called while the call starts.
    @SuppressWarnings("unchecked") // the listener accepts any request
    public static <Q> ServerCall.Listener<Q> claiming(
            ServerCall<Q, ?> call,
            Supplier<RequestMemory.Claim> claims,
            ServerCall.Listener<Q> service) {
        return (ServerCall.Listener<Q>) new Listener<>(call, claims, service);
    }

    /// The marshaller that parses a request, or returns a [RefusedMessage] if it is refused.
    private static final class Requests<Q> implements MethodDescriptor.Marshaller<Object> {
        private final MethodDescriptor.Marshaller<Q> plain;
        private final Message prototype;
        private final Parser<? extends Message> parser;
        private final int messageBytesMax;
        private final String unreadable;

        Requests(MethodDescriptor.Marshaller<Q> plain, int messageBytesMax, String unreadable) {
            if (!(plain instanceof PrototypeMarshaller<Q> known
                    && known.getMessagePrototype() instanceof Message message)) {
                throw new IllegalArgumentException(
                        "internal error: not a method of protobuf messages: " + plain);
            }
            this.plain = plain;
            this.prototype = message;
            this.parser = DiscardUnknownFieldsParser.wrap(message.getParserForType());
            this.messageBytesMax = messageBytesMax;
            this.unreadable = unreadable;
        }

        @Override
        @SuppressWarnings("unchecked") // only requests are written by this method's clients
        public InputStream stream(Object value) {
            return plain.stream((Q) value);
        }

        @Override
        public Object parse(InputStream stream) {
            // It is not known how far a compressed message was inflated when it fails.
            int bytes = messageBytesMax;
            try {
                if (!(stream instanceof KnownLength)) {
                    return parseCompressed(stream);
                }
                bytes = stream.available();
                return parseKnown(stream, bytes);
            } catch (IOException e) {
                return new RefusedMessage(unreadable(e), bytes);
            } catch (StatusRuntimeException e) {
                return new RefusedMessage(
                        e.getStatus().getCode() == Status.Code.INTERNAL
                                ? unreadable(e.getCause() == null ? e : e.getCause())
                                : e.getStatus(),
                        bytes);
            }
        }

        private Object parseKnown(InputStream stream, int size) throws IOException {
            if (size > messageBytesMax) {
                return tooLarge(
                        "grpc: received message larger than max (%d vs. %d)"
                                .formatted(size, messageBytesMax),
                        size);
            }
            byte[] encoded = new byte[size];
            ByteStreams.readFully(stream, encoded);
            return decode(encoded);
        }

        private Object parseCompressed(InputStream stream) throws IOException {
            byte[] encoded = stream.readNBytes(messageBytesMax + 1);
            return encoded.length > messageBytesMax
                    ? tooLarge(
                            "grpc: received message after decompression larger than max "
                                    + messageBytesMax,
                            encoded.length)
                    : decode(encoded);
        }

        private Object decode(byte[] encoded) throws IOException {
            int elements =
                    encoded.length <= UNCOUNTED_BYTES_MAX
                            ? 0
                            : MessageElements.count(
                                    encoded, prototype.getDescriptorForType(), DEPTH_MAX);
            int elementsMax = Math.min(messageBytesMax / BYTES_PER_ELEMENT, ELEMENTS_MAX);
            if (elements > elementsMax) {
                return tooLarge(
                        "lattice: request is too large: it has %d nested messages and list elements, and the limit is %d. Send a smaller request, or raise limits.request_bytes."
                                .formatted(elements, elementsMax),
                        encoded.length);
            }
            CodedInputStream in = CodedInputStream.newInstance(encoded);
            in.setRecursionLimit(DEPTH_MAX);
            return parser.parseFrom(in);
        }

        private static RefusedMessage tooLarge(String text, int bytes) {
            return new RefusedMessage(Status.RESOURCE_EXHAUSTED.withDescription(text), bytes);
        }

        private Status unreadable(Throwable cause) {
            return Status.INTERNAL.withDescription(unreadable + cause.getMessage());
        }
    }

    /// Ends the call when a request is refused. The service sees the call as cancelled.
    private static final class Listener<Q> extends ServerCall.Listener<Object> {
        private final ServerCall<?, ?> call;
        private final ServerCall.Listener<Q> service;
        private final Supplier<RequestMemory.Claim> claims;
        private final CallPlace place = CallPlace.current();
        private RequestMemory.@Nullable Claim claim;
        private boolean refused;

        Listener(
                ServerCall<?, ?> call,
                Supplier<RequestMemory.Claim> claims,
                ServerCall.Listener<Q> service) {
            this.call = call;
            this.claims = claims;
            this.service = service;
        }

        @Override
        @SuppressWarnings("unchecked") // the marshaller makes nothing else
        public void onMessage(Object message) {
            if (refused) {
                return;
            }
            Status refusal =
                    message instanceof RefusedMessage(Status status, int _)
                            ? status
                            : claim((Message) message);
            if (refusal == null) {
                service.onMessage((Q) message);
            } else {
                refuse(refusal);
            }
        }

        /// Claims memory for a large request. A streaming service bounds its retained requests
        /// itself.
        private @Nullable Status claim(Message request) {
            long heapBytes = request.getSerializedSize();
            if (heapBytes > UNCOUNTED_BYTES_MAX && request instanceof TxnRequest txn) {
                heapBytes += (long) new TxnWork(txn).operations() * OPERATION_HEAP_BYTES;
            }
            if (heapBytes <= UNCLAIMED_BYTES_MAX
                    || claim != null
                    || !call.getMethodDescriptor().getType().clientSendsOneMessage()) {
                return null;
            }
            claim = claims.get();
            return claim.resize(heapBytes);
        }

        private void refuse(Status status) {
            refused = true;
            release();
            service.onCancel();
            call.close(status, new Metadata());
        }

        private void release() {
            if (claim != null) {
                place.whenFree(claim::release);
            }
        }

        @Override
        public void onHalfClose() {
            if (!refused) {
                service.onHalfClose();
            }
        }

        @Override
        public void onCancel() {
            release();
            if (!refused) {
                service.onCancel();
            }
        }

        @Override
        public void onComplete() {
            release();
            if (!refused) {
                service.onComplete();
            }
        }

        @Override
        public void onReady() {
            if (!refused) {
                service.onReady();
            }
        }
    }
}
