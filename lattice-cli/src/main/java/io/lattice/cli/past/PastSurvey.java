package io.lattice.cli.past;

import com.google.common.collect.Iterables;
import io.lattice.cli.past.PeriodFigures.Figure;
import io.lattice.cli.past.TroubleFinder.Span;
import io.lattice.gateway.inspect.LoadRows;
import io.lattice.proto.console.EventView;
import io.lattice.proto.console.Measurement;
import io.lattice.proto.console.PastView;
import io.lattice.proto.console.PeriodView;
import io.lattice.proto.inspect.Interval;
import io.lattice.proto.inspect.LoadRow;
import io.lattice.proto.inspect.RecordEvent;
import io.lattice.server.record.RecordFolder;
import io.lattice.server.time.Moments;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Describes a past time from the nodes' records. It reads the sums of all intervals first, and then the names only for the
/// periods that it lists, and for the calm time before each.
public final class PastSurvey {
    private static final int PERIODS_MAX = 20;
    private static final int EVENTS_MAX = 20;
    private static final int METHODS_MAX = 4;
    private static final int UNUSUAL_SUBJECTS_MAX = 3;
    private static final int UNUSUAL_FACTOR = 2;

    /// How much earlier the record is read, to know what is usual.
    private static final long LOOK_BACK_SECONDS = 3_600;

    /// An event belongs to a period if it was noticed this long before or after it.
    private static final long EVENT_SECONDS = 10;

    /// The nodes' records may begin this far apart without a mention.
    private static final long LATE_SECONDS_MAX = 60;

    private final Records records;
    private final Map<String, Long> firstSeconds = new HashMap<>();
    private final TroubleFinder finder = new TroubleFinder();
    private final List<Span> troubles;
    private final List<EventView> events;

    private PastSurvey(Records records, Span asked) throws IOException {
        this.records = records;
        EventList found = new EventList();
        records.read(
                Records.during(asked.first() - LOOK_BACK_SECONDS, asked.end() + EVENT_SECONDS),
                (node, interval) -> {
                    firstSeconds.merge(node, interval.getFirstSecond(), Math::min);
                    finder.add(node, interval);
                    found.add(node, interval);
                });
        this.troubles = finder.periods();
        this.events = found.joined();
    }

    /// Lists the periods of trouble from one second up to another.
    public static PastView between(Records records, long firstSecond, long lastSecond)
            throws IOException {
        Span asked =
                new Span(
                        Records.intervalOf(firstSecond),
                        Records.intervalOf(lastSecond) + RecordFolder.INTERVAL_SECONDS);
        PastSurvey survey = new PastSurvey(records, asked);
        List<Span> all =
                survey.troubles.stream()
                        .filter(span -> span.end() > asked.first() && span.first() < asked.end())
                        .toList();
        List<Span> listed =
                all.stream()
                        .sorted(
                                Comparator.comparingLong(survey.finder::badRequests)
                                        .thenComparingLong(span -> span.end() - span.first())
                                        .reversed())
                        .limit(PERIODS_MAX)
                        .sorted(Comparator.comparingLong(Span::first))
                        .toList();
        List<EventView> others =
                survey.events.stream()
                        .filter(event ->
                                event.getKind() != RecordEvent.Kind.COMPACTION
                                        && isNear(event, asked))
                        .filter(event -> listed.stream().noneMatch(span -> isNear(event, span)))
                        .toList();
        return survey.view(asked, listed)
                .setMorePeriods(all.size() - listed.size())
                .addAllEvents(
                        others.subList(Math.max(0, others.size() - EVENTS_MAX), others.size()))
                .build();
    }

    /// Describes the interval that contains a second.
    public static PastView at(Records records, long second) throws IOException {
        Span asked =
                new Span(
                        Records.intervalOf(second),
                        Records.intervalOf(second) + RecordFolder.INTERVAL_SECONDS);
        PastSurvey survey = new PastSurvey(records, asked);
        return survey.view(asked, survey.finder.recorded(asked).stream().toList()).build();
    }

    private PastView.Builder view(Span asked, List<Span> periods) throws IOException {
        PastView.Builder view = PastView.newBuilder();
        finder.recorded(asked)
                .ifPresent(span -> view.setFirstSecond(span.first()).setEndSecond(span.end()));
        for (Span period : periods) {
            view.addPeriods(describe(period));
        }
        for (String node : records.nodes()) {
            long first = firstSeconds.getOrDefault(node, Long.MAX_VALUE);
            if (first >= asked.end()) {
                view.addMissing(node + ": it has no record of that time");
            } else if (first > view.getFirstSecond() + LATE_SECONDS_MAX) {
                view.addMissing(
                        "%s: it has no record of the time before %s"
                                .formatted(node, Moments.format(first)));
            }
        }
        return view.addAllNodes(records.nodes()).addAllMissing(records.missing());
    }

