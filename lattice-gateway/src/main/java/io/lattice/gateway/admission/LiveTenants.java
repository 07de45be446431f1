package io.lattice.gateway.admission;

import io.lattice.cp.manifest.ManifestSource;
import java.util.function.Supplier;

/// Supplies the tenants of the latest manifest (the control plane's description of the tenants and
/// their policies). Code that calls [#get] for each request sees a policy change from the next
/// request on.
///
/// Thread-safe; [#get] costs one volatile read.
public final class LiveTenants implements Supplier<Tenants> {
    private final ManifestSource source;
    private final String defaultTenant;
    private volatile Tenants current;

    /// Creates a supplier that starts with the source's current manifest.
    ///
    /// @param defaultTenant the tenant of calls that name none, if the manifest has it
    public LiveTenants(ManifestSource source, String defaultTenant) {
        this.source = source;
        this.defaultTenant = defaultTenant;
        this.current = new Tenants(source.current(), defaultTenant, null);
    }

    /// Reloads the tenants from the source's current manifest. Their usage counters carry over.
    public synchronized void refresh() {
        current = new Tenants(source.current(), defaultTenant, current);
    }

    @Override
    public Tenants get() {
        return current;
    }
}
