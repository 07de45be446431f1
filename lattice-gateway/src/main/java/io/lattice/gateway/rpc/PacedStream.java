package io.lattice.gateway.rpc;

import com.google.protobuf.MessageLite;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.lattice.gateway.admission.Admitted;
import io.lattice.gateway.admission.RefusedMessage;
import io.lattice.gateway.admission.Share;
import io.lattice.gateway.admission.TenantMeter;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Wraps a client-streaming call and counts its messages against the tenant's rate limit. While the
/// tenant is over the limit, the stream reads no further messages, so that flow control applies
/// backpressure to the client. Refusing a message instead would end all watchers or keepalives on
/// the stream. Keepalives count against a separate rate, which grows with the tenant's number of
/// leases.
///
/// A limit on the stream's client works in the same way, except that it never delays keepalives.
///
/// The service may request messages from any thread. The call's listener runs on the event loop.
final class PacedStream<Q, A> extends SimpleForwardingServerCall<Q, A> {
    /// How soon a paused stream notices that its limit was raised or lifted.
    private static final long RECHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Admitted admitted = Admitted.current();
    private final Supplier<TenantMeter> meter;
    private final Share leases;
    private final boolean keepAlives;
    private final ScheduledExecutorService loop;

    // Guarded by this.
    private int deferred;
    private @Nullable Future<?> timer;
    private boolean over;

    /// Wraps a call. Must be called on the call's event loop.
    ///
    /// @param leases the tenant's lease count, which determines its allowed rate of keepalives
    PacedStream(ServerCall<Q, A> call, Supplier<TenantMeter> meter, Share leases) {
        super(call);
        this.meter = meter;
        this.leases = leases;
        this.keepAlives =
                LeaseGrpc.SERVICE_NAME.equals(call.getMethodDescriptor().getServiceName());
        this.loop = CallLoop.current();
    }

    Listener<Q> start(Metadata headers, ServerCallHandler<Q, A> next) {
        return new Counting(next.startCall(this, headers));
    }

    @Override
    public void request(int count) {
        long pauseNanos = pauseNanos();
        if (pauseNanos == 0) {
            super.request(count);
            return;
        }
        synchronized (this) {
            deferred += count;
            if (timer == null) {
                pause(pauseNanos);
            }
        }
    }

    private long pauseNanos() {
        if (keepAlives) {
            return meter.get().keepAlivePauseNanos();
        }
        TenantMeter client = admitted.clientMeter();
        return Math.max(meter.get().pauseNanos(), client == null ? 0 : client.pauseNanos());
    }

    private synchronized void pause(long nanos) {
        if (!over) {
            long step = Math.min(nanos, RECHECK_NANOS);
            timer = loop.schedule(() -> resume(nanos - step), step, TimeUnit.NANOSECONDS);
        }
    }

    /// Requests the deferred messages once the pause is over. It never makes the pause longer,
    /// because many streams would then wake up for each token.
    private void resume(long remainingNanos) {
        long pauseNanos = remainingNanos == 0 ? 0 : Math.min(remainingNanos, pauseNanos());
        if (pauseNanos > 0) {
            pause(pauseNanos);
            return;
        }
        int count;
        synchronized (this) {
            count = deferred;
            deferred = 0;
            timer = null;
        }
        super.request(count);
    }

    private synchronized void end() {
        over = true;
        if (timer != null) {
            timer.cancel(false);
        }
    }

    private final class Counting extends SimpleForwardingServerCallListener<Q> {
        Counting(Listener<Q> service) {
            super(service);
        }

        @Override
        public void onMessage(Q message) {
            count(meter.get(), message);
            TenantMeter client = keepAlives ? null : admitted.clientMeter();
            if (client != null) {
                count(client, message);
            }
            super.onMessage(message);
        }

        private void count(TenantMeter current, Q message) {
            if (current.isLimited()) {
                if (keepAlives) {
                    current.countKeepAlive(leases.used());
                } else {
                    current.countMessage(
                            message instanceof MessageLite whole ? whole.getSerializedSize() : 0);
                }
                if (message instanceof RefusedMessage refused) {
                    current.used(refused.bytes());
                }
            }
        }

        @Override
        public void onCancel() {
            end();
            super.onCancel();
        }

        @Override
        public void onComplete() {
            end();
            super.onComplete();
        }
    }
}