    private static boolean isNear(EventView event, Span span) {
        return event.getSecond() >= span.first() - EVENT_SECONDS
                && event.getSecond() <= span.end() + EVENT_SECONDS;
    }

    private PeriodView.Builder describe(Span period) throws IOException {
        Map<String, Interval> nodes = records.sum(period.first(), period.end());
        Optional<Span> calm = finder.calmBefore(period.first());
        PeriodFigures during = new PeriodFigures(nodes);
        PeriodFigures before =
                new PeriodFigures(
                        calm.isEmpty()
                                ? Map.of()
                                : records.sum(calm.get().first(), calm.get().end()));
        Comparison compared = new Comparison(during, before);
        LoadRow requests = LoadRows.total(LoadRows.ordinary(during.loads()));
        PeriodView.Builder view =
                PeriodView.newBuilder()
                        .setFirstSecond(period.first())
                        .setEndSecond(period.end())
                        .setRequests(requests.getCalls())
                        .setSlowRequests(requests.getSlowCalls())
                        .setFailedRequests(LoadRows.failed(requests))
                        .setWorstSecond(finder.worstSecond(period))
                        .setUnlistedTrouble(
                                nodes.values().stream().anyMatch(Interval::getUnlistedTrouble))
                        .addAllMeasurements(
                                ofFirstSubjects(compared.all(PeriodFigures::methods), METHODS_MAX))
                        .addAllMeasurements(compared.all(PeriodFigures::stages))
                        .addAllUnusual(
                                ofFirstSubjects(
                                        compared.unusual(PeriodFigures::tenants),
                                        UNUSUAL_SUBJECTS_MAX))
                        .addAllUnusual(
                                ofFirstSubjects(
                                        compared.unusual(PeriodFigures::clients),
                                        UNUSUAL_SUBJECTS_MAX))
                        .addAllUnusual(
                                ofFirstSubjects(
                                        compared.unusual(PeriodFigures::prefixes),
                                        UNUSUAL_SUBJECTS_MAX))
                        .addAllUnusual(compared.unusual(PeriodFigures::nodes))
                        .addAllNodes(compared.all(PeriodFigures::nodes))
                        .addAllEvents(eventsOf(period));
        calm.ifPresent(
                span -> view.setBeforeFirstSecond(span.first()).setBeforeEndSecond(span.end()));
        during.loads()
                .forEach(load ->
                        load.getErrorsMap()
                                .forEach((text, count) ->
                                        view.putErrors(
                                                text, view.getErrorsOrDefault(text, 0) + count)));
        nodes.forEach((name, node) -> {
            if (!node.getSickness().isEmpty()) {
                view.putSickNodes(name, node.getSickness());
            }
        });
        return view;
    }

    /// Returns the first events of a period. Routine ones give way to the others.
    private List<EventView> eventsOf(Span period) {
        return events.stream()
                .filter(event -> isNear(event, period))
                .sorted(
                        Comparator.comparing(
                                event -> event.getKind() == RecordEvent.Kind.COMPACTION))
                .limit(EVENTS_MAX)
                .sorted(Comparator.comparingLong(EventView::getSecond))
                .toList();
    }

    private static Iterable<Measurement> ofFirstSubjects(
            List<Measurement> measurements, int subjectsMax) {
        Set<String> subjects =
                measurements.stream()
                        .map(Measurement::getSubject)
                        .distinct()
                        .limit(subjectsMax)
                        .collect(Collectors.toSet());
        return Iterables.filter(measurements, measured -> subjects.contains(measured.getSubject()));
    }

    private record Comparison(PeriodFigures during, PeriodFigures before) {
        List<Measurement> all(Function<PeriodFigures, List<Figure>> kind) {
            return compare(kind).stream().map(Figure::measured).toList();
        }

        List<Measurement> unusual(Function<PeriodFigures, List<Figure>> kind) {
            return compare(kind).stream()
                    .filter(Figure::matters)
                    .map(Figure::measured)
                    .filter(measured ->
                            measured.getValue() >= UNUSUAL_FACTOR * measured.getBefore())
                    .toList();
        }

        private List<Figure> compare(Function<PeriodFigures, List<Figure>> kind) {
            Map<String, Double> earlier = new HashMap<>();
            kind.apply(before)
                    .forEach(figure -> earlier.put(figure.key(), figure.measured().getValue()));
            return kind.apply(during).stream()
                    .map(figure -> {
                        Double value = earlier.get(figure.key());
                        return value == null
                                ? figure
                                : new Figure(
                                        figure.measured().toBuilder().setBefore(value).build(),
                                        figure.matters());
                    })
                    .toList();
        }
    }
}
