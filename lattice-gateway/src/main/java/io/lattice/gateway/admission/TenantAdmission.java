package io.lattice.gateway.admission;

import com.google.protobuf.Any;
import com.google.protobuf.Duration;
import com.google.protobuf.MessageLite;
import com.google.rpc.QuotaFailure;
import com.google.rpc.RetryInfo;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerTransportFilter;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import io.lattice.gateway.wire.LongMessage;
import java.security.cert.X509Certificate;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// Gives each call its tenant and holds the tenant to its quota.
///
/// Who a connection is is settled once, when its handshake is done; which tenants that is for, once for each manifest. A call
/// only chooses among them. What a call may not use and what doesn't exist are answered alike.
///
/// Every call counts as one request when its head arrives, except LeaseKeepAlive, without which a
/// tenant that is over its quota would lose its leases too. Bytes are those of the requests and
/// responses of calls with one request, except snapshots: a tenant that is saved would get nothing
/// else for long. The messages of a client's streams are paced in `rpc`.
///
/// Thread-safe. Runs on the event loops.
public final class TenantAdmission extends ServerTransportFilter implements ServerInterceptor {
    /// Names a tenant that the caller may use.
    public static final Metadata.Key<String> TENANT =
            Metadata.Key.of("lattice-tenant", Metadata.ASCII_STRING_MARSHALLER);

    /// Tells the transport which tenant a connection's call belongs to, given the value of
    /// [#TENANT] or null. The function returns null if the connection may not use that tenant.
    public static final Attributes.Key<Function<@Nullable String, @Nullable Tenant>> TENANT_OF =
            Attributes.Key.create("lattice-tenant-of");

    /// Names the tenants against whose share a connection counts. It is absent where connections have
    /// no shares: without TLS, and on a node with one tenant.
    public static final Attributes.Key<String> CONNECTION_OWNER =
            Attributes.Key.create("lattice-connection-owner");

    private static final Attributes.Key<Connection> CONNECTION =
            Attributes.Key.create("lattice-connection");

    private static final Metadata.Key<com.google.rpc.Status> STATUS_DETAILS =
            Metadata.Key.of(
                    "grpc-status-details-bin",
                    ProtoUtils.metadataMarshaller(com.google.rpc.Status.getDefaultInstance()));

    private static final String TOO_MANY_REQUESTS = "etcdserver: too many requests";

    /// Asked by what has no tenant.
    private static final String HEALTH_SERVICE = "grpc.health.v1.Health";

    private static final Set<String> UNCOUNTED = Set.of("etcdserverpb.Lease/LeaseKeepAlive");
    private static final String SNAPSHOT = "etcdserverpb.Maintenance/Snapshot";

    private final Supplier<Tenants> tenants;
    private final EpochCheck epochs;
    private final PlainText plainText;
    private final boolean anonymous;
    private final Administration administration;

    /// Which tenants a connection without TLS may use.
    public enum PlainText {
        ALL,
        /// Those of a client that no tenant lists.
        UNLISTED,
        NONE
    }

    /// Admits calls of these tenants with the default [Administration].
    public TenantAdmission(
            Supplier<Tenants> tenants, EpochCheck epochs, PlainText plainText, boolean anonymous) {
        this(tenants, epochs, plainText, anonymous, Administration.DEFAULT);
    }

    /// Admits calls of these tenants.
    ///
    /// @param tenants asked anew for each call
    /// @param epochs looks at the routing epoch of each call, before the quota does
    /// @param anonymous whether a client with TLS needs no certificate: then it is as one that no tenant lists
    public TenantAdmission(
            Supplier<Tenants> tenants,
            EpochCheck epochs,
            PlainText plainText,
            boolean anonymous,
            Administration administration) {
        this.administration = administration;
        this.tenants = tenants;
        this.epochs = epochs;
        this.plainText = plainText;
        this.anonymous = anonymous;
    }

    @Override
    public Attributes transportReady(Attributes transport) {
        Connection connection = connection(transport);
        Attributes.Builder settled =
                transport.toBuilder()
                        .set(CONNECTION, connection)
                        .set(TENANT_OF, name -> connection.caller(tenants.get()).choose(name));
        Tenants now = tenants.get();
        if (now.count() > 1 && transport.get(Grpc.TRANSPORT_ATTR_SSL_SESSION) != null) {
            settled.set(CONNECTION_OWNER, connection.caller(now).describe());
        }
        return settled.build();
    }

