package io.lattice.cli.backup.restore;

import io.lattice.server.backup.format.Catalog;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Owners;
import io.lattice.server.backup.format.TenantFolder;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineCoverage;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.objects.Task;
import io.lattice.statemachine.mvcc.TimeMarks;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/// Decides whether the end of a timeline is also the tenant's state at a later time. It reads the
/// location when that is first needed. Thread-safe.
final class CoveredTimes {

    /// The longest pause between two reports.
    private static final Duration REPORT_PAUSE_MAX = Duration.ofSeconds(5);

    private final ObjectStore store;

    // Guarded by this.
    private @Nullable Map<String, List<TimelineCoverage>> reports;
    private @Nullable List<End> ends;

    /// When a timeline of some lives was last written.
    private record End(List<String> lives, long second) {}

    /// How far a timeline reaches.
    ///
    /// @param certain all changes before this second are saved
    /// @param healthy up to this second, nothing suggests that the backup had stopped or lacks a change
    record Reach(long certain, long healthy) {}

    CoveredTimes(ObjectStore store) {
        this.store = store;
    }

    /// Returns how far a timeline reaches.
    ///
    /// @param lives the lives that have written it
    synchronized Reach of(Timeline timeline, List<String> lives, Owners owners) throws IOException {
        if (reports == null) {
            reports = TimelineCoverage.read(store);
        }
        ObjectName last = timeline.objects().last();
        Owners.Settings settings = owners.settingsOf(lives.isEmpty() ? "" : lives.getLast());
        long pause = (settings == null ? REPORT_PAUSE_MAX : settings.poll()).toSeconds() + 1;
        List<TimelineCoverage> known = reports.getOrDefault(timeline.id().id(), List.of());
        long certain = certain(timeline, known);
        if (known.isEmpty()) {
            // An older version writes no reports, but its other tenants show that its backup ran.
            return new Reach(certain, Math.max(last.second(), lastWritten(lives)) + pause);
        }
        TimelineCoverage newest =
                known.stream()
                        .filter(report -> report.sequence() == last.sequence())
                        .max(Comparator.comparingLong(TimelineCoverage::second))
                        .orElse(null);
        long end = Math.max(last.second(), newest == null ? 0 : newest.second());
        return new Reach(certain, newest == null || newest.idle() ? end + pause : end);
    }

    /// A time in the future comes from a wrong clock, and proves nothing.
    private static long certain(Timeline timeline, List<TimelineCoverage> reports) {
        long now = Instant.now().getEpochSecond();
        long sequence = timeline.objects().last().sequence();
        return LongStream.concat(
                        timeline.objects().stream().mapToLong(ObjectName::coveredSecond),
                        reports.stream()
                                .filter(report -> report.sequence() <= sequence)
                                .mapToLong(TimelineCoverage::second))
                .filter(second -> !TimeMarks.isFuture(second, now))
                .max()
                .orElse(0);
    }

    private long lastWritten(List<String> lives) throws IOException {
        if (ends == null) {
            ends =
                    Task.map(Catalog.tenants(store), this::endsOf).stream()
                            .flatMap(List::stream)
                            .toList();
        }
        return ends.stream()
                .filter(end -> end.lives.equals(lives))
                .mapToLong(End::second)
                .max()
                .orElse(0);
    }

    private List<End> endsOf(String tenant) throws IOException {
        TenantFolder folder = TenantFolder.list(store, tenant);
        List<End> found = new ArrayList<>();
        for (TimelineId timeline : folder.timelines()) {
            ObjectName last = Timeline.last(store, timeline, OptionalLong.empty());
            if (last != null) {
                found.add(new End(folder.lives(timeline), last.second()));
            }
        }
        return found;
    }
}
