package io.lattice.cli.past;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.cli.inspect.LoadDimension;
import io.lattice.proto.console.LoadRate;
import io.lattice.proto.console.PastView;
import io.lattice.proto.inspect.Interval;
import io.lattice.proto.inspect.LoadRow;
import io.lattice.proto.inspect.RecordEvent;
import io.lattice.proto.inspect.RecordResponse;
import io.lattice.proto.inspect.TenantLoad;
import io.lattice.proto.inspect.WorkTimes;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Two nodes have recorded twenty calm minutes, into which each test puts an incident.
class PastSurveyTest {
    private static final long START = Instant.parse("2027-01-09T03:00:00Z").getEpochSecond();
    private static final long INCIDENT = START + 600;
    private static final long END = START + 1_200;

    private final Map<String, NavigableMap<Long, Interval.Builder>> nodes =
            Map.of("n1", new TreeMap<>(), "n2", new TreeMap<>());
    private final Records records =
            new Records(
                    nodes.keySet(),
                    List.of(),
                    (node, request) -> {
                        RecordResponse.Builder page = RecordResponse.newBuilder();
                        nodes.get(node)
                                .subMap(request.getFirstSecond(), request.getEndSecond())
                                .values()
                                .forEach(page::addIntervals);
                        return page.build();
                    });

    @BeforeEach
    void recordCalm() {
        nodes.values()
                .forEach(intervals -> {
                    for (long second = START; second < END; second += 10) {
                        intervals.put(
                                second,
                                Interval.newBuilder()
                                        .setFirstSecond(second)
                                        .setEndSecond(second + 10)
                                        .setMillis(10_000)
                                        .setFsyncs(times(100, 2))
                                        .addTenants(load("web", "Put", "/web/", 100, 3, 0)));
                    }
                });
    }

    private static WorkTimes times(int count, long millisEach) {
        return WorkTimes.newBuilder()
                .setCount(count)
                .setMicros(count * millisEach * 1_000)
                .setLongestMicros(millisEach * 1_000)
                .build();
    }

    private static TenantLoad load(
            String client, String method, String prefix, long calls, long millis, long slow) {
        LoadRow total =
                LoadRow.newBuilder()
                        .setCalls(calls)
                        .setTimedCalls(calls)
                        .setNanos(calls * millis * 1_000_000)
                        .setSlowCalls(slow)
                        .build();
        LoadRow row = total.toBuilder().setMethod(method).build();
        return TenantLoad.newBuilder()
                .setName("default")
                .setId(1)
                .setTotal(total)
                .addMethods(row)
                .addClients(row.toBuilder().setClient(client).setAddress("[::1]"))
                .addPrefixes(row.toBuilder().setPrefix(ByteString.copyFromUtf8(prefix)))
                .build();
    }

    private void forAMinute(String node, Consumer<Interval.Builder> change) {
        nodes.get(node).subMap(INCIDENT, INCIDENT + 60).values().forEach(change);
    }

    private String periods() throws IOException {
        return String.join("\n", PastText.ofPeriods(PastSurvey.between(records, START, END)));
    }

    @Test
    void aDefragmentationIsNoTrouble() throws IOException {
        forAMinute(
                "n1",
                interval -> interval.addTenants(load("admin", "Defragment", "", 1, 9_000, 1)));

        assertThat(periods()).contains("show no period").hasLineCount(1);
    }

    @Test
    void writesUnderUnlistedPrefixesCountAsWrites() throws IOException {
        forAMinute("n1", interval -> interval.getTenantsBuilder(0).clearPrefixes());

        assertThat(PastLoad.of(records, INCIDENT, 10, LoadDimension.PREFIX).getRowsList())
                .map(LoadRate::getWritesPerSecond)
                .containsExactly(10.0, 10.0);
    }

