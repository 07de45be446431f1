package io.lattice.server.backup.format;

import io.lattice.server.backup.objects.BadObjectException;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.objects.Task;
import io.lattice.server.backup.objects.Upload;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// What a leader has reported about the end of a timeline. An idle tenant writes no segments, so only
/// such a report tells it from a tenant whose backup has stopped.
///
/// @param sequence the timeline's last segment
/// @param second all changes before this second are in the segments up to that one
/// @param idle whether the tenant had no later changes when the report was made
public record TimelineCoverage(String timeline, long sequence, long second, boolean idle) {

    private static final Logger LOG = LoggerFactory.getLogger(TimelineCoverage.class);
    private static final String FOLDER = Owners.FOLDER + "/coverage";
    private static final Pattern NAME =
            Pattern.compile(String.join("-", Notes.ID, Notes.NUMBER, Notes.NUMBER));
    private static final Pattern LINE =
            Pattern.compile(
                    String.join(" ", Notes.ID, Notes.NUMBER, Notes.NUMBER, "(idle|busy)\n"));

    /// Enough for 100,000 timelines. The rest of a longer report is not read.
    private static final int REPORT_BYTES_MAX = 5 << 20;

    /// The name of a report.
    ///
    /// @param writer the random id of a process
    /// @param number counts that process's reports, of which each replaces the earlier ones
    public record Report(long writer, long number, long second) {

        public String path() {
            return "%s/%016x-%s-%s".formatted(FOLDER, writer, number, second);
        }

        /// Stores the report, unless the location is a share that is not mounted.
        public void write(ObjectStore store, Collection<TimelineCoverage> timelines)
                throws IOException {
            String text =
                    timelines.stream().map(TimelineCoverage::line).collect(Collectors.joining());
            if (!store.hasVanished(Owners.FOLDER)) {
                try (Upload upload = store.create(path())) {
                    upload.write(text.getBytes(StandardCharsets.US_ASCII));
                    upload.commit();
                }
            }
        }

        private List<TimelineCoverage> read(ObjectStore store) throws IOException {
            try (InputStream in = store.open(path())) {
                String text =
                        new String(in.readNBytes(REPORT_BYTES_MAX), StandardCharsets.US_ASCII);
                return LINE.matcher(text).results().map(TimelineCoverage::parse).toList();
            } catch (BadObjectException e) {
                LOG.debug("an unreadable report covers nothing", e);
                return List.of();
            }
        }
    }

    private String line() {
        return "%s %s %s %s\n".formatted(timeline, sequence, second, idle ? "idle" : "busy");
    }

    private static TimelineCoverage parse(MatchResult parts) {
        return new TimelineCoverage(
                parts.group(1),
                Long.parseLong(parts.group(2)),
                Long.parseLong(parts.group(3)),
                parts.group(4).equals("idle"));
    }

    /// Reads the newest report of each writer, and returns their contents by timeline.
    public static Map<String, List<TimelineCoverage>> read(ObjectStore store) throws IOException {
        return Task.map(newest(list(store)), report -> report.read(store)).stream()
                .flatMap(List::stream)
                .collect(Collectors.groupingBy(TimelineCoverage::timeline));
    }

    /// Returns whether a report that names a timeline was made in or after a second.
    public static boolean isReportedSince(ObjectStore store, String timeline, long second)
            throws IOException {
        for (Report report : newest(list(store))) {
            if (report.second >= second
                    && report.read(store).stream().anyMatch(it -> it.timeline.equals(timeline))) {
                return true;
            }
        }
        return false;
    }

    /// Deletes the reports that are replaced, or older than a second.
    public static void prune(ObjectStore store, long oldestSecond) throws IOException {
        List<Report> reports = list(store);
        reports.removeAll(
                newest(reports).stream().filter(report -> report.second >= oldestSecond).toList());
        var _ =
                Task.map(
                        reports,
                        report -> {
                            store.delete(report.path());
                            return report;
                        });
    }

    private static List<Report> newest(List<Report> reports) {
        Map<Long, Report> byWriter = new HashMap<>();
        reports.stream()
                .sorted(Comparator.comparingLong(Report::number))
                .forEachOrdered(report -> byWriter.put(report.writer, report));
        return List.copyOf(byWriter.values());
    }

    private static List<Report> list(ObjectStore store) throws IOException {
        List<Report> reports = new ArrayList<>();
        store.list(
                FOLDER,
                "",
                entry -> {
                    Matcher parts = NAME.matcher(entry.name());
                    if (parts.matches()) {
                        reports.add(
                                new Report(
                                        HexFormat.fromHexDigitsToLong(parts.group(1)),
                                        Long.parseLong(parts.group(2)),
                                        Long.parseLong(parts.group(3))));
                    }
                });
        return reports;
    }
}
