package io.lattice.server.vitals;

import io.lattice.gateway.inspect.Viewer;
import io.lattice.proto.inspect.Excess;
import io.lattice.proto.inspect.NodeVitals;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// The histories of a node's counters and of its tenants' sizes. A subject that a poll leaves out is
/// forgotten, so there is at most one history for each kind and group or tenant. Thread-safe.
public final class Trends {
    private static final int TENANTS_LISTED_MAX = 100;

    // Guarded by this.
    private final Map<Subject, ExcessWindow> windows = new HashMap<>();
    private final Map<String, FillForecast> quotas = new HashMap<>();
    private long polledSecond;

    private record Subject(Excess.Kind kind, String name) {}

    /// A counter since the node's start; see `Excess`.
    public record Counter(Excess.Kind kind, String subject, long count, long total) {}

    /// How much of its quota a tenant uses.
    public record Usage(long storedBytes, long quotaBytes) {}

    /// Takes the results of a poll.
    ///
    /// @param second the time since the node's start
    public synchronized void observe(
            long second, List<Counter> counters, Map<String, Usage> tenants) {
        Set<Subject> present = new HashSet<>();
        for (Counter counter : counters) {
            Subject subject = new Subject(counter.kind(), counter.subject());
            present.add(subject);
            windows.computeIfAbsent(
                            subject,
                            _ -> new ExcessWindow(subject.kind(), subject.name(), polledSecond))
                    .observe(second, counter.count(), counter.total());
        }
        windows.keySet().retainAll(present);
        quotas.keySet().retainAll(tenants.keySet());
        tenants.forEach((name, usage) ->
                quotas.computeIfAbsent(name, _ -> new FillForecast())
                        .observe(second, usage.storedBytes(), usage.quotaBytes()));
        polledSecond = second;
    }

    /// Adds what a viewer may see.
    public synchronized void addTo(NodeVitals.Builder vitals, Viewer viewer) {
        windows.values().stream()
                .flatMap(window -> window.excess().stream())
                .filter(excess -> isVisible(excess, viewer))
                .sorted(Comparator.comparing(Excess::getKind).thenComparing(Excess::getSubject))
                .limit(TENANTS_LISTED_MAX)
                .forEach(vitals::addExcesses);
        quotas.forEach((tenant, forecast) -> {
            if (viewer.sees(tenant) && vitals.getQuotaSecondsCount() < TENANTS_LISTED_MAX) {
                forecast.secondsLeft()
                        .ifPresent(seconds -> vitals.putQuotaSeconds(tenant, seconds));
            }
        });
    }

    private static boolean isVisible(Excess excess, Viewer viewer) {
        return viewer.isAdministrator()
                || switch (excess.getKind()) {
                    case THROTTLED_CALLS -> viewer.sees(excess.getSubject());
                    case LEADER_CHANGES -> viewer.tenant().group().equals(excess.getSubject());
                    case SLOW_FSYNCS, FSYNC_TIME, SICKNESS -> true;
                    case FAILED_CALLS, FAILED_PUTS, STALE_ROUTING, SLOW_CALLS, UNRECOGNIZED ->
                            false;
                };
    }
}
