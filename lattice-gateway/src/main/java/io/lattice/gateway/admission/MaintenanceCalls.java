package io.lattice.gateway.admission;

import com.google.common.cache.CacheBuilder;
import io.grpc.Status;
import io.lattice.gateway.methods.MethodTrait;
import java.time.Duration;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Logs the calls with which administrators look after customers, and paces the defragmentation that
/// customers ask for, because it flushes a store that they share. Thread-safe.
final class MaintenanceCalls {
    private static final Logger LOG = LoggerFactory.getLogger(MaintenanceCalls.class);
    private static final String DEFRAGMENT = "etcdserverpb.Maintenance/Defragment";

    /// Beyond this number, a call may be treated as the first of its minute.
    private static final int RECENT_MAX = 100_000;

    private final Map<String, Boolean> logged = lastMinute();
    private final Map<String, Boolean> defragmented = lastMinute();

    private static Map<String, Boolean> lastMinute() {
        return CacheBuilder.newBuilder()
                .maximumSize(RECENT_MAX)
                .expireAfterWrite(Duration.ofMinutes(1))
                .<String, Boolean>build()
                .asMap();
    }

    /// Notes a call, and returns the status that refuses it, or null.
    @Nullable Status admit(Admitted call, String method, Tenants now) {
        String tenant = call.tenant().name();
        if (call.looksAfter() && !MethodTrait.NO_TENANT.appliesTo(method)) {
            String line =
                    "administrator %s looks after tenant %s: %s"
                            .formatted(new TreeSet<>(call.client().identities()), tenant, method);
            if (logged.putIfAbsent(line, true) == null) {
                LOG.info("{}", line);
            }
        }
        if (method.equals(DEFRAGMENT)
                && call.rank(now) == Administration.Rank.CLIENT
                && defragmented.putIfAbsent(tenant, true) != null) {
            return Status.RESOURCE_EXHAUSTED.withDescription(
                    "lattice: tenant \"%s\" already requested a defragmentation on this node less than a minute ago. Wait a minute and try again. Administrators have no such limit."
                            .formatted(tenant));
        }
        return null;
    }
}
