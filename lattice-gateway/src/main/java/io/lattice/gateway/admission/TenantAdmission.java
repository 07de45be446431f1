package io.lattice.gateway.admission;

import com.google.protobuf.MessageLite;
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
import io.lattice.gateway.audit.AuditLog;
import io.lattice.gateway.methods.MethodTrait;
import io.lattice.gateway.security.ClientName;
import io.lattice.gateway.wire.AuthToken;
import io.lattice.gateway.wire.ClientAddresses;
import io.lattice.gateway.wire.LongMessage;
import java.security.cert.X509Certificate;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// A gRPC interceptor that assigns each call to a tenant and enforces the tenant's rate quota. It
/// also refuses a call if its tenant is inactive, if its routing is outdated ([EpochCheck]), or if
/// it is administrative and the client is no administrator ([Administration]). Calls of gRPC's
/// health service have no tenant and bypass all of this.
///
/// A connection's identity is determined once, after its handshake. The tenants that it may use are
/// computed once per manifest (the control plane's description of the tenants), and each call only
/// selects one of them. A forbidden tenant and a nonexistent tenant produce the same error.
///
/// The quota limits requests per second and bytes per second. A call counts as one request when its
/// headers arrive. LeaseKeepAlive is exempt, because a tenant over its quota would otherwise lose
/// its leases too. The byte quota counts the requests and responses of calls with a single request.
/// Snapshot is exempt, because saving one would block the tenant's other calls for a long time. The
/// `rpc` package throttles the messages of client streams.
///
/// An administrator can also limit or block a single client ([ClientRestriction]). A limit counts the
/// same requests and bytes as a quota.
///
/// Thread-safe. Runs on the event loops.
public final class TenantAdmission extends ServerTransportFilter implements ServerInterceptor {
    /// The metadata key with which a client selects one of the tenants that it may use.
    public static final Metadata.Key<String> TENANT =
            Metadata.Key.of("lattice-tenant", Metadata.ASCII_STRING_MARSHALLER);

    /// With the value `true`, a listed administrator may make any call for the tenant that it names.
    public static final Metadata.Key<String> MAINTENANCE =
            Metadata.Key.of("lattice-maintenance", Metadata.ASCII_STRING_MARSHALLER);

    /// A connection attribute with which the transport finds the tenant of a call. The function
    /// takes the value of [#TENANT] or null. It returns null if the connection may not use that
    /// tenant.
    public static final Attributes.Key<Function<@Nullable String, @Nullable Tenant>> TENANT_OF =
            Attributes.Key.create("lattice-tenant-of");

    /// A connection attribute that names the tenant which the client selects without [#TENANT]. It is
    /// absent if there is none.
    public static final Attributes.Key<String> OWN_TENANT =
            Attributes.Key.create("lattice-own-tenant");

    /// A connection attribute that names the tenants whose share of the connection limit this
    /// connection counts against. It is absent where that limit is not divided: without TLS, and on
    /// a node with one tenant.
    public static final Attributes.Key<String> CONNECTION_OWNER =
            Attributes.Key.create("lattice-connection-owner");

    /// A connection attribute that tests whether the client may now read what concerns all tenants, such as the metrics.
    public static final Attributes.Key<BooleanSupplier> SEES_ALL_TENANTS =
            Attributes.Key.create("lattice-sees-all-tenants");

    /// A connection attribute that supplies the client of the connection's latest call.
    public static final Attributes.Key<Supplier<ClientId>> CLIENT_OF =
            Attributes.Key.create("lattice-client-of");

    private static final Attributes.Key<Connection> CONNECTION =
            Attributes.Key.create("lattice-connection");

    /// The gRPC health service, whose callers need no tenant.
    private static final String HEALTH_SERVICE = "grpc.health.v1.Health";

    private final Supplier<Tenants> tenants;
    private final EpochCheck epochs;
    private final PlainText plainText;
    private final boolean anonymous;
    private final Administration administration;
    private final Set<Connection> connections = ConcurrentHashMap.newKeySet();
    private final MaintenanceCalls maintenance = new MaintenanceCalls();
    private final RecentClients recent = new RecentClients();
    private volatile Refusals refusals = (_, _, _) -> {};
    private volatile BiFunction<Tenant, Metadata, @Nullable String> users = (_, _) -> "";

    /// Counts the calls that a rate quota, or a client's limit or block, refuses. It must not block.
    @FunctionalInterface
    public interface Refusals {
        void count(Tenant tenant, ClientId client, ServerCall<?, ?> call);
    }

    /// Which tenants a connection without TLS may use.
    public enum PlainText {
        ALL,
        /// The same tenants as a client whose certificate no tenant lists.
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
    /// @param tenants supplies the current tenants; queried for each call
    /// @param epochs checks the routing epoch of each call, before the quota is checked
    /// @param anonymous whether a TLS client may omit its certificate. Such a client is treated
    ///     like one that no tenant lists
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

