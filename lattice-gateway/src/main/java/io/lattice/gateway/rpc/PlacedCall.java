package io.lattice.gateway.rpc;

import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.admission.Share;
import io.lattice.gateway.wire.ClientAddresses;
import io.lattice.gateway.wire.StreamWarnings;
import io.lattice.proto.etcdserverpb.KVGrpc;

/// Wraps a gRPC call so that it holds a place (one of its tenant's slots for concurrent calls or
/// streams) until the transport and the node's queues have finished with it ([CallPlace]). The call
/// is refused if no place is free. Its
/// latest response, if larger than 1 KiB, counts against the tenant's budget for unread responses
/// ([ResponseMemory]) until the call ends or its stream is writable again. The KV service counts
/// its responses of 64 KiB or more itself.
///
/// A response that already exists cannot wait for memory. If the tenant's unread responses exceed
/// twice its share of the budget, a response larger than 1 KiB is therefore dropped. The call then
/// fails with `RESOURCE_EXHAUSTED`, although its request was served.
///
/// The service may send from any thread, but from only one at a time. The call's listener runs on
/// the event loop.
final class PlacedCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
    /// Responses up to this size are not counted, because the call's slot accounts for them.
    private static final int UNCOUNTED_BYTES_MAX = 1 << 10;

    /// The KV service counts responses of at least this size itself, and cuts off clients that
    /// stall.
    private static final int KV_COUNTED_BYTES_MIN = 64 << 10;

    /// A tenant's responses are dropped above this multiple of its share of the response memory.
    private static final double DROP_FACTOR = 2;

    private final Share places;
    private final CallPlace place;
    private final ResponseMemory.Account memory;
    private volatile boolean dropped;

    // Guarded by this.
    private int unreadBytes;
    private boolean over;

    PlacedCall(ServerCall<Q, A> call, Share places, ResponseMemory.Account memory) {
        super(call);
        this.places = places;
        this.place = new CallPlace(() -> places.release(1));
        this.memory = memory;
    }

    /// Starts the call, or refuses it if the tenant has no free slot.
    Listener<Q> start(Metadata headers, ServerCallHandler<Q, A> next, StreamWarnings warnings) {
        Status refusal = places.takeOrRefuse(1);
        if (refusal != null) {
            if (getMethodDescriptor().getType() != MethodDescriptor.MethodType.UNARY) {
                String address = ClientAddresses.of(getAttributes());
                warnings.streamIsRefused(
                        address.isEmpty() ? ClientId.current().host() : address, places.used());
            }
            close(refusal, new Metadata());
            return new Listener<>() {};
        }
        Context context = place.in(Context.current());
        Context outer = context.attach();
        try {
            return new Ending(next.startCall(this, headers));
        } catch (RuntimeException e) {
            end();
            throw e;
        } finally {
            context.detach(outer);
        }
    }

    @Override
    public void sendMessage(A message) {
        if (dropped) {
            return;
        }
        int bytes = message instanceof MessageLite whole ? whole.getSerializedSize() : 0;
        if (bytes > UNCOUNTED_BYTES_MAX) {
            Status refusal = memory.refusalBeyond(DROP_FACTOR, bytes);
            if (refusal != null) {
                drop(refusal);
                return;
            }
            if (bytes < KV_COUNTED_BYTES_MIN
                    || !KVGrpc.SERVICE_NAME.equals(getMethodDescriptor().getServiceName())) {
                setUnread(bytes);
            }
        }
        super.sendMessage(message);
    }

    private void drop(Status refusal) {
        close(
                refusal.withDescription(
                        refusal.getDescription()
                                + "; the request was served, but its response was dropped"),
                new Metadata());
        dropped = true;
    }

    @Override
    public void close(Status status, Metadata trailers) {
        if (!dropped) {
            super.close(status, trailers);
        }
    }

    /// Sets the unread size. Only the latest message counts, because a stream sends a large message
    /// only after the client has read the previous one.
    private void setUnread(int bytes) {
        int change;
        synchronized (this) {
            int counted = over ? 0 : bytes;
            change = counted - unreadBytes;
            unreadBytes = counted;
        }
        if (change != 0) {
            memory.count(change);
        }
    }

    private void end() {
        synchronized (this) {
            if (over) {
                return;
            }
            over = true;
        }
        place.end();
        setUnread(0);
    }

    private final class Ending extends SimpleForwardingServerCallListener<Q> {
        Ending(Listener<Q> service) {
            super(service);
        }

        @Override
        public void onReady() {
            if (!getMethodDescriptor().getType().serverSendsOneMessage()) {
                setUnread(0);
            }
            super.onReady();
        }

        @Override
        public void onCancel() {
            end();
            super.onCancel();
        }

        /// Reports a cancellation to the service if the call's response was dropped.
        @Override
        public void onComplete() {
            end();
            if (dropped) {
                super.onCancel();
            } else {
                super.onComplete();
            }
        }
    }
}
