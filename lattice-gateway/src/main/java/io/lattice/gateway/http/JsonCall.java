package io.lattice.gateway.http;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.admission.FairExecutor;
import io.lattice.gateway.admission.RequestMemory;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.admission.TenantAdmission;
import io.lattice.gateway.json.CallHeaders;
import io.lattice.gateway.json.JsonMethod;
import io.lattice.gateway.json.JsonValues;
import io.lattice.gateway.wire.LongMessage;
import io.lattice.gateway.wire.StreamControl;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.OptionalLong;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Adapts a JSON gateway request to a gRPC [ServerCall] for the interceptors and the service. The
/// call starts when the request headers arrive, so an interceptor can refuse it before any of the
/// body is read.
///
/// A call with a single request parses it when the body is complete. In a streaming call the body
/// is a sequence of requests. Each is delivered as soon as the service asks for it, and no more of
/// the body is read while one is waiting. Buffered bytes count against the [RequestMemory]. A large
/// request is parsed on another thread, because the event loop also serves other clients.
///
/// A request that cannot be parsed ends the call with an error. etcd's gateway differs: it only
/// half-closes the call and leaves the client waiting. The call also fails if the first request, or
/// a later one that has started to arrive, is not complete in time.
///
/// Services may respond from any thread. The listener is notified only on the connection's event
/// loop.
///
/// @param <Q> the request type
/// @param <A> the response type
final class JsonCall<Q, A> extends ServerCall<Q, A> {
    private static final Logger LOG = LoggerFactory.getLogger(JsonCall.class);
    private static final ByteString EMPTY_REQUEST = ByteString.copyFromUtf8("{}");

    /// A body up to this size claims no memory, so small calls succeed even when other requests
    /// have used it up.
    private static final int UNCLAIMED_BYTES_MAX = 4 << 10;

    /// Parsing this much takes a few milliseconds at worst.
    private static final int PARSED_ON_LOOP_BYTES_MAX = 32 << 10;

    private final HttpExchange exchange;
    private final JsonMethod method;
    private final MethodDescriptor<Q, A> descriptor;
    private final ServerMethodDefinition<Q, A> served;
    private final ServerStreamTracer tracer;
    private final FairExecutor parsers;
    private final Attributes attributes;
    private final AtomicBoolean traced = new AtomicBoolean();

    // Confined to the event loop.
    private ServerCall.@Nullable Listener<Q> listener;
    private final JsonValues values = new JsonValues();
    private final RequestMemory.Claim memory;
    private final @Nullable String namedTenant;

    /// A request that has been parsed but not delivered yet.
    private @Nullable Q next;

    /// Whether another thread is to parse the next request.
    private boolean parsing;

    /// The JSON that waits for that thread. It is dropped when the call ends, together with its claim.
    private volatile @Nullable ByteString unparsed;

    /// The size of the JSON of the next request.
    private int nextBytes;

    /// The deadline for completing the current request of a stream. The transport times other
    /// bodies.
    private final Deadline deadline = new Deadline();

    /// The call's deadline, from the client's `grpc-timeout` header.
    private final Deadline timeout = new Deadline();

    private int wanted;
    private boolean first = true;
    private boolean telling;
    private boolean halfClosed;
    private boolean ended;

    /// Whether the listener has been notified of the end of the call.
    private boolean told;

    /// Guards the following fields. Both the service and the event loop can end the call.
    private final Object answering = new Object();

    private @Nullable String only;

    /// Whether the single response is sent incrementally.
    private boolean inParts;

    private boolean begun;
    private boolean closed;

    private volatile boolean cancelled;

    private JsonCall(
            HttpExchange exchange,
            JsonMethod method,
            ServerMethodDefinition<Q, A> served,
            ServerStreamTracer tracer,
            FairExecutor parsers,
            @Nullable String namedTenant) {
        this.parsers = parsers;
        this.exchange = exchange;
        this.method = method;
        this.served = served;
        this.descriptor = served.getMethodDescriptor();
        this.tracer = tracer;
        this.attributes =
                exchange.stream().attributes().toBuilder()
                        .set(StreamControl.OF_CALL, Control::new)
                        .set(CallHeaders.JSON, true)
                        .build();
        this.namedTenant = namedTenant;
        this.memory = RequestMemory.claim(attributes, namedTenant);
    }

