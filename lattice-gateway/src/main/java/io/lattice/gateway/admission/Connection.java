package io.lattice.gateway.admission;

import io.lattice.gateway.admission.Tenants.Caller;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Holds the identity of one client connection and caches which tenants the client may use. The
/// cache is recomputed when the manifest (the control plane's description of the tenants) changes.
/// Thread-safe.
final class Connection {
    private final Function<Tenants, Caller> client;
    private final Set<String> identities;
    private final boolean administrator;

    /// The cached result. It is immutable, so a race only causes it to be computed again.
    private @Nullable Settled settled;

    private record Settled(Tenants tenants, Caller caller) {}

    /// Creates the state of a client connection.
    ///
    /// @param client computes the tenants that the client may use; must return the same result for
    ///     the same input
    /// @param identities the identities of its certificate
    /// @param administrator whether the client's certificate is in `admin.identities`
    Connection(Function<Tenants, Caller> client, Set<String> identities, boolean administrator) {
        this.identities = identities;
        this.client = client;
        this.administrator = administrator;
    }

    Set<String> identities() {
        return identities;
    }

    boolean isAdministrator() {
        return administrator;
    }

    Caller caller(Tenants tenants) {
        Settled last = settled;
        if (last == null || last.tenants() != tenants) {
            last = new Settled(tenants, client.apply(tenants));
            settled = last;
        }
        return last.caller();
    }
}
