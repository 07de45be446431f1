package io.lattice.server.admin;

import java.time.Instant;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/// Remembers when this node last saw the import into each tenant go on. A standby's data cannot tell
/// that, because it also stands still while its source is idle. Only the member that serves an
/// importer's call learns of it, so readers take the latest time of all members. Thread-safe.
public final class ImportProgress {
    private final long startedSecond = Instant.now().getEpochSecond();
    private final Map<String, Long> seconds = new ConcurrentHashMap<>();
    private final Predicate<String> isTenant;

    ImportProgress(Predicate<String> isTenant) {
        this.isTenant = isTenant;
    }

    /// Notes that a tenant has imported something, or has all that its source has.
    void note(String tenant) {
        if (seconds.put(tenant, Instant.now().getEpochSecond()) == null) {
            seconds.keySet().removeIf(isTenant.negate());
        }
    }

    /// Returns the time of a tenant's last progress, or of this node's start if it has seen none.
    public long lastSecond(String tenant) {
        return seconds.getOrDefault(tenant, startedSecond);
    }
}
