package io.lattice.gateway.admission;

import io.lattice.cp.manifest.Manifest;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

/// Supplies the tenants of the latest manifest (the control plane's description of the tenants and
/// their policies). Code that calls [#get] for each request sees a policy change from the next
/// request on.
///
/// A group's log may show a move before the manifest does. The tenant is then routed by that move
/// until the manifest has caught up.
///
/// Thread-safe; [#get] costs one volatile read.
public final class LiveTenants implements Supplier<Tenants> {
    private final Supplier<Manifest> source;
    private final String defaultTenant;

    /// Orders the reloads. The source may block, so event loops must not wait for this lock.
    private final Object reloading = new Object();

    private volatile Manifest manifest;
    private volatile Tenants current;

    /// The moves that the manifest does not show yet, by tenant. Guarded by this.
    private final Map<String, Moved> moves = new HashMap<>();

    /// The manifest without those moves. Guarded by this.
    private Manifest latest;

    private record Moved(String group, long epoch) {}

    /// Creates a supplier that starts with the source's current manifest.
    ///
    /// @param defaultTenant the tenant of calls that name none, if the manifest has it
    public LiveTenants(Supplier<Manifest> source, String defaultTenant) {
        this.source = source;
        this.defaultTenant = defaultTenant;
        this.latest = source.get();
        this.manifest = latest;
        this.current = new Tenants(manifest, defaultTenant, null);
    }

    /// Reloads the tenants from the source's current manifest. Their usage counters carry over.
    public void refresh() {
        synchronized (reloading) {
            takeUp(source.get());
        }
    }

    private synchronized void takeUp(Manifest next) {
        AccessLog.changes(latest, next);
        latest = next;
        Map<String, Manifest.Tenant> moved = new HashMap<>();
        moves.forEach((name, move) -> {
            Manifest.Tenant known = latest.tenants().get(name);
            if (known != null
                    && known.stay().since() < move.epoch
                    && latest.groups().containsKey(move.group)) {
                moved.put(name, known.movedTo(move.group, move.epoch));
            }
        });
        moves.keySet().retainAll(moved.keySet());
        manifest = moved.isEmpty() ? latest : latest.withTenants(moved);
        current = new Tenants(manifest, defaultTenant, current);
    }

    /// Records that a group has released a tenant to another one.
    ///
    /// @param epoch the routing epoch of the move
    public synchronized void noteMove(String name, String group, long epoch) {
        Manifest.Tenant known = latest.tenants().get(name);
        Moved noted = moves.get(name);
        if (known != null
                && known.stay().since() < epoch
                && (noted == null || noted.epoch < epoch)) {
            moves.put(name, new Moved(group, epoch));
            takeUp(latest);
        }
    }

    /// Returns the manifest of the current tenants, which includes the noted moves.
    public Manifest manifest() {
        return manifest;
    }

    @Override
    public Tenants get() {
        return current;
    }
}