    public void countRefusalsBy(Refusals counter) {
        refusals = counter;
    }

    /// Sets the function that returns the user of a call's token, see [Admitted#identify]. It must not block.
    public void findUsersBy(BiFunction<Tenant, Metadata, @Nullable String> lookup) {
        users = lookup;
    }

    /// Expects [ClientName] to have seen the connection.
    @Override
    public Attributes transportReady(Attributes transport) {
        ClientId id =
                ClientId.at(
                        Objects.requireNonNullElse(transport.get(ClientName.COMMON), ""),
                        ClientAddresses.of(transport));
        Connection connection = new Connection(client(transport), administration, id, recent::add);
        Attributes.Builder settled =
                transport.toBuilder()
                        .set(CONNECTION, connection)
                        .set(CLIENT_OF, connection::id)
                        .set(SEES_ALL_TENANTS, () -> connection.seesAllTenants(tenants.get()))
                        .set(TENANT_OF, name -> charged(connection, name));
        Tenants now = tenants.get();
        if (now.count() > 1 && transport.get(Grpc.TRANSPORT_ATTR_SSL_SESSION) != null) {
            settled.set(CONNECTION_OWNER, connection.rights(now).describe());
        }
        Tenant own = connection.rights(now).choose(null);
        if (own != null) {
            settled.set(OWN_TENANT, own.name());
        }
        connections.add(connection);
        return settled.build();
    }

    @Override
    public void transportTerminated(@Nullable Attributes transport) {
        Connection connection = transport == null ? null : transport.get(CONNECTION);
        if (connection != null) {
            recent.add(connection.id());
            connections.remove(connection);
        }
    }

    /// Returns the connected clients and some recent ones. A client may appear more than once.
    public Stream<ClientId> knownClients() {
        return Stream.concat(connections.stream().map(Connection::id), recent.all().stream());
    }

    /// Returns the connected clients that would lose their tenant if the cluster were closed with these administrators.
    public Stream<Client> cutOffBy(Set<String> administrators) {
        Tenants now = tenants.get();
        return connections.stream()
                .filter(connection -> connection.isCutOffBy(administrators, now))
                .map(Connection::client);
    }

    /// Returns the tenant whose share holds a request while it arrives.
    private @Nullable Tenant charged(Connection connection, @Nullable String name) {
        Tenants now = tenants.get();
        Rights rights = connection.rights(now);
        Tenant tenant = rights.choose(name);
        return tenant == null && rights.listedAdministrator() ? now.any() : tenant;
    }

    private Client client(Attributes transport) {
        SSLSession session = transport.get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
        if (session == null) {
            return switch (plainText) {
                case ALL -> Client.INSECURE;
                case UNLISTED -> Client.checked(Set.of(), null);
                case NONE -> Client.REFUSED;
            };
        }
        String serverName = serverName(session);
        try {
            return session.getPeerCertificates()[0] instanceof X509Certificate certificate
                    ? Client.checked(ClientIdentities.of(certificate), serverName)
                    : Client.REFUSED;
        } catch (SSLPeerUnverifiedException e) {
            return anonymous ? Client.checked(Set.of(), serverName) : Client.REFUSED;
        }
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
        Tenants now = tenants.get();
        Admitted admitted = choose(call, headers, now);
        if (admitted == null) {
            return refuse(
                    call, connectionOf(call).denial(headers.get(TENANT), now).asRuntimeException());
        }
        Tenant tenant = admitted.tenant();
        admitted.identify(headers, users);
        // This comes first, so that the refused calls do not use up the tenant's quota.
        ClientRestriction restriction = admitted.restriction(now);
        if (restriction != null && restriction.refuse(call)) {
            refusals.count(tenant, admitted.id(), call);
            return new ServerCall.Listener<>() {};
        }
        StatusRuntimeException outdated = epochs.refusal(tenant.name(), headers);
        if (outdated != null) {
            return refuse(call, outdated);
        }
        Status unserved = admitted.refusal(now);
        if (unserved == null) {
            unserved = maintenance.admit(admitted, method.getFullMethodName(), now);
        }
        if (unserved != null) {
            return refuse(call, unserved.asRuntimeException());
        }
        TenantMeter meter = tenant.meter();
        boolean counts =
                !admitted.looksAfter()
                        && !MethodTrait.FREE_CALL.appliesTo(method)
                        && !(meter.isLimited()
                                && MethodTrait.DIAGNOSIS.appliesTo(method)
                                && meter.admitDiagnosis());
        long waitNanos = counts ? meter.admit(0) : 0;
        if (waitNanos > 0) {
            refusals.count(tenant, admitted.id(), call);
            overQuota(tenant).close(call, waitNanos);
            return new ServerCall.Listener<>() {};
        }
        IntConsumer bytes =
                byteCounter(
                        method,
                        counts ? meter : null,
                        restriction == null ? null : restriction.meter());
        ServerCall<Q, R> counted = bytes == null ? call : new CountedCall<>(call, bytes);
        Context context = admitted.in(tenant.in(Context.current()));
        if (admitted.awaitsUser()) {
            context = notingUser(context, admitted, Objects.requireNonNull(AuthToken.of(headers)));
        }
        Context outer = context.attach();
        try {
            ServerCall.Listener<Q> service = next.startCall(counted, headers);
            return new Listener<>(
                    service,
                    call,
                    context,
                    bytes,
                    () -> tenants.get() == now ? null : admitted.refusal(tenants.get()));
        } finally {
            context.detach(outer);
        }
    }

