package io.lattice.gateway.inspect;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.admission.RefusedMessage;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.audit.AuditLog;
import io.lattice.gateway.methods.MethodTrait;
import io.lattice.gateway.methods.ServerFailures;
import io.lattice.gateway.routing.TenantFence;
import io.lattice.gateway.security.ClientName;
import io.lattice.gateway.watch.WatchFrame;
import io.lattice.gateway.wire.ClientAddresses;
import io.lattice.gateway.wire.GoneClients;
import io.lattice.gateway.wire.LongMessage;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// Adds one call to the [LoadMeter]. A call with a single request counts when it ends or first
/// responds, because its user is known only then. The requests of a stream count as they arrive.
///
/// Requests arrive on the event loop, and the service may respond from any thread.
final class MeteredCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
    private static final int NOT_PENDING = -1;

    private final LoadMeter meter;
    private final String tenant = Tenant.current().name();
    private final long beganNanos;

    /// The size of a single request that was not counted yet.
    private final AtomicInteger pendingBytes;

    private volatile String user = "";
    private volatile @Nullable ByteString prefix;

    MeteredCall(ServerCall<Q, A> call, LoadMeter meter) {
        super(call);
        this.meter = meter;
        // A call that fails before its request has arrived counts too.
        this.pendingBytes =
                new AtomicInteger(
                        call.getMethodDescriptor().getType().clientSendsOneMessage()
                                ? 0
                                : NOT_PENDING);
        this.beganNanos = meter.nanos();
    }

    Listener<Q> start(Metadata headers, ServerCallHandler<Q, A> next) {
        AuditLog.UserNote audit = AuditLog.userNote();
        Context noting =
                AuditLog.noting(
                        Context.current(),
                        name -> {
                            user = name;
                            audit.user(name);
                        });
        Context outer = noting.attach();
        try {
            return new Requests(next.startCall(this, headers), headers);
        } finally {
            noting.detach(outer);
        }
    }

    /// Returns this call's row with its request counted, or null if nobody looks.
    private LoadTable.@Nullable Sums row() {
        int requestBytes = pendingBytes.getAndSet(NOT_PENDING);
        LoadTable table = meter.table();
        if (table == null) {
            return null;
        }
        LoadTable.Sums row = table.row(label(this, tenant, user, prefix));
        if (requestBytes != NOT_PENDING) {
            row.addRequest(requestBytes);
        }
        return row;
    }

    static LoadTable.Label label(
            ServerCall<?, ?> call, String tenant, String user, @Nullable ByteString prefix) {
        return new LoadTable.Label(
                tenant,
                ClientId.shortened(
                        Objects.requireNonNullElse(
                                call.getAttributes().get(ClientName.COMMON), "")),
                ClientId.shortened(user),
                ClientAddresses.of(call.getAttributes()),
                String.valueOf(call.getMethodDescriptor().getBareMethodName()),
                prefix);
    }

    @Override
    public void sendMessage(A message) {
        LoadTable.Sums row = row();
        if (row != null) {
            row.addResponse(
                    bytes(message), message instanceof WatchFrame frame ? frame.events() : 0);
        }
        super.sendMessage(message);
    }

    @Override
    public void close(Status status, Metadata trailers) {
        LoadTable.Sums row = row();
        countFailure(row, status.getCode());
        if (row != null && !TenantFence.isLasting(getMethodDescriptor())) {
            row.addTime(meter.nanos() - beganNanos);
        }
        super.close(status, trailers);
    }

    private void countFailure(LoadTable.@Nullable Sums row, Status.Code code) {
        if (row != null
                && ServerFailures.include(
                        code, MethodTrait.UNTIMED.appliesTo(getMethodDescriptor()))) {
            row.addError();
        }
    }

    private static int bytes(Object message) {
        return switch (message) {
            case MessageLite whole -> whole.getSerializedSize();
            case LongMessage inParts -> inParts.length();
            case WatchFrame frame -> frame.bytes();
            case RefusedMessage refused -> refused.bytes();
            default -> 0;
        };
    }

    private final class Requests extends SimpleForwardingServerCallListener<Q> {
        private final Metadata headers;

        Requests(Listener<Q> service, Metadata headers) {
            super(service);
            this.headers = headers;
        }

        @Override
        public void onMessage(Q message) {
            prefix = RequestPrefixes.with(prefix, message);
            if (getMethodDescriptor().getType().clientSendsOneMessage()) {
                pendingBytes.set(bytes(message));
            } else {
                LoadTable.Sums row = row();
                if (row != null) {
                    row.addRequest(bytes(message));
                }
            }
            super.onMessage(message);
        }

        /// Counts a request that its client has given up on.
        @Override
        public void onCancel() {
            if (pendingBytes.get() != NOT_PENDING) {
                countFailure(
                        row(), GoneClients.codeOfCancelled(meter.nanos() - beganNanos, headers));
            }
            super.onCancel();
        }
    }
}
