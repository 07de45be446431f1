package io.lattice.gateway.admission;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.Status;
import io.lattice.gateway.methods.MethodTrait;
import io.lattice.proto.peer.RelayedAdmission;
import io.lattice.proto.peer.RelayedClient;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The grounds on which a call was assigned to its tenant. They travel with the call, so that it can
/// be checked again by a newer manifest, also on another node. Thread-safe.
public final class Admitted {
    private static final Context.Key<Admitted> KEY = Context.key("lattice-admitted");

    private final Connection connection;
    private final Tenant tenant;
    private final String method;

    /// Whether the call relies on the client being a listed administrator, and not the tenant's client.
    private final boolean maintenance;

    private final boolean looksAfter;

    /// Is set once, before another thread sees the call.
    private ClientId id;

    private Admitted(
            Connection connection, Tenant tenant, String method, boolean maintenance, Tenants now) {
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
    static @Nullable Admitted choose(
            Connection connection, String method, Metadata headers, Tenants now) {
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
        return tenant == null ? null : new Admitted(connection, tenant, method, maintenance, now);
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
        return new Admitted(connection, tenant, call.getMethod(), given.getMaintenance(), now);
    }

    /// Adds these grounds to a call that is relayed.
    public void addTo(RelayedClient.Builder call) {
        call.setClientName(id.name()).setClientHost(id.host());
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
    void identify(Supplier<String> user) {
        id = connection.identify(user);
    }

    public ClientId id() {
        return id;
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
        Status inactive = maintenance ? null : current.refusal();
        return inactive == null
                        && !rights.listedAdministrator()
                        && MethodTrait.CLUSTER_WIDE.appliesTo(method)
                ? rules().refusal(client(), current, now)
                : inactive;
    }
}
