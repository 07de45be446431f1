package io.lattice.gateway.health;

import com.google.common.collect.ImmutableList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Runs the checks behind etcd's `/livez` and `/readyz` endpoints and counts their results.
/// Thread-safe; never blocks.
public final class HealthChecks {
    private final NodeHealth node;
    private final Map<Probe, Map<Check, Count>> counts = new EnumMap<>(Probe.class);
    private final Count health = new Count();

    /// An individual health check. `toString` returns etcd's name for it.
    public enum Check {
        DATA_CORRUPTION,
        SERIALIZABLE_READ,
        LINEARIZABLE_READ,
        NON_LEARNER;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /// A health endpoint, `/livez` or `/readyz`, with the checks that it runs.
    public enum Probe {
        LIVEZ(Check.SERIALIZABLE_READ),
        READYZ(Check.values());

        private final ImmutableList<Check> checks;

        Probe(Check... checks) {
            this.checks = ImmutableList.copyOf(checks);
        }

        /// Returns the checks of this probe.
        public List<Check> checks() {
            return checks;
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /// Counts how often a check passed and failed, and records its last result.
    public static final class Count {
        private final LongAdder passed = new LongAdder();
        private final LongAdder failed = new LongAdder();
        private volatile boolean lastPassed;

        private void add(boolean pass) {
            (pass ? passed : failed).increment();
            lastPassed = pass;
        }

        public long passed() {
            return passed.sum();
        }

        public long failed() {
            return failed.sum();
        }

        public boolean lastPassed() {
            return lastPassed;
        }
    }

    /// Creates the checks for a node.
    ///
    /// @param node the node to check
    public HealthChecks(NodeHealth node) {
        this.node = node;
        for (Probe probe : Probe.values()) {
            Map<Check, Count> ofProbe = new EnumMap<>(Check.class);
            probe.checks().forEach(check -> ofProbe.put(check, new Count()));
            counts.put(probe, ofProbe);
        }
    }

    /// Runs checks one after the other.
    ///
    /// @param checks a subset of the probe's checks
    /// @param result receives each check's failure reason, or an empty string if it passed; called
    ///     once, on any thread
    public void run(Probe probe, Collection<Check> checks, Consumer<Map<Check, String>> result) {
        run(probe, checks.iterator(), new EnumMap<>(Check.class), result);
    }

    private void run(
            Probe probe,
            Iterator<Check> left,
            Map<Check, String> ended,
            Consumer<Map<Check, String>> result) {
        if (!left.hasNext()) {
            result.accept(ended);
            return;
        }
        Check check = left.next();
        run(
                check,
                failure -> {
                    ended.put(check, failure == null ? "" : failure);
                    count(probe, check).add(failure == null);
                    run(probe, left, ended, result);
                });
    }

    private void run(Check check, Consumer<@Nullable String> result) {
        switch (check) {
            case DATA_CORRUPTION ->
                    result.accept(
                            node.alarms().contains("CORRUPT") ? "alarm activated: CORRUPT" : null);
            case SERIALIZABLE_READ -> node.read(false, result);
            case LINEARIZABLE_READ -> {
                if (node.hasLeader()) {
                    node.read(true, result);
                } else {
                    result.accept("etcdserver: no leader");
                }
            }
            case NON_LEARNER -> result.accept(node.learns() ? "not supported for learner" : null);
        }
    }

    /// Counts a response of `/health`, which runs its own checks.
    public void countHealth(boolean healthy) {
        health.add(healthy);
    }

    /// Returns the counts of `/health` responses.
    public Count health() {
        return health;
    }

    /// Returns the result counts of one check of a probe.
    public Count count(Probe probe, Check check) {
        Count count = counts.getOrDefault(probe, Map.of()).get(check);
        if (count == null) {
            throw new IllegalArgumentException(
                    "unknown health check %s: the checks of %s are %s"
                            .formatted(check, probe, probe.checks()));
        }
        return count;
    }
}
