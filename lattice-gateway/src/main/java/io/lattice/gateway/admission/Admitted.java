package io.lattice.gateway.admission;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.lattice.gateway.methods.MethodTrait;
import io.lattice.gateway.wire.AuthToken;
import io.lattice.proto.peer.RelayedAdmission;
import io.lattice.proto.peer.RelayedClient;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The grounds on which a call was assigned to its tenant. They travel with the call, so that it can
/// be checked again by a newer manifest, also on another node. Thread-safe.
public final class Admitted {
    private static final Context.Key<Admitted> KEY = Context.key("lattice-admitted");

    private final Connection connection;
    private final Tenant tenant;
    private final String method;
    private final CallTrace trace = new CallTrace(System.nanoTime());

    /// Whether the call relies on the client being a listed administrator, and not the tenant's client.
    private final boolean maintenance;

    private final boolean looksAfter;

    /// Is set once, before another thread sees the call.
    private ClientId id;

    /// The client whose limit or block applies. It is null while the user of the call's token is
    /// unknown, because this node lags behind the login or is no member of the tenant's group.
    private volatile @Nullable ClientId caller;

    private final Supplier<Tenants> tenants;

    private Admitted(
            Connection connection,
            Tenant tenant,
            String method,
            boolean maintenance,
            Tenants now,
            Supplier<Tenants> tenants) {
        this.tenants = tenants;
        this.connection = connection;
        this.id = connection.id();
        this.tenant = tenant;
        this.method = method;
        this.maintenance = maintenance;
        Tenant usual = now.defaultTenant();
        this.looksAfter =
                maintenance
                        && (usual == null ? now.count() > 1 : !usual.name().equals(tenant.name()));
    }

    /// Assigns a call to a tenant, or returns null if the client may use none that matches.
    ///
    /// @param tenants supplies the tenants later in the call
    static @Nullable Admitted choose(
            Connection connection,
            String method,
            Metadata headers,
            Tenants now,
            Supplier<Tenants> tenants) {
        String name = headers.get(TenantAdmission.TENANT);
        Rights rights = connection.rights(now);
        Tenant tenant = rights.choose(name);
        boolean maintenance =
                rights.listedAdministrator()
                        && (MethodTrait.MAINTAINS.appliesTo(method)
                                || (name != null
                                        && "true"
                                                .equals(headers.get(TenantAdmission.MAINTENANCE))));
        if (tenant == null && maintenance) {
            tenant =
                    name != null
                            ? now.named(name)
                            : now.atServerName(connection.client().serverName());
            if (tenant == null && name == null && MethodTrait.NO_TENANT.appliesTo(method)) {
                tenant = now.any();
            }
        }
        return tenant == null
                ? null
                : new Admitted(connection, tenant, method, maintenance, now, tenants);
    }

    /// Returns the grounds on which another node has admitted a call that it relays.
    public static Admitted relayed(RelayedClient call, Tenant tenant, Tenants now) {
        RelayedAdmission given = call.getAdmission();
        ClientId id = new ClientId(call.getClientName(), call.getClientHost());
        Connection connection =
                call.hasAdmission()
                        ? new Connection(
                                Client.checked(
                                        Set.copyOf(given.getIdentitiesList()),
                                        given.getServerName()),
                                new Administration(
                                        Set.copyOf(given.getAdministratorsList()),
                                        given.getDefaultTenantOpen()),
                                id)
                        : new Connection(Client.INSECURE, Administration.DEFAULT, id);
        Admitted admitted =
                new Admitted(
                        connection,
                        tenant,
                        call.getMethod(),
                        given.getMaintenance(),
                        now,
                        () -> now);
        admitted.caller = connection.isNamed() ? id : null;
        return admitted;
    }

    /// Adds these grounds to a call that is relayed.
    public void addTo(RelayedClient.Builder call) {
        ClientId known = Objects.requireNonNullElse(caller, id);
        call.setClientName(known.name()).setClientHost(known.host());
        if (client().kind() == Client.Kind.CHECKED) {
            call.getAdmissionBuilder()
                    .addAllIdentities(client().identities())
                    .setServerName(client().serverName())
                    .addAllAdministrators(rules().identities())
                    .setDefaultTenantOpen(rules().defaultTenantOpen())
                    .setMaintenance(maintenance);
        }
    }

    /// Returns the grounds of the call that this thread is handling.
    public static Admitted current() {
        return Objects.requireNonNull(KEY.get(), "a call that was not admitted reached a service");
    }

    /// Returns those grounds, or null if the thread works for the node itself.
    public static @Nullable Admitted ifAny() {
        return KEY.get();
    }

    /// Returns `context` with these grounds as the current ones.
    public Context in(Context context) {
        return context.withValue(KEY, this);
    }

