package io.lattice.server.recovery;

import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.TimelineCoverage;
import io.lattice.server.time.Durations;
import io.lattice.server.time.Moments;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/// How far a standby is known to equal its original cluster. A location that no longer gets that cluster's changes
/// looks complete, so only the original's own reports count.
///
/// @param second the standby has all changes before this time; 0 if that is not known
public record StandbyAge(long second) {

    public static final StandbyAge UNKNOWN = new StandbyAge(0);

    /// The age from which a standby counts as stalled.
    public static final Duration STALLED_AFTER = Duration.ofMinutes(5);

    /// Returns the age of a standby whose last segment is the given one.
    public static StandbyAge of(ObjectName segment, List<TimelineCoverage> reports) {
        return new StandbyAge(
                reports.stream()
                        .filter(report -> report.sequence() == segment.sequence())
                        .mapToLong(TimelineCoverage::second)
                        .reduce(segment.coveredSecond(), Math::max));
    }

    private Duration age() {
        return Duration.ofSeconds(Math.max(0, Instant.now().getEpochSecond() - second));
    }

    public boolean isStalled() {
        return age().compareTo(STALLED_AFTER) > 0;
    }

    /// Says what the standby may lack, as a sentence without its full stop.
    public String describe() {
        return second == 0
                ? "It is not known which changes of the original cluster it lacks"
                : "It may lack the changes that the original cluster has made since %s, which was %s ago"
                        .formatted(Moments.format(second), Durations.format(age()));
    }
}