    /// Reports the end of the call once. The response and a disconnect can race on two threads.
    private void traceEnd(Status status) {
        if (traced.compareAndSet(false, true)) {
            tracer.streamClosed(status);
        }
    }

    /// Begins the call, on the connection's event loop.
    static <Q, A> void start(
            HttpExchange exchange,
            JsonMethod method,
            ServerMethodDefinition<Q, A> served,
            ServerStreamTracer.Factory tracers,
            FairExecutor parsers) {
        CallHeaders headers;
        try {
            headers = CallHeaders.of(exchange.headers());
        } catch (IllegalArgumentException e) {
            exchange.reply(
                    JsonStatus.reply(Status.INVALID_ARGUMENT.withDescription(e.getMessage())));
            return;
        }
        String name = served.getMethodDescriptor().getFullMethodName();
        Metadata metadata = headers.metadata();
        JsonCall<Q, A> call =
                new JsonCall<>(
                        exchange,
                        method,
                        served,
                        tracers.newServerStreamTracer(name, metadata),
                        parsers,
                        metadata.get(TenantAdmission.TENANT));
        exchange.watch(call.new Client());
        if (headers.timeout() != null) {
            call.timeout.set(exchange.stream().loop(), headers.timeout(), call::timedOut);
        }
        ServerCall.Listener<Q> listener = served.getServerCallHandler().startCall(call, metadata);
        call.listener = listener;
        listener.onReady();
        call.tell();
    }

    /// Delivers as many requests as the service has asked for. Then half-closes the call if the
    /// body has ended, or asks for more of the body.
    private void tell() {
        ServerCall.Listener<Q> told = listener;
        if (told == null || telling) {
            return;
        }
        telling = true;
        while (isOpen() && hasNext() && wanted > 0) {
            Q request = next;
            next = null;
            wanted--;
            if (!method.streamsRequests()) {
                // The parsed request makes a claim of its own.
                memory.release();
            }
            told.onMessage(request);
        }
        telling = false;
        if (!isOpen() || halfClosed || !claimMemory() || next != null || parsing) {
            return;
        }
        if (values.isComplete()) {
            halfClosed = true;
            deadline.clear();
            told.onHalfClose();
        } else {
            if (method.streamsRequests()
                    && !deadline.isSet()
                    && (first || values.heldBytes() > 0)) {
                deadline.set(exchange.stream().loop(), limits().body(), this::tooSlow);
            }
            exchange.more();
        }
    }

    /// Returns whether the call still accepts input from the client.
    private boolean isOpen() {
        synchronized (answering) {
            return !ended && !closed;
        }
    }

    /// Claims memory for what is buffered, or refuses the call and returns false.
    private boolean claimMemory() {
        if (next == null && values.heldBytes() > limits().bodyBytes()) {
            refuse(
                    HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE,
                    Status.RESOURCE_EXHAUSTED.withDescription(
                            RequestBody.tooLargeText(limits().bodyBytes())));
            return false;
        }
        long bytes = values.heldBytes() + (next != null || parsing ? nextBytes : 0);
        Status full = memory.resize(bytes > UNCLAIMED_BYTES_MAX ? bytes : 0);
        if (full != null) {
            refuse(JsonStatus.http(full.getCode()), full);
        }
        return full == null;
    }

    private boolean hasNext() {
        if (next != null || parsing) {
            return next != null;
        }
        ByteString value = method.streamsRequests() ? values.next() : onlyValue();
        if (value == null) {
            return false;
        }
        deadline.clear();
        first = false;
        nextBytes = value.size();
        if (nextBytes <= PARSED_ON_LOOP_BYTES_MAX) {
            accept(parse(value));
        } else {
            parsing = true;
            unparsed = value;
            Tenant tenant = tenant();
            parsers.of(tenant == null ? 0 : tenant.keyspace(), ClientId.of(attributes))
                    .execute(this::parseOffLoop);
        }
        return next != null;
    }

