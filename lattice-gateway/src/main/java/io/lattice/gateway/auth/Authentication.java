package io.lattice.gateway.auth;

import io.grpc.BindableService;
import io.grpc.Metadata;
import io.grpc.ServerInterceptor;
import io.lattice.gateway.admission.Limit;
import io.lattice.gateway.admission.Pool;
import io.lattice.gateway.admission.Pools;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.rpc.Headers;
import io.lattice.gateway.rpc.LinearizableGate;
import io.lattice.gateway.rpc.RequestLimits;
import io.lattice.gateway.rpc.WritePacer;
import io.lattice.gateway.security.TokenKeys;
import io.lattice.gateway.wire.AuthToken;
import io.lattice.proto.peer.TokenHolder;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.auth.Requester;
import java.time.Clock;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// Assembles authentication for the tenants of one Raft group: the interceptor in front of the
/// group's services, the token provider, and the Auth service that manages users and roles.
public final class Authentication {
    private final GroupHandle group;
    private final AuthGate gate;
    private final AuthService service;
    private final Tokens tokens;

    /// The configuration of authentication.
    ///
    /// @param certificateUsers whether a client certificate's common name identifies a user
    /// @param lockoutCheck whether a change of users that locks its caller out is refused
    /// @param jwt the keys of signed tokens, or null for simple tokens
    /// @param defaultTenant the tenant of a signed token that names none
    public record Settings(
            Duration tokenTtl,
            boolean certificateUsers,
            boolean lockoutCheck,
            @Nullable TokenKeys jwt,
            String defaultTenant) {}

    /// Sets up authentication for a Raft group.
    ///
    /// @param gate the read barrier for operations that must be linearizable
    public Authentication(
            GroupHandle group,
            Headers headers,
            LinearizableGate gate,
            RequestLimits limits,
            WritePacer writes,
            Settings settings,
            Passwords passwords,
            Pools pools) {
        this.group = group;
        this.tokens = tokens(group, settings, pools.of(Limit.TOKENS));
        this.gate = new AuthGate(group, gate, tokens, settings.certificateUsers());
        this.service =
                new AuthService(
                        group,
                        headers,
                        gate,
                        limits,
                        writes,
                        tokens,
                        passwords,
                        pools.of(Limit.AUTH_BYTES),
                        // Whoever has the key of signed tokens needs no password.
                        settings.lockoutCheck() && settings.jwt() == null);
    }

    private static Tokens tokens(GroupHandle group, Settings settings, Pool places) {

        if (settings.jwt() != null) {
            return new SignedTokens(
                    settings.jwt(),
                    settings.tokenTtl(),
                    settings.defaultTenant(),
                    Clock.systemUTC());
        }
        SimpleTokens simple = new SimpleTokens(settings.tokenTtl(), System::nanoTime, places);
        group.tellOfTokens(simple);
        return simple;
    }

    /// Returns the interceptor that must run before all services of the group.
    public ServerInterceptor gate() {
        return gate;
    }

    /// Implements [TokenWitness#holder].
    public @Nullable TokenHolder holder(Metadata headers) {
        Tenant tenant = Tenant.current();
        String token = AuthToken.of(headers);
        Requester found =
                token != null && tokens instanceof SimpleTokens
                        ? tokens.find(tenant, token, group.auth(tenant.keyspace()).revision())
                        : null;
        return found == null
                ? null
                : TokenHolder.newBuilder()
                        .setUser(found.name())
                        .setAuthRevision(found.revision())
                        .build();
    }

    /// Returns the user of a call's token, or an empty string if it has none that is valid here.
    /// Returns null if the tenant has authentication disabled, so that tokens mean nothing.
    public @Nullable String user(Tenant tenant, Metadata headers) {
        String token = AuthToken.of(headers);
        if (token == null) {
            return "";
        }
        AuthState auth = group.auth(tenant.keyspace());
        if (!auth.enabled()) {
            return null;
        }
        Requester found = tokens.find(tenant, token, auth.revision());
        return found == null ? "" : found.name();
    }

    /// Ends the idle streams whose users have lost access. Must be called periodically.
    public void endDenied() {
        gate.endDenied();
    }

    /// Releases the tokens of a group that leaves the node.
    public void stop() {
        if (tokens instanceof SimpleTokens simple) {
            simple.lost();
        }
    }

    /// Returns the `etcdserverpb.Auth` service.
    public BindableService service() {
        return service;
    }
}
