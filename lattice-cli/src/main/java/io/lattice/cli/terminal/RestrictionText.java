package io.lattice.cli.terminal;

import io.lattice.proto.admin.RestrictionStatus;
import io.lattice.server.time.Durations;
import java.time.Duration;
import java.util.StringJoiner;

/// Describes a client's limit or block.
public final class RestrictionText {
    private RestrictionText() {}

    /// Returns a text such as `blocked for 10m`.
    public static String of(RestrictionStatus restriction) {
        if (restriction.getBlocked()) {
            return "blocked for " + remaining(restriction);
        }
        return "limited to %s on each node for %s"
                .formatted(rates(restriction), remaining(restriction));
    }

    /// Returns the rates of a limit, such as `100 requests/s and 1 MiB/s`.
    public static String rates(RestrictionStatus limit) {
        StringJoiner rates = new StringJoiner(" and ");
        if (limit.getRequestsPerSecond() > 0) {
            rates.add(Table.count(limit.getRequestsPerSecond()) + " requests/s");
        }
        if (limit.getBytesPerSecond() > 0) {
            rates.add(Table.limit(limit.getBytesPerSecond()) + "/s");
        }
        return rates.toString();
    }

    public static String remaining(RestrictionStatus restriction) {
        return Durations.format(Duration.ofSeconds(restriction.getRemainingSeconds()));
    }
}