    /// Returns the request, or the status to refuse it with. Runs on any thread.
    private Object parse(ByteString value) {
        try {
            return method.parse(served, value, limits().jsonChars());
        } catch (InvalidProtocolBufferException e) {
            return JsonStatus.unparsable(e);
        } catch (RuntimeException e) {
            LOG.warn(
                    "a request of {} could not be parsed. Only this request has failed. The error is unexpected, so report a bug with this log.",
                    method.name(),
                    e);
            return Status.INTERNAL.withDescription(
                    "lattice: the request could not be parsed. It was not executed. Check its JSON, and if that is valid, report a bug with the node's log.");
        }
    }

    private void parseOffLoop() {
        ByteString value = unparsed;
        unparsed = null;
        if (value == null) {
            return;
        }
        Object result = parse(value);
        later(() -> {
            parsing = false;
            accept(result);
            tell();
        });
    }

    /// Takes the result of [#parse].
    @SuppressWarnings("unchecked") // parsed by the method's own marshaller
    private void accept(Object result) {
        meterExcess(
                nextBytes
                        - (result instanceof MessageLite parsed
                                ? 2L * parsed.getSerializedSize()
                                : 0));
        if (!isOpen()) {
            return;
        }
        if (result instanceof Status refusal) {
            refuse(JsonStatus.http(refusal.getCode()), refusal);
        } else {
            next = (Q) result;
        }
    }

    private @Nullable Tenant tenant() {
        Function<@Nullable String, @Nullable Tenant> tenants =
                attributes.get(TenantAdmission.TENANT_OF);
        return tenants == null ? null : tenants.apply(namedTenant);
    }

    /// Charges JSON that did not become part of a message, such as unknown fields, to the tenant's
    /// byte rate. The message itself is charged like a gRPC message.
    private void meterExcess(long bytes) {
        Tenant tenant = bytes > UNCLAIMED_BYTES_MAX ? tenant() : null;
        if (tenant != null) {
            tenant.meter().used((int) bytes);
        }
    }

    /// Returns the request of a single-request call. As in etcd, only the first object in the body
    /// is used, and an empty body is an empty request.
    private @Nullable ByteString onlyValue() {
        if (!first || !values.isComplete()) {
            return null;
        }
        ByteString value = values.next();
        values.clear();
        return value == null ? EMPTY_REQUEST : value;
    }

    private Limits limits() {
        return exchange.stream().limits();
    }

    private void tooSlow() {
        refuse(
                HttpResponseStatus.REQUEST_TIMEOUT,
                Status.DEADLINE_EXCEEDED.withDescription("lattice: request body timed out"));
    }