    private Connection connection(Attributes transport) {
        SSLSession session = transport.get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
        if (session == null) {
            return switch (plainText) {
                case ALL -> new Connection(Tenants::insecure, false);
                case UNLISTED -> certified(Set.of(), null);
                case NONE -> uncertified();
            };
        }
        String serverName = serverName(session);
        try {
            if (session.getPeerCertificates()[0] instanceof X509Certificate certificate) {
                return certified(ClientIdentities.of(certificate), serverName);
            }
            return uncertified();
        } catch (SSLPeerUnverifiedException e) {
            return anonymous ? certified(Set.of(), serverName) : uncertified();
        }
    }

    private Connection certified(Set<String> identities, @Nullable String serverName) {
        boolean administrator = administration.lists(identities);
        boolean defaultOpen = administrator || administration.defaultTenantOpen();
        return new Connection(
                now -> now.certified(identities, serverName, defaultOpen), administrator);
    }

    private static Connection uncertified() {
        return new Connection(Tenants::uncertified, false);
    }

    private static @Nullable String serverName(SSLSession session) {
        if (session instanceof ExtendedSSLSession extended) {
            for (SNIServerName name : extended.getRequestedServerNames()) {
                if (name instanceof SNIHostName host) {
                    return host.getAsciiName();
                }
            }
        }
        return null;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        var method = call.getMethodDescriptor();
        if (HEALTH_SERVICE.equals(method.getServiceName())) {
            return next.startCall(call, headers);
        }
        String name = headers.get(TENANT);
        Tenants now = tenants.get();
        Tenant tenant = choose(call, name, now);
        if (tenant == null) {
            return refuse(call, denied(name).asRuntimeException());
        }
        StatusRuntimeException outdated = epochs.refusal(tenant.name(), headers);
        if (outdated != null) {
            return refuse(call, outdated);
        }
        Status unserved = refusal(call, tenant, now);
        if (unserved != null) {
            return refuse(call, unserved.asRuntimeException());
        }
        TenantMeter meter = tenant.meter();
        boolean counts = !UNCOUNTED.contains(method.getFullMethodName());
        boolean unary = method.getType().clientSendsOneMessage();
        if (counts) {
            long waitNanos = meter.admit(0);
            if (waitNanos > 0) {
                return refuseOverQuota(call, tenant, waitNanos);
            }
        }
        boolean countsBytes =
                counts
                        && unary
                        && meter.countsBytes()
                        && !method.getFullMethodName().equals(SNAPSHOT);
        ServerCall<Q, R> counted = countsBytes ? new CountedCall<>(call, meter) : call;
        Context context = tenant.in(Context.current());
        Context outer = context.attach();
        try {
            ServerCall.Listener<Q> service = next.startCall(counted, headers);
            return new Listener<>(
                    service,
                    call,
                    context,
                    countsBytes ? meter : null,
                    access(call, name, tenant, now));
        } finally {
            context.detach(outer);
        }
    }

    /// The name of the tenant that a call belongs to, null if it has none or may not use the one that it names.
    public @Nullable String tenantName(ServerCall<?, ?> call, Metadata headers) {
        Tenant tenant = choose(call, headers.get(TENANT), tenants.get());
        return tenant == null ? null : tenant.name();
    }

    /// Returns a check of whether the call that is beginning on this thread has lost its tenant. The
    /// check returns the status to end the call with, or null while the call may go on.
    public Supplier<@Nullable Status> access(ServerCall<?, ?> call, Metadata headers) {
        return access(call, headers.get(TENANT), Tenant.current(), null);
    }

    /// @param admittedBy the tenants that need no further check
    private Supplier<@Nullable Status> access(
            ServerCall<?, ?> call,
            @Nullable String name,
            Tenant admitted,
            @Nullable Tenants admittedBy) {
        return () -> {
            Tenants now = tenants.get();
            if (now == admittedBy) {
                return null;
            }
            Tenant tenant = choose(call, name == null ? admitted.name() : name, now);
            if (tenant == null) {
                return denied(admitted.name());
            }
            return tenant.group().equals(admitted.group())
                    ? refusal(call, tenant, now)
                    : admitted.elsewhere();
        };
    }

    /// Administrators may name any tenant in the calls that are theirs, since a call reaches a group
    /// and a keyspace only through a tenant.
    private static @Nullable Tenant choose(
            ServerCall<?, ?> call, @Nullable String name, Tenants now) {
        Connection connection = connectionOf(call);
        return name != null && connection.isAdministrator() && isAdministration(call)
                ? now.named(name)
                : connection.caller(now).choose(name);
    }

    private @Nullable Status refusal(ServerCall<?, ?> call, Tenant tenant, Tenants now) {
        Status inactive = tenant.refusal();
        return inactive == null && isAdministration(call)
                ? administration.refusal(connectionOf(call).isAdministrator(), tenant, now)
                : inactive;
    }

