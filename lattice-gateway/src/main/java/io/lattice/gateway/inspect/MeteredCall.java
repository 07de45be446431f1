package io.lattice.gateway.inspect;

import com.google.common.base.Ascii;
import com.google.protobuf.AbstractMessage;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.lattice.gateway.admission.CallTrace;
import io.lattice.gateway.admission.RefusedMessage;
import io.lattice.gateway.audit.AuditedFields;
import io.lattice.gateway.methods.ServerFailures;
import io.lattice.gateway.watch.WatchFrame;
import io.lattice.gateway.wire.GoneClients;
import io.lattice.gateway.wire.LongMessage;
import io.lattice.proto.inspect.StageTime.Stage;
import org.jspecify.annotations.Nullable;

/// Times a call with a single request, and adds it to the [LoadMeter] when its response has left or its client has gone.
///
/// The call begins and ends on the event loop. The service responds from any thread, before the end unless the client has gone.
final class MeteredCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
    /// A larger request may be slow to arrive. It is not kept, because it would outlast its claim on the node's memory.
    private static final int SMALL_BYTES_MAX = 16 << 10;

    private static final int REQUEST_CHARS_MAX = 1_000;
    private static final int ERROR_CHARS_MAX = 80;

    private final Metadata headers;
    private final LoadMeter.CallSource source;
    private final LoadMeter meter;
    private final CallTrace trace = CallTrace.current();
    private @Nullable Message smallRequest;
    private String largeRequest = "";
    private @Nullable ByteString prefix;
    private long receivedBytes;
    private long sentBytes;
    private Status status = Status.CANCELLED;

    MeteredCall(
            ServerCall<Q, A> call, Metadata headers, LoadMeter.CallSource source, LoadMeter meter) {
        super(call);
        this.headers = headers;
        this.source = source;
        this.meter = meter;
    }

    Listener<Q> start(ServerCallHandler<Q, A> next) {
        return new SimpleForwardingServerCallListener<>(next.startCall(this, headers)) {
            @Override
            public void onMessage(Q message) {
                receive(message);
                super.onMessage(message);
            }

            @Override
            public void onComplete() {
                super.onComplete();
                end(false);
            }

            @Override
            public void onCancel() {
                // Before the service responds to the cancellation.
                try {
                    end(true);
                } finally {
                    super.onCancel();
                }
            }
        };
    }

    private void receive(Q message) {
        prefix = RequestPrefixes.with(null, message);
        receivedBytes = bytes(message);
        if (message instanceof AbstractMessage request) {
            if (receivedBytes <= SMALL_BYTES_MAX) {
                smallRequest = request;
            } else {
                largeRequest = describe(request);
                trace.continueIn(Stage.SENDING);
                trace.enter(Stage.EXECUTING);
            }
        }
    }

    private static String describe(Message request) {
        return Ascii.truncate(AuditedFields.of(request), REQUEST_CHARS_MAX, "…");
    }

    @Override
    public void sendMessage(A message) {
        sentBytes += bytes(message);
        super.sendMessage(message);
    }

    @Override
    public void close(Status ended, Metadata trailers) {
        status = ended;
        trace.enter(Stage.SENDING);
        super.close(ended, trailers);
    }

    private void end(boolean cancelled) {
        trace.enter(Stage.SENDING);
        long nanos = trace.elapsedNanos();
        // A client may leave as soon as it has an error.
        Status outcome =
                cancelled && (status.isOk() || status.getCode() == Status.Code.CANCELLED)
                        ? GoneClients.codeOfCancelled(nanos, headers).toStatus()
                        : status;
        boolean slow = meter.slow().isSlow(nanos);
        LoadTable.Label label = source.label(trace.user(), prefix);
        LoadTable.Sums row = meter.table().row(label, receivedBytes + sentBytes);
        row.addCall(receivedBytes, sentBytes, trace, slow);
        countFailure(row, outcome, false);
        if (slow) {
            meter.slow()
                    .log(
                            new SlowRequests.SlowCall(
                                    getMethodDescriptor().getFullMethodName(),
                                    label,
                                    headers,
                                    outcome.getCode(),
                                    receivedBytes,
                                    sentBytes,
                                    trace,
                                    () ->
                                            smallRequest == null
                                                    ? largeRequest
                                                    : describe(smallRequest)));
        }
    }

    /// Counts a status if it is a failure. Only etcd's texts are kept, because others may quote names.
    static void countFailure(LoadTable.Sums row, Status status, boolean untimed) {
        boolean ofServer = ServerFailures.include(status.getCode(), untimed);
        if (ofServer || status.getCode() == Status.Code.RESOURCE_EXHAUSTED) {
            String text = String.valueOf(status.getDescription());
            row.addFailure(
                    ofServer,
                    text.startsWith("etcdserver: ")
                            ? Ascii.truncate(text, ERROR_CHARS_MAX, "…")
                            : status.getCode().name());
        }
    }

    static int bytes(Object message) {
        return switch (message) {
            // A class is much quicker to test for than an interface.
            case AbstractMessage whole -> whole.getSerializedSize();
            case LongMessage inParts -> inParts.length();
            case WatchFrame frame -> frame.bytes();
            case RefusedMessage refused -> refused.bytes();
            default -> 0;
        };
    }
}