    /// Names the client after the user of its token, unless its certificate names it.
    ///
    /// @param users returns the user of a call's token, an empty string if it is unknown, or null if the
    ///     tenant has no users
    void identify(Metadata headers, BiFunction<Tenant, Metadata, @Nullable String> users) {
        if (!connection.isNamed()) {
            String token = AuthToken.of(headers);
            String user = token == null ? null : users.apply(tenant, headers);
            if (token != null && "".equals(user)) {
                user = connection.notedUser(tenant, token);
            }
            id = connection.identify(Objects.requireNonNullElse(user, ""));
            if ("".equals(user)) {
                return;
            }
        }
        caller = id;
    }

    /// Returns whether the call's limit or block depends on a user that is still unknown.
    public boolean awaitsUser() {
        return caller == null;
    }

    /// Takes up the user that the tenant's group has found, also for the connection's further calls.
    void noteUser(String token, String user) {
        if (awaitsUser()) {
            connection.noteUser(tenant, token, user);
            caller = connection.identify(user);
        }
    }

    /// Counts a call that has awaited its user. Closes it and returns true if that client's limit or
    /// block refuses it.
    ///
    /// @param user empty if the tenant has authentication disabled
    public boolean refuseAs(String user, ServerCall<?, ?> call) {
        caller = new ClientId(user, id.host());
        ClientRestriction restriction = restriction(tenants.get());
        return restriction != null && restriction.refuse(call);
    }

    /// Returns the limit or block that applies to the call now, or null.
    @Nullable ClientRestriction restriction(Tenants now) {
        ClientRestrictions all = now.restrictedClients();
        ClientId known = all.isEmpty() ? null : caller;
        ClientRestriction found = known == null ? null : connection.restriction(known, all);
        return found == null || ClientRestrictions.hasEnded(found.rule()) || administers(now)
                ? null
                : found;
    }

    /// An administrator may share its name and its host with a restricted client, and must still be
    /// able to log in, to look at the cluster and to lift the restriction.
    private boolean administers(Tenants now) {
        return maintenance
                || ((MethodTrait.REPAIRS.appliesTo(method)
                                || MethodTrait.DIAGNOSIS.appliesTo(method)
                                || MethodTrait.CLUSTER_WIDE.appliesTo(method))
                        && rank(now) != Administration.Rank.CLIENT);
    }

    /// Returns the meter of the client's current restriction, or null if it has none.
    public @Nullable TenantMeter clientMeter() {
        ClientRestriction restriction = restriction(tenants.get());
        return restriction == null ? null : restriction.meter();
    }

    public ClientId id() {
        return id;
    }

    public CallTrace trace() {
        return trace;
    }

    public Client client() {
        return connection.client();
    }

    /// Returns the configured rules of the node that the client has called.
    public Administration rules() {
        return connection.rules();
    }

    Tenant tenant() {
        return tenant;
    }

    /// Returns whether this thread handles a call with which a listed administrator maintains a tenant.
    public static boolean isMaintenance() {
        Admitted admitted = ifAny();
        return admitted != null && admitted.maintenance;
    }

    /// Returns whether a listed administrator looks after a customer. The default tenant is the
    /// administrators' own, so its users and its quota apply to them.
    public boolean looksAfter() {
        return looksAfter;
    }

    /// Returns whether the call administers several tenants although no list names its client for that.
    public boolean administersUnlisted(Tenants now) {
        return !maintenance && now.count() > 1 && MethodTrait.CLUSTER_WIDE.appliesTo(method);
    }

    /// Returns whether the client would not get this tenant under another server name.
    boolean dependsOnServerName(Tenants now) {
        Tenant addressed = now.atServerName(client().serverName());
        return addressed != null
                && addressed.name().equals(tenant.name())
                && !addressed.equals(
                        Rights.of(Client.checked(client().identities(), null), rules(), now)
                                .unnamed());
    }

    /// Returns the standing of the client.
    public Administration.Rank rank(Tenants now) {
        if (connection.rights(now).listedAdministrator()) {
            return Administration.Rank.LISTED;
        }
        return rules().refusal(client(), tenant, now) == null
                ? Administration.Rank.ADMINISTRATOR
                : Administration.Rank.CLIENT;
    }

    /// Returns the status with which these tenants refuse the call, or null if it may continue.
    public @Nullable Status refusal(Tenants now) {
        Rights rights = connection.rights(now);
        Tenant current = now.named(tenant.name());
        if (current == null
                || !(maintenance
                        ? rights.listedAdministrator()
                        : rights.permitted().containsKey(tenant.name()))) {
            return connection.denial(tenant.name(), now);
        }
        ClientRestriction restriction = restriction(now);
        if (restriction != null && restriction.block() != null) {
            return restriction.block();
        }
        Status inactive = maintenance ? null : current.refusal();
        return inactive == null
                        && !rights.listedAdministrator()
                        && MethodTrait.CLUSTER_WIDE.appliesTo(method)
                ? rules().refusal(client(), current, now)
                : inactive;
    }
}
