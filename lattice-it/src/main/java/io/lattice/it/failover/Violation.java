package io.lattice.it.failover;

import java.util.List;

/// A violation of a consistency guarantee, found by a failover test.
///
/// @param evidence the part of the history that shows it
record Violation(Kind kind, String what, List<String> evidence) {
    private static final int SHOWN = 30;

    /// The kind of consistency violation.
    enum Kind {
        LOST,
        DOUBLED,
        STALE,
        DISORDERED,
        DIVERGED,
        FALSE_FAILURE
    }

    Violation {
        evidence = List.copyOf(evidence);
    }

    /// Returns a copy whose description names the tenant.
    Violation of(ClusterTenant tenant) {
        return new Violation(kind, "tenant %s: %s".formatted(tenant.title(), what), evidence);
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder("VIOLATION %s: %s".formatted(kind, what));
        evidence.stream().limit(SHOWN).forEach(line -> text.append("\n    ").append(line));
        if (evidence.size() > SHOWN) {
            text.append("\n    … and %d more".formatted(evidence.size() - SHOWN));
        }
        return text.toString();
    }
}
