package io.lattice.gateway.audit;

import static io.lattice.gateway.audit.LogField.keyValue;

import com.google.protobuf.Message;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerTransportFilter;
import io.grpc.Status;
import io.lattice.gateway.methods.MethodTrait;
import io.lattice.gateway.security.SubjectNames;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A gRPC interceptor that writes the audit log: who made each call, what it requested, and the
/// outcome. It logs one line per call to the logger [#LOGGER], and one more line for each request
/// on a client stream. Read-only calls are logged only if that is configured. The client's identity
/// is determined once per connection. Values and passwords are never logged; see [AuditedFields].
///
/// The line is written synchronously, before the call's status is sent. That always happens on the
/// call's event loop. The threads of consensus also end calls, and must not wait for the file.
public final class AuditLog extends ServerTransportFilter implements ServerInterceptor {
    /// The logger's name.
    public static final String LOGGER = "lattice.audit";

    private static final Logger LOG = LoggerFactory.getLogger(LOGGER);
    private static final Attributes.Key<String> WHO = Attributes.Key.create("lattice-who");
    private static final Context.Key<UserNote> NOTE = Context.key("lattice-audited-user");
    private static final String ANONYMOUS = "anonymous";
    private static final String NO_TENANT = "-";
    private static final String NO_USER = "-";

    private final boolean reads;
    private final RequestIds ids;
    private final TenantNames tenants;
    private final BiPredicate<ServerCall<?, ?>, Metadata> maintenance;
    private final Supplier<Executor> loops;

    /// A callback that receives the user of a call once authentication has identified it.
    @FunctionalInterface
    public interface UserNote {
        /// Records the user's name.
        void user(String name);
    }

    /// Returns the callback that records the user of the call that this thread is handling. The
    /// callback stays valid for the whole call.
    public static UserNote userNote() {
        UserNote note = NOTE.get();
        return note == null ? _ -> {} : note;
    }

    /// Returns a context in which authentication reports the user to the given callback.
    public static Context noting(Context context, UserNote note) {
        return context.withValue(NOTE, note);
    }

    /// Resolves the tenant that a call belongs to.
    @FunctionalInterface
    public interface TenantNames {
        /// Returns the tenant's name, or null if the call has no tenant.
        @Nullable String of(ServerCall<?, ?> call, Metadata headers);
    }

    /// Creates the interceptor.
    ///
    /// @param reads whether read-only calls are logged too
    /// @param maintenance tests whether an administrator looks after a customer, which is always logged
    /// @param loops returns the event loop of the call that is starting
    public AuditLog(
            boolean reads,
            RequestIds ids,
            TenantNames tenants,
            BiPredicate<ServerCall<?, ?>, Metadata> maintenance,
            Supplier<Executor> loops) {
        this.loops = loops;
        this.maintenance = maintenance;
        this.reads = reads;
        this.ids = ids;
        this.tenants = tenants;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        String method = call.getMethodDescriptor().getFullMethodName();
        if (!reads
                && MethodTrait.AUDITED_AS_READ.appliesTo(method)
                && !maintenance.test(call, headers)) {
            return next.startCall(call, headers);
        }
        Entry entry =
                new Entry(
                        method,
                        Objects.requireNonNullElse(call.getAttributes().get(WHO), ANONYMOUS),
                        String.valueOf(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)),
                        Objects.requireNonNullElse(tenants.of(call, headers), NO_TENANT),
                        ids.of(headers));
        boolean streams = !call.getMethodDescriptor().getType().clientSendsOneMessage();
        Executor loop = loops.get();
        ServerCall<Q, R> watched =
                new SimpleForwardingServerCall<>(call) {
                    @Override
                    public void close(Status status, Metadata trailers) {
                        entry.outcome = status.getCode();
                        loop.execute(() -> {
                            entry.end();
                            super.close(status, trailers);
                        });
                    }
                };
        return new SimpleForwardingServerCallListener<>(start(entry, watched, headers, next)) {
            @Override
            public void onMessage(Q message) {
                if (message instanceof Message request) {
                    entry.request = AuditedFields.of(request);
                    if (streams) {
                        entry.write("REQUESTED");
                    }
                }
                super.onMessage(message);
            }

            @Override
            public void onCancel() {
                entry.end();
                super.onCancel();
            }
        };
    }

    /// Starts the call in a context through which authentication reports the user to the entry.
    private static <Q, R> ServerCall.Listener<Q> start(
            Entry entry, ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        Context noting = noting(Context.current(), name -> entry.user = name);
        Context outer = noting.attach();
        try {
            return next.startCall(call, headers);
        } finally {
            noting.detach(outer);
        }
    }

    @Override
    public Attributes transportReady(Attributes transport) {
        return transport.toBuilder().set(WHO, who(transport)).build();
    }

    /// Returns the common name of the client's certificate.
    private static String who(Attributes transport) {
        SSLSession session = transport.get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
        if (session == null) {
            return ANONYMOUS;
        }
        try {
            return session.getPeerCertificates()[0] instanceof X509Certificate certificate
                    ? name(certificate)
                    : ANONYMOUS;
        } catch (SSLPeerUnverifiedException e) {
            // The client presented no certificate.
            return ANONYMOUS;
        }
    }

    private static String name(X509Certificate certificate) {
        List<String> names = SubjectNames.common(certificate);
        return names.isEmpty() ? certificate.getSubjectX500Principal().getName() : names.getFirst();
    }

    /// The audit data of one call. Accessed by the call's event loop and by the thread that
    /// responds.
    private static final class Entry {
        private final String method;
        private final String who;
        private final String from;
        private final String tenant;
        private final String id;
        private volatile String user = NO_USER;
        private volatile String request = "";
        private volatile Status.Code outcome = Status.Code.CANCELLED;
        private boolean ended;

        Entry(String method, String who, String from, String tenant, String id) {
            this.method = method;
            this.who = who;
            this.from = from;
            this.tenant = tenant;
            this.id = id;
        }

        private void end() {
            synchronized (this) {
                if (ended) {
                    return;
                }
                ended = true;
            }
            write(outcome.name());
        }

        private void write(String result) {
            LOG.info(
                    "{} {} {} {} {} {} {} {}",
                    keyValue("who", who),
                    keyValue("user", user),
                    keyValue("from", from),
                    keyValue("tenant", tenant),
                    keyValue("operation", method),
                    keyValue("request", request),
                    keyValue("outcome", result),
                    keyValue("request_id", id));
        }
    }
}