    private static boolean isAdministration(ServerCall<?, ?> call) {
        return Administration.covers(call.getMethodDescriptor().getFullMethodName());
    }

    private static Connection connectionOf(ServerCall<?, ?> call) {
        return Objects.requireNonNull(
                call.getAttributes().get(CONNECTION), "a call of a connection that was not let in");
    }

    private Status denied(@Nullable String name) {
        if (name == null && !administration.defaultTenantOpen()) {
            return Status.PERMISSION_DENIED.withDescription(
                    "lattice: this client must have a certificate that a tenant lists (tenants.default_tenant_open is false), and name one in the metadata lattice-tenant if several do");
        }
        return Status.PERMISSION_DENIED.withDescription(
                name == null
                        ? "lattice: this client must name a tenant that it may use in the metadata"
                                + " lattice-tenant"
                        : "lattice: this client may not use the tenant \"" + name + "\"");
    }

    private static <Q> ServerCall.Listener<Q> refuse(
            ServerCall<Q, ?> call, StatusRuntimeException why) {
        Metadata trailers = why.getTrailers();
        call.close(why.getStatus(), trailers == null ? new Metadata() : trailers);
        return new ServerCall.Listener<>() {};
    }

    /// Clients match etcd's exact text, so the time to wait and the keys are in the details. No
    /// exception is made, because its stack trace would cost more than the rest of the refusal.
    private static <Q> ServerCall.Listener<Q> refuseOverQuota(
            ServerCall<Q, ?> call, Tenant tenant, long waitNanos) {
        QuotaFailure.Violation.Builder rate =
                QuotaFailure.Violation.newBuilder()
                        .setSubject("tenant:" + tenant.name())
                        .setDescription(
                                "allowed %d requests (qps_limit) and %d bytes (bytes_limit) a second; 0 is unlimited"
                                        .formatted(
                                                tenant.quota().requestsPerSecond(),
                                                tenant.quota().bytesPerSecond()));
        Duration delay =
                Duration.newBuilder()
                        .setSeconds(TimeUnit.NANOSECONDS.toSeconds(waitNanos))
                        .setNanos((int) (waitNanos % TimeUnit.SECONDS.toNanos(1)))
                        .build();
        Metadata trailers = new Metadata();
        trailers.put(
                STATUS_DETAILS,
                com.google.rpc.Status.newBuilder()
                        .setCode(Status.Code.RESOURCE_EXHAUSTED.value())
                        .setMessage(TOO_MANY_REQUESTS)
                        .addDetails(Any.pack(RetryInfo.newBuilder().setRetryDelay(delay).build()))
                        .addDetails(Any.pack(QuotaFailure.newBuilder().addViolations(rate).build()))
                        .build());
        call.close(Status.RESOURCE_EXHAUSTED.withDescription(TOO_MANY_REQUESTS), trailers);
        return new ServerCall.Listener<>() {};
    }

    /// Counts the bytes of responses.
    private static final class CountedCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
        private final TenantMeter meter;

        CountedCall(ServerCall<Q, R> call, TenantMeter meter) {
            super(call);
            this.meter = meter;
        }

        @Override
        public void sendMessage(R message) {
            meter.used(size(message));
            super.sendMessage(message);
        }
    }

    private static int size(Object message) {
        return switch (message) {
            case MessageLite whole -> whole.getSerializedSize();
            case LongMessage inParts -> inParts.length();
            case RefusedMessage refused -> refused.bytes();
            default -> 0;
        };
    }

    /// Has the service take the call with its tenant, and counts the bytes of its request.
    private static final class Listener<Q> extends RefusableListener<Q> {
        private final ServerCall<Q, ?> call;
        private final @Nullable TenantMeter meter;
        private final Supplier<@Nullable Status> access;

        /// @param meter null if the bytes don't count
        Listener(
                ServerCall.Listener<Q> service,
                ServerCall<Q, ?> call,
                Context context,
                @Nullable TenantMeter meter,
                Supplier<@Nullable Status> access) {
            super(service, context);
            this.call = call;
            this.meter = meter;
            this.access = access;
        }

        @Override
        public void onMessage(Q message) {
            if (meter != null) {
                meter.used(size(message));
            }
            super.onMessage(message);
        }

        /// A client can complete a request long after its head was admitted.
        @Override
        public void onHalfClose() {
            Status lost =
                    call.getMethodDescriptor().getType() == MethodDescriptor.MethodType.UNARY
                                    && !isRefused()
                            ? access.get()
                            : null;
            if (lost == null) {
                super.onHalfClose();
            } else {
                refuse();
                call.close(lost, new Metadata());
            }
        }
    }
}