    @Test
    void aRecordThatBeginsLateIsNamed() throws IOException {
        nodes.get("n2").headMap(INCIDENT).clear();

        assertThat(periods())
                .contains(
                        "Not included: n2: it has no record of the time before 2027-01-09T03:10:00Z");
    }

    @Test
    void aClientWithFewButSlowCallsIsNamedBesideAFlood() throws IOException {
        forAMinute(
                "n1",
                interval ->
                        interval.addTenants(load("busy", "Range", "/a/", 50_000, 1, 0))
                                .addTenants(load("leaky", "LeaseGrant", "", 300, 600, 300)));

        assertThat(periods()).contains("busy at", "leaky at");
    }

    @Test
    void aFloodNamesItsClientAndItsPrefixAsText() throws IOException {
        forAMinute(
                "n1",
                interval ->
                        interval.addTenants(
                                load("batch\033[2J", "Put", "/jobs/", 50_000, 800, 40_000)));

        assertThat(periods())
                .contains(
                        "2027-01-09T03:10:00Z to 2027-01-09T03:11:00Z (1m): of 301,200 requests, 240,000 were slow",
                        "client \"batch\\u001b[2J at [::1]\" (Put, tenant default): calls 5,000/s (before: none recorded)",
                        "prefix /jobs/ (Put, tenant default)")
                .doesNotContain("web", "fsync");
        assertThat(PastLoad.of(records, INCIDENT + 5, 10, LoadDimension.CLIENT).getRowsList())
                .map(LoadRate::getCallsPerSecond)
                .containsExactly(5_000.0, 20.0);
        assertThat(PastLoad.of(records, START, 10, LoadDimension.CLIENT).getRows(0).getName())
                .isEqualTo("web at [::1]");
    }

    @Test
    void aSlowDiskIsFoundAlthoughNoRequestReachesTheThreshold() throws IOException {
        forAMinute("n2", interval -> interval.setFsyncs(times(100, 90)));

        assertThat(periods())
                .contains("show 1 period", "node n2: mean fsync 90 ms (before 2.0 ms)")
                .doesNotContain("node n1");
    }

    @Test
    void aMomentIsComparedWithTheCalmBeforeItsIncident() throws IOException {
        forAMinute("n2", interval -> interval.setPauses(times(2, 4_000)));

        PastView moment = PastSurvey.at(records, INCIDENT + 45);

        assertThat(moment.getPeriods(0).getBeforeEndSecond()).isEqualTo(INCIDENT - 10);
        assertThat(String.join("\n", PastText.ofMoment(moment)))
                .contains("03:10:40Z to", "node n2: process paused 80 % (before 0 %)");
        assertThat(PastSurvey.at(records, START - 10).getEndSecond()).isZero();
    }

    @Test
    void aCrashIsNamedAndAnElectionIsListedOnce() throws IOException {
        nodes.get("n2").subMap(INCIDENT, INCIDENT + 60).clear();
        nodes.get("n2")
                .get(INCIDENT + 60)
                .addEventsBuilder()
                .setKind(RecordEvent.Kind.START)
                .setSecond(INCIDENT + 61)
                .setText("start");
        nodes.values()
                .forEach(intervals ->
                        intervals
                                .get(INCIDENT + 70)
                                .addEventsBuilder()
                                .setKind(RecordEvent.Kind.ELECTION)
                                .setSecond(INCIDENT + 75)
                                .setText("vote"));

        assertThat(periods())
                .contains(
                        "03:10:00Z on n2: the node's record breaks off",
                        "03:11:15Z on n1, n2: vote")
                .containsOnlyOnce("vote");
    }

    @Test
    void aTimeWithoutARecordIsAGapInTheCharts() throws IOException {
        nodes.values().forEach(intervals -> intervals.remove(INCIDENT));

        assertThat(PastCharts.of(records, END, 900).getPointsList())
                .hasSize(90)
                .allMatch(point ->
                        point.getSecond() == INCIDENT
                                ? point.getGap()
                                : point.getCallsPerSecond() == 20);
    }
}