    /// Returns what charges a call's bytes to its tenant and its client, or null if neither counts them.
    private static @Nullable IntConsumer byteCounter(
            MethodDescriptor<?, ?> method,
            @Nullable TenantMeter tenant,
            @Nullable TenantMeter client) {
        IntConsumer counter = tenant != null && tenant.countsBytes() ? tenant::used : null;
        if (client != null && client.countsBytes()) {
            counter = counter == null ? client::used : counter.andThen(client::used);
        }
        return counter != null
                        && method.getType().clientSendsOneMessage()
                        && !MethodTrait.FREE_BYTES.appliesTo(method)
                ? counter
                : null;
    }

    /// Returns a context through which the tenant's group tells the call who its user is.
    private static Context notingUser(Context context, Admitted admitted, String token) {
        AuditLog.UserNote audit = AuditLog.userNote();
        return AuditLog.noting(
                context,
                user -> {
                    admitted.noteUser(token, user);
                    audit.user(user);
                });
    }

    /// Returns the name of the call's tenant, or null if the call has no tenant or names one that
    /// it may not use.
    public @Nullable String tenantName(ServerCall<?, ?> call, Metadata headers) {
        Admitted admitted = choose(call, headers, tenants.get());
        return admitted == null ? null : admitted.tenant().name();
    }

    /// Returns whether a call is that of an administrator who looks after a customer.
    public boolean isMaintenance(ServerCall<?, ?> call, Metadata headers) {
        Tenants now = tenants.get();
        Admitted admitted = choose(call, headers, now);
        return admitted != null && admitted.looksAfter();
    }

    /// Returns the standing of the client whose call is starting on this thread.
    public Administration.Rank rank() {
        return Admitted.current().rank(tenants.get());
    }

    /// Returns a check for whether the call that is starting on this thread has since lost access
    /// to its tenant. The check returns the status to end the call with, or null if the call may
    /// continue.
    public Supplier<@Nullable Status> access() {
        Admitted admitted = Admitted.current();
        return () -> admitted.refusal(tenants.get());
    }

    private @Nullable Admitted choose(ServerCall<?, ?> call, Metadata headers, Tenants now) {
        return Admitted.choose(
                connectionOf(call),
                call.getMethodDescriptor().getFullMethodName(),
                headers,
                now,
                tenants);
    }

    private static Connection connectionOf(ServerCall<?, ?> call) {
        return Objects.requireNonNull(
                call.getAttributes().get(CONNECTION), "a call of a connection that was not let in");
    }

    private static <Q> ServerCall.Listener<Q> refuse(
            ServerCall<Q, ?> call, StatusRuntimeException why) {
        Metadata trailers = why.getTrailers();
        call.close(why.getStatus(), trailers == null ? new Metadata() : trailers);
        return new ServerCall.Listener<>() {};
    }

    private static RateRefusal overQuota(Tenant tenant) {
        return new RateRefusal(
                "tenant:" + tenant.name(),
                "the tenant is limited to %d requests (qps_limit) and %d bytes (bytes_limit) per second, where 0 means unlimited"
                        .formatted(
                                tenant.quota().requestsPerSecond(),
                                tenant.quota().bytesPerSecond()));
    }

    /// A call wrapper that charges response bytes.
    private static final class CountedCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
        private final IntConsumer bytes;

        CountedCall(ServerCall<Q, R> call, IntConsumer bytes) {
            super(call);
            this.bytes = bytes;
        }

        @Override
        public void sendMessage(R message) {
            bytes.accept(size(message));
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

    /// A call listener that runs the service in the tenant's context and charges request bytes.
    private static final class Listener<Q> extends RefusableListener<Q> {
        private final ServerCall<Q, ?> call;
        private final @Nullable IntConsumer bytes;
        private final Supplier<@Nullable Status> access;

        /// Wraps a service's listener.
        ///
        /// @param bytes charges them, or is null if they are not counted
        Listener(
                ServerCall.Listener<Q> service,
                ServerCall<Q, ?> call,
                Context context,
                @Nullable IntConsumer bytes,
                Supplier<@Nullable Status> access) {
            super(service, context);
            this.call = call;
            this.bytes = bytes;
            this.access = access;
        }

        @Override
        public void onMessage(Q message) {
            if (bytes != null) {
                bytes.accept(size(message));
            }
            super.onMessage(message);
        }

        /// Checks access again, because a client can complete a request long after its headers were
        /// admitted.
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
