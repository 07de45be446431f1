package io.lattice.gateway.routing;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.rpc.ResponseMemory;
import io.lattice.gateway.wire.LongMessage;
import io.lattice.gateway.wire.StreamControl;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.raft.NodeChannels;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Sends the responses that a relayed call has got to its client. What the client has not read
/// counts against its tenant's memory for responses. Used only on the client's event loop.
final class RelayedResponses<A> {
    /// Responses up to this size are not counted, because the limit on calls bounds their number.
    private static final int UNCOUNTED_BYTES_MAX = 16 << 10;

    /// What a response in parts holds at most: the relay's window, and as much on its way out.
    private static final int IN_PARTS_BYTES = 2 * NodeChannels.WINDOW_BYTES;

    /// A response exists already and cannot wait, so it is dropped only above this multiple of the
    /// tenant's share.
    private static final double DROP_FACTOR = 2;

    /// Writes a part of a long response.
    @FunctionalInterface
    private interface Parts {
        void write(ByteString part) throws IOException;
    }

    private final ServerCall<?, A> call;
    private final ResponseMemory.Account memory;
    private final StreamControl control;
    private @Nullable Parts parts;
    private LongMessage.@Nullable JsonTarget json;
    private boolean begun;
    private long counted;

    /// Creates the sender. This must be called while the call starts.
    RelayedResponses(ServerCall<?, A> call, ResponseMemory.Account memory) {
        this.call = call;
        this.memory = memory;
        this.control = StreamControl.of(call).orElse(StreamControl.NONE);
    }

    /// Sends a whole response. Returns the status that ends the call instead, or null.
    @Nullable Status whole(ByteString encoded) {
        Status refusal = count(encoded.size());
        if (refusal == null) {
            send(parse(encoded));
        }
        return refusal;
    }

    /// Returns an object that the call encodes as the given bytes. The KV service's responses are not
    /// taken apart, because they may be large and deeply nested. They pass as unknown fields.
    private Object parse(ByteString encoded) {
        MethodDescriptor<?, A> method = call.getMethodDescriptor();
        if (!KVGrpc.SERVICE_NAME.equals(method.getServiceName())) {
            return method.parseResponse(encoded.newInput());
        }
        try {
            return Empty.parseFrom(encoded);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("a node has relayed a malformed response", e);
        }
    }

    /// Begins a response that comes in parts. Returns the status that ends the call instead, or null.
    @Nullable Status begin(int length) {
        Status refusal = count(IN_PARTS_BYTES);
        if (refusal == null) {
            LongMessage message = new LongMessage(length);
            send(message);
            parts = message.<Parts>writer(protobuf -> part -> part.writeTo(protobuf), this::inJson);
        }
        return refusal;
    }

    private Parts inJson(LongMessage.JsonTarget target) {
        json = target;
        return part -> target.write(part.toStringUtf8());
    }

    /// Announces the length of a response in JSON that has begun.
    void beginJson(long bytes) {
        Objects.requireNonNull(json, "a length came before its response").begin(bytes);
    }

    /// Sends the next part. Returns the status that ends the call instead, or null.
    @Nullable Status part(ByteString part) {
        try {
            Objects.requireNonNull(parts, "a part came before its response").write(part);
            control.flush();
            return null;
        } catch (IOException e) {
            return ErrorMapper.status(e);
        }
    }

    @SuppressWarnings("unchecked") // The call's marshaller accepts what `parse` and `begin` make.
    private void send(Object message) {
        if (!begun) {
            begun = true;
            call.sendHeaders(new Metadata());
        }
        call.sendMessage((A) message);
    }

    private @Nullable Status count(int bytes) {
        release();
        if (bytes <= UNCOUNTED_BYTES_MAX) {
            return null;
        }
        Status refusal = memory.refusalBeyond(DROP_FACTOR, bytes);
        if (refusal != null) {
            return refusal.withDescription(
                    refusal.getDescription()
                            + "; the request was served, but its response was dropped");
        }
        counted = bytes;
        memory.count(bytes);
        return null;
    }

    /// Returns whether the next response may be read from the other node.
    boolean wantsMore() {
        return call.isReady() || (parts == null && !isStream());
    }

    private boolean isStream() {
        return !call.getMethodDescriptor().getType().serverSendsOneMessage();
    }

    /// Notes that the client has read what was sent.
    void writable() {
        if (isStream()) {
            release();
        }
    }

    /// Stops counting the last response.
    void release() {
        if (counted > 0) {
            memory.count(-counted);
            counted = 0;
        }
    }

    /// Ends the call. A response that is incomplete can only be ended by resetting its stream.
    void end(Status status, Metadata trailers) {
        call.close(status, trailers);
        if (parts != null && !status.isOk()) {
            control.reset(false);
        }
    }
}
