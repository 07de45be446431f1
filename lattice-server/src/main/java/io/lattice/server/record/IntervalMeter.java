package io.lattice.server.record;

import com.google.common.base.Ascii;
import io.lattice.gateway.inspect.LoadSummary;
import io.lattice.proto.inspect.Interval;
import io.lattice.proto.inspect.PeerTimes;
import io.lattice.proto.inspect.RecordEvent;
import io.lattice.proto.inspect.WorkTimes;
import io.lattice.raft.metrics.GroupWork;
import io.lattice.server.observability.NodeSnapshot;
import io.lattice.server.observability.PolledState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Collects the measurements of the interval in progress, and fits them into [RecordWriter#INTERVAL_BYTES_MAX]. Only
/// [#noteRoundTrip] is thread-safe.
final class IntervalMeter {
    private static final int PEERS_MAX = 6;

    /// The size up to which events are added. The rest is enough for the sums of the load.
    private static final int EVENTS_END_BYTES = 1_600;

    private final EventFinder finder = new EventFinder();
    private final Map<String, PeerTimes> peers = new ConcurrentHashMap<>();
    private final List<RecordEvent> events = new ArrayList<>();
    private String sickness = "";

    /// Records the result of a probe.
    ///
    /// @param time null if the peer did not respond
    void noteRoundTrip(String node, @Nullable Duration time) {
        PeerTimes.Builder probe = PeerTimes.newBuilder().setNode(node);
        if (time == null) {
            probe.setUnanswered(1);
        } else {
            long micros = TimeUnit.MICROSECONDS.convert(time);
            probe.getRoundTripsBuilder().setCount(1).setMicros(micros).setLongestMicros(micros);
        }
        peers.merge(node, probe.build(), IntervalSum::plus);
    }

    void note(RecordEvent.Builder event, long second) {
        events.add(event.setSecond(second).build());
    }

    void observe(PolledState state, long second) {
        finder.since(state).forEach(event -> note(event, second));
        for (NodeSnapshot.Group group : state.groups()) {
            if (group.sickness() != null) {
                sickness =
                        Ascii.truncate(
                                group.sickness().getEvidence(), EventFinder.TEXT_CHARS_MAX, "…");
            }
            for (NodeSnapshot.Member member : group.consensus().members()) {
                Long lag = member.lagEntries();
                // A member that has acknowledged nothing to this leader seems to lack the whole
                // log.
                if (lag != null && lag > 0 && lag <= group.consensus().log().applied()) {
                    peers.merge(
                            member.nodeId(),
                            PeerTimes.newBuilder()
                                    .setNode(member.nodeId())
                                    .setLagEntries(lag)
                                    .build(),
                            IntervalSum::plus);
                }
            }
        }
    }

    /// Returns an interval with the work that some groups have done since the previous call.
    static Interval.Builder takeWork(List<GroupWork> groups, long nowNanos) {
        WorkTimes fsyncs = WorkTimes.getDefaultInstance();
        WorkTimes applies = WorkTimes.getDefaultInstance();
        for (GroupWork work : groups) {
            fsyncs = IntervalSum.plus(fsyncs, work.disk().take(nowNanos));
            applies = IntervalSum.plus(applies, work.apply().take(nowNanos));
        }
        return Interval.newBuilder().setFsyncs(fsyncs).setApplies(applies);
    }

    /// Completes an interval with what was collected, and begins the next.
    Interval finish(Interval.Builder interval, LoadSummary load) {
        List<PeerTimes> probed = new ArrayList<>();
        peers.keySet().forEach(node -> probed.add(peers.remove(node)));
        probed.stream()
                .sorted(
                        Comparator.comparingLong(PeerTimes::getUnanswered)
                                .thenComparingLong(peer -> peer.getRoundTrips().getLongestMicros())
                                .reversed())
                .limit(PEERS_MAX)
                .forEach(interval::addPeers);
        interval.setSickness(sickness).setMoreEvents(events.size());
        sickness = "";
        events.sort(Comparator.comparing(RecordEvent::getKind));
        for (RecordEvent event : events) {
            if (interval.build().getSerializedSize() + event.getSerializedSize()
                    > EVENTS_END_BYTES) {
                break;
            }
            interval.addEvents(event).setMoreEvents(interval.getMoreEvents() - 1);
        }
        events.clear();
        return interval.addAllTenants(
                        load.heaviest(
                                RecordWriter.INTERVAL_BYTES_MAX
                                        - interval.build().getSerializedSize()))
                .build();
    }
}
