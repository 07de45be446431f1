package io.lattice.gateway.admission;

import com.google.common.collect.Sets;
import io.grpc.Status;
import io.lattice.cp.document.NameDistance;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Holds the client of one connection, and caches its rights until the manifest changes. Thread-safe.
final class Connection {
    private final Client client;
    private final Administration rules;

    /// The cached result. It is immutable, so a race only causes it to be computed again.
    private @Nullable Settled settled;

    /// Whether the name in [#id] is a certificate's, and so does not depend on the call.
    private final boolean named;

    private volatile ClientId id;

    private final Consumer<ClientId> seen;

    // Cached like the rights.
    private @Nullable Restricted restricted;
    private @Nullable Login login;

    private record Settled(Tenants tenants, Rights rights) {}

    private record Restricted(
            ClientRestrictions all, ClientId client, @Nullable ClientRestriction own) {}

    /// The user that a tenant's group has found for a token.
    private record Login(int keyspace, String token, String user) {}

    Connection(Client client, Administration rules, ClientId id) {
        this(client, rules, id, _ -> {});
    }

    /// Creates a connection of this node's own client port.
    ///
    /// @param seen is told whenever the connection's client changes
    Connection(Client client, Administration rules, ClientId id, Consumer<ClientId> seen) {
        this.seen = seen;
        this.client = client;
        this.rules = rules;
        this.id = id;
        this.named = !id.name().isEmpty();
    }

    /// Returns the client of the connection's latest call.
    ClientId id() {
        return id;
    }

    /// Returns whether a certificate names the client of all calls.
    boolean isNamed() {
        return named;
    }

    /// Returns the client of a new call that no certificate names.
    ///
    /// @param user the user of the call's token, or an empty string
    ClientId identify(String user) {
        ClientId last = id;
        String name = ClientId.shortened(user);
        if (!name.equals(last.name())) {
            last = new ClientId(name, last.host());
            id = last;
            seen.accept(last);
        }
        return last;
    }

    /// Remembers the user of a token that this node cannot look up.
    void noteUser(Tenant tenant, String token, String user) {
        login = new Login(tenant.keyspace(), token, user);
    }

    /// Returns the user that was last noted if it has this token, or else an empty string.
    String notedUser(Tenant tenant, String token) {
        Login last = login;
        return last != null && last.keyspace() == tenant.keyspace() && last.token().equals(token)
                ? last.user()
                : "";
    }

    /// Returns the restriction of one of the connection's clients, which may have ended, or null.
    @Nullable ClientRestriction restriction(ClientId caller, ClientRestrictions all) {
        Restricted last = restricted;
        if (last == null || last.all() != all || !last.client().equals(caller)) {
            last = new Restricted(all, caller, all.of(caller));
            restricted = last;
        }
        return last.own();
    }

    Client client() {
        return client;
    }

    Administration rules() {
        return rules;
    }

    Rights rights(Tenants tenants) {
        Settled last = settled;
        if (last == null || last.tenants() != tenants) {
            last = new Settled(tenants, Rights.of(client, rules, tenants));
            settled = last;
        }
        return last.rights();
    }

    /// Explains why the client gets no tenant.
    ///
    /// @param name the tenant that its call names, or null
    Status denial(@Nullable String name, Tenants tenants) {
        if (client.kind() == Client.Kind.INSECURE && tenants.requiresTls()) {
            return Status.PERMISSION_DENIED.withDescription(
                    "lattice: this node serves no clients, because the cluster is closed and identifies its tenants by their certificates, but the node's client port has no TLS. Turn on TLS in the node's configuration.");
        }
        String reason = name == null ? whyNoneChosen(tenants) : whyRefused(name, tenants);
        return Status.PERMISSION_DENIED.withDescription("lattice: " + reason);
    }

    private String whyRefused(String name, Tenants tenants) {
        boolean administrator = rights(tenants).listedAdministrator();
        boolean knowsAllNames = administrator || client.kind() == Client.Kind.INSECURE;
        if (knowsAllNames && tenants.named(name) == null) {
            List<String> names = tenants.all().stream().map(Tenant::name).toList();
            return "there is no tenant \"%s\"".formatted(name)
                    + NameDistance.suggestion(name, names);
        }
        if (administrator) {
            return "this client may not use the tenant \"%s\" directly. Use a certificate of that tenant, or maintain it with a lattice command."
                    .formatted(name);
        }
        return "this client may not use the tenant \"%s\". Check the name, and use a certificate of that tenant. To maintain other tenants, an administrator must be named, as `lattice cluster close --admin` does."
                .formatted(name);
    }

    private String whyNoneChosen(Tenants tenants) {
        Rights rights = rights(tenants);
        boolean unlisted = rights.permitted().isEmpty() && !rights.listedAdministrator();
        if (unlisted && client.isIn(tenants.access().reserved())) {
            return "the client certificate belongs to a tenant that exists only in the backup, and not in this cluster. An administrator must restore that tenant, or list the certificate for a tenant with `lattice tenant set NAME --add-identity`.";
        }
        if (unlisted && tenants.revokes(client.identities())) {
            return "the identity of the client certificate has been revoked. Use a certificate whose identity is listed for your tenant. If you are an administrator, check this node's admin.identities.";
        }
        if (unlisted && !rules.isOpen(tenants.access())) {
            return "this client has no certificate that is listed for a tenant, and other clients are refused because %s. Use a listed certificate, or ask an administrator to list yours with `lattice tenant set NAME --add-identity`."
                    .formatted(
                            rules.defaultTenantOpen()
                                    ? "the cluster is closed"
                                    : "tenants.default_tenant_open is false");
        }
        return "no tenant could be chosen for this client. Name a tenant that it may use in the gRPC metadata lattice-tenant, or with --tenant in a lattice command.";
    }

    /// Returns whether the client may learn about all tenants. One without a certificate counts as unlisted.
    boolean seesAllTenants(Tenants tenants) {
        Rights rights =
                client.kind() == Client.Kind.REFUSED
                        ? Rights.of(Client.checked(Set.of(), null), rules, tenants)
                        : rights(tenants);
        return rights.listedAdministrator()
                || rights.permitted().size() == tenants.count()
                || rights.permitted().values().stream()
                        .anyMatch(tenant -> rules.refusal(client, tenant, tenants) == null);
    }

    /// Returns whether the client would lose its tenant if the cluster were closed with these administrators.
    boolean isCutOffBy(Set<String> administrators, Tenants tenants) {
        Administration closed =
                new Administration(Sets.union(rules.identities(), administrators), false);
        return rights(tenants).unnamed() != null
                && Rights.of(client, closed, tenants).unnamed() == null;
    }
}
