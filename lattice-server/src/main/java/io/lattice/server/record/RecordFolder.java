package io.lattice.server.record;

import com.google.common.primitives.Longs;
import io.lattice.gateway.audit.VisibleText;
import io.lattice.proto.inspect.DiagnosticsResponse;
import io.lattice.proto.inspect.Interval;
import io.lattice.proto.inspect.LoggedLine;
import io.lattice.proto.inspect.RecordEntry;
import io.lattice.proto.inspect.RecordRequest;
import io.lattice.proto.inspect.RecordResponse;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

/// Names and reads the files of a node's record. The node need not run. Thread-safe.
///
///     record/intervals-HOUR         the intervals that began in an hour, which is counted from 1970
///     record/warnings               the latest warnings and errors; warnings.1 has those before them
///     record/slow-requests          the same for the slow requests
///     record/configuration          the version and the configuration of the last start
///     record/tenants                the tenants that the other files may name
public final class RecordFolder {
    /// The length of an interval.
    public static final int INTERVAL_SECONDS = 10;

    /// The time that one file covers, and the longest over which a node sums intervals.
    public static final int HOUR_SECONDS = 3_600;

    private static final String INTERVALS = "intervals-";

    /// A page ends with the file that reaches one of these sizes.
    private static final int READ_BYTES_MAX = 4 << 20;

    private static final int PAGE_BYTES_MAX = 1 << 20;

    private final Path folder;

    /// The kinds of the log's lines that are kept.
    public enum Lines {
        WARNINGS("warnings"),
        SLOW_REQUESTS("slow-requests");

        private final String file;

        Lines(String file) {
            this.file = file;
        }
    }

    public RecordFolder(Path dataDirectory) {
        this.folder = dataDirectory.resolve("record");
    }

    public Path path() {
        return folder;
    }

    EntryFile intervals(long hour) {
        return new EntryFile(folder.resolve(INTERVALS + hour));
    }

    EntryFile latest(Lines lines) {
        return new EntryFile(folder.resolve(lines.file));
    }

    EntryFile earlier(Lines lines) {
        return new EntryFile(folder.resolve(lines.file + ".1"));
    }

    EntryFile configurationFile() {
        return new EntryFile(folder.resolve("configuration"));
    }

    EntryFile tenants() {
        return new EntryFile(folder.resolve("tenants"));
    }

    /// Returns the hours that have a file.
    NavigableSet<Long> hours() throws IOException {
        NavigableSet<Long> hours = new TreeSet<>();
        for (Path file : FileTrees.list(folder)) {
            String name = String.valueOf(file.getFileName());
            Long hour =
                    name.startsWith(INTERVALS)
                            ? Longs.tryParse(name.substring(INTERVALS.length()))
                            : null;
            if (hour != null) {
                hours.add(hour);
            }
        }
        return hours;
    }

    /// Reads a page of intervals.
    ///
    /// @param visible returns what the reader may see of an interval
    public RecordResponse.Builder page(RecordRequest request, UnaryOperator<Interval> visible)
            throws IOException {
        RecordResponse.Builder page = RecordResponse.newBuilder();
        // An interval with a pause may reach into the next hour.
        long firstHour = Math.max(request.getFrom(), request.getFirstSecond() / HOUR_SECONDS - 1);
        int readBytes = 0;
        int pageBytes = 0;
        for (long hour : hours().tailSet(firstHour)) {
            if (hour > request.getEndSecond() / HOUR_SECONDS) {
                break;
            }
            if (readBytes >= READ_BYTES_MAX || pageBytes >= PAGE_BYTES_MAX) {
                return page.setNext(hour);
            }
            EntryFile.Content content = intervals(hour).read();
            readBytes += content.bytes();
            List<Interval> wanted =
                    content.entries().stream()
                            .map(RecordEntry::getInterval)
                            .filter(interval ->
                                    interval.getEndSecond() > request.getFirstSecond()
                                            && interval.getFirstSecond() < request.getEndSecond())
                            .map(visible)
                            .map(
                                    request.getNames()
                                            ? UnaryOperator.identity()
                                            : IntervalSum::withoutNames)
                            .toList();
            for (Interval interval : summed(wanted, request.getStepSeconds())) {
                page.addIntervals(interval);
                pageBytes += interval.getSerializedSize();
            }
        }
        return page;
    }

    private static List<Interval> summed(List<Interval> intervals, int stepSeconds) {
        if (stepSeconds <= INTERVAL_SECONDS) {
            return intervals;
        }
        Map<Long, IntervalSum> steps = new TreeMap<>();
        intervals.forEach(interval ->
                steps.computeIfAbsent(
                                interval.getFirstSecond() / stepSeconds, _ -> new IntervalSum())
                        .add(interval));
        return steps.values().stream().map(IntervalSum::build).toList();
    }

    /// Returns the kept lines of the log, oldest first.
    ///
    /// @param bare whether they should lack all text that they quote
    public String text(Lines lines, boolean bare) throws IOException {
        StringBuilder text = new StringBuilder();
        for (EntryFile file : List.of(earlier(lines), latest(lines))) {
            for (RecordEntry entry : file.read().entries()) {
                LoggedLine line = entry.hasWarning() ? entry.getWarning() : entry.getSlowRequest();
                text.append(line.getHead())
                        .append(' ')
                        .append(bare ? line.getBareText() : line.getText())
                        .append('\n');
            }
        }
        return VisibleText.lines(text.toString());
    }

    /// Returns the node's name and its configuration as of its last start.
    public Optional<DiagnosticsResponse> configuration() throws IOException {
        return configurationFile().read().entries().stream()
                .map(RecordEntry::getConfiguration)
                .findFirst();
    }
}
