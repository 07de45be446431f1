package io.lattice.gateway.auth;

import io.grpc.BindableService;
import io.grpc.ServerInterceptor;
import io.lattice.gateway.admission.Pool;
import io.lattice.gateway.admission.Pools;
import io.lattice.gateway.config.LatticeConfig;
import io.lattice.gateway.config.Limit;
import io.lattice.gateway.raft.GroupHandle;
import io.lattice.gateway.rpc.Headers;
import io.lattice.gateway.rpc.LinearizableGate;
import io.lattice.gateway.rpc.RequestLimits;
import io.lattice.gateway.rpc.WritePacer;
import java.time.Clock;

/// Authentication of one group's tenants: what stands before its services, and the service that manages users.
public final class Authentication {
    private final AuthGate gate;
    private final AuthService service;
    private final Tokens tokens;

    /// @param gate what has to be linearizable has to pass it
    public Authentication(
            GroupHandle node,
            Headers headers,
            LinearizableGate gate,
            RequestLimits limits,
            WritePacer writes,
            LatticeConfig config,
            Passwords passwords,
            Pools pools) {
        this.tokens = tokens(node, config, pools.of(Limit.TOKENS));
        this.gate = new AuthGate(node, gate, tokens, config.auth().certificateUsers());
        this.service =
                new AuthService(
                        node,
                        headers,
                        gate,
                        limits,
                        writes,
                        tokens,
                        passwords,
                        pools.of(Limit.AUTH_BYTES));
    }

    private static Tokens tokens(GroupHandle node, LatticeConfig config, Pool places) {
        LatticeConfig.Auth auth = config.auth();
        if (auth.jwt() != null) {
            return new SignedTokens(
                    auth.jwt(),
                    auth.tokenTtl(),
                    config.tenants().defaultTenant(),
                    Clock.systemUTC());
        }
        SimpleTokens simple = new SimpleTokens(auth.tokenTtl(), System::nanoTime, places);
        node.tellOfTokens(simple);
        return simple;
    }

    /// Goes before all services of the group.
    public ServerInterceptor gate() {
        return gate;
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

    /// etcdserverpb.Auth.
    public BindableService service() {
        return service;
    }
}