    private void timedOut() {
        refuse(
                HttpResponseStatus.GATEWAY_TIMEOUT,
                Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded"));
    }

    /// Ends the call because the client's input is invalid, too large or too slow.
    private void refuse(HttpResponseStatus http, Status status) {
        cancelled = true;
        finish(http, status, !halfClosed);
        end(ServerCall.Listener::onCancel);
    }

    private void end(Consumer<ServerCall.Listener<Q>> last) {
        stop();
        if (!told && listener != null) {
            told = true;
            last.accept(listener);
        }
    }

    /// Stops reading from the client and releases the buffered input.
    private void stop() {
        deadline.clear();
        timeout.clear();
        ended = true;
        next = null;
        unparsed = null;
        values.clear();
        memory.release();
    }

    @Override
    public void request(int count) {
        onLoop(() -> {
            wanted = (int) Math.min(Integer.MAX_VALUE, (long) wanted + count);
            tell();
        });
    }

    @Override
    public void sendHeaders(Metadata headers) {
        // The JSON gateway does not forward response metadata.
    }

    @Override
    public void sendMessage(A message) {
        if (message instanceof LongMessage parts) {
            parts.openJson(new Parts());
            return;
        }
        if (cancelled) {
            return;
        }
        String json;
        try {
            json = method.print(descriptor, message);
        } catch (IOException e) {
            throw new IllegalStateException("a response of " + method.name() + " can't be read", e);
        }
        synchronized (answering) {
            if (closed) {
                return;
            }
            if (method.streamsResponses()) {
                begin(HttpResponseStatus.OK, OptionalLong.empty());
                line("{\"result\":" + json + "}\n");
            } else {
                only = json;
            }
        }
    }

    private void line(String text) {
        exchange.chunk(text.getBytes(StandardCharsets.UTF_8));
    }

    private void begin(HttpResponseStatus status, OptionalLong bodyBytes) {
        if (!begun) {
            begun = true;
            exchange.begin(status, HttpReply.JSON, bodyBytes);
        }
    }

    @Override
    public void close(Status status, Metadata trailers) {
        finish(JsonStatus.http(status.getCode()), status, false);
        // Deferred, because the caller may be in the middle of a listener callback.
        later(this::stop);
    }

    /// Completes the HTTP response with the call's status.
    ///
    /// @param refused whether the request was refused before the service had received all of it
    private void finish(HttpResponseStatus http, Status status, boolean refused) {
        synchronized (answering) {
            if (closed) {
                return;
            }
            closed = true;
            traceEnd(status);
            if (begun && !status.isOk() && (inParts || !exchange.isWritable())) {
                // Abort: a partial response must not look complete, or the client is not reading.
                exchange.breakOff();
                return;
            }
            if (inParts) {
                exchange.end();
                return;
            }
            if (!method.streamsResponses() || (refused && !method.streamsRequests())) {
                String json = only;
                exchange.reply(
                        HttpReply.json(
                                http,
                                status.isOk() && json != null
                                        ? json
                                        : JsonStatus.json(status).toString()));
                return;
            }
            begin(http, OptionalLong.empty());
            if (!status.isOk()) {
                line(JsonStatus.streamError(status) + "\n");
            }
            exchange.end();
        }
    }

    @Override
    public boolean isReady() {
        return !cancelled && exchange.isWritable();
    }

    @Override
    public boolean isCancelled() {
        return cancelled;
    }

    @Override
    public MethodDescriptor<Q, A> getMethodDescriptor() {
        return descriptor;
    }

    @Override
    public Attributes getAttributes() {
        return attributes;
    }

    @Override
    public @Nullable String getAuthority() {
        return exchange.headers().get(HttpHeaderNames.HOST);
    }

    private void onLoop(Runnable part) {
        if (exchange.stream().loop().inEventLoop()) {
            part.run();
        } else {
            later(part);
        }
    }

    private void later(Runnable part) {
        try {
            exchange.stream().loop().execute(part);
        } catch (RejectedExecutionException e) {
            LOG.debug("an event loop has ended, and its calls with it", e);
        }
    }

    /// Receives the single response incrementally.
    private final class Parts implements LongMessage.JsonTarget {
        @Override
        public void begin(long bytes) {
            open(OptionalLong.of(bytes));
        }

        @Override
        public void write(String part) {
            open(OptionalLong.empty());
            line(part);
        }

        private void open(OptionalLong bodyBytes) {
            synchronized (answering) {
                if (!closed) {
                    inParts = true;
                    JsonCall.this.begin(HttpResponseStatus.OK, bodyBytes);
                }
            }
        }
    }

    private final class Control implements StreamControl {
        @Override
        public void flush() {
            // Every write is flushed at once.
        }

        @Override
        public void reset(boolean again) {
            later(() -> {
                if (!told) {
                    exchange.breakOff();
                }
            });
        }
    }

    /// Receives the HTTP exchange's events for this call. Events that a write can trigger
    /// synchronously are deferred, so that the listener runs with no lock held.
    private final class Client implements HttpExchange.Watcher {
        @Override
        public void writable() {
            later(() -> {
                if (listener != null && !ended) {
                    listener.onReady();
                }
            });
        }

        @Override
        public void piece(ByteBuf piece) {
            if (isOpen()) {
                values.add(piece);
                tell();
            }
        }

        @Override
        public void bodyEnd() {
            values.complete();
            tell();
        }

        @Override
        public void left() {
            later(() -> end(ServerCall.Listener::onComplete));
        }

        @Override
        public void gone() {
            cancelled = true;
            traceEnd(Status.CANCELLED);
            later(() -> end(ServerCall.Listener::onCancel));
        }
    }
}
