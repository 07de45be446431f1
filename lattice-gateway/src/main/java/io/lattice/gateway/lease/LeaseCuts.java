package io.lattice.gateway.lease;

import io.lattice.statemachine.metrics.Count;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reports the leases that get a shorter TTL than they ask for. Many clients ignore the granted TTL,
/// so only the operator can notice that their keys will vanish early. Every cut is counted, and one
/// a minute is logged. Thread-safe.
final class LeaseCuts {
    private static final Logger LOG = LoggerFactory.getLogger(LeaseCuts.class);
    private static final long WARNING_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final LongSupplier nanoClock;

    // Guarded by this.
    private long warnedNanos;

    LeaseCuts(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.warnedNanos = nanoClock.getAsLong() - WARNING_PAUSE_NANOS;
    }

    /// Reports a request whose TTL is cut to its tenant's maximum.
    void report(String tenant, long askedSeconds, long grantedSeconds) {
        Count.LEASES_CUT.increment();
        if (takeWarning()) {
            LOG.warn(
                    "a client of tenant {} asked for a lease TTL of {} s but got the maximum of {} s, so its keys may expire earlier than it expects. To allow longer leases, raise lease_ttl_max_ms or run `lattice tenant set NAME --lease-ttl-max`. The metric lattice_lease_ttl_cuts_total counts all shortened leases.",
                    tenant,
                    askedSeconds,
                    grantedSeconds);
        }
    }

    private synchronized boolean takeWarning() {
        long now = nanoClock.getAsLong();
        if (now - warnedNanos < WARNING_PAUSE_NANOS) {
            return false;
        }
        warnedNanos = now;
        return true;
    }
}
