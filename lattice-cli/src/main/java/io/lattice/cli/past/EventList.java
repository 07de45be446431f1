package io.lattice.cli.past;

import com.google.common.collect.EvictingQueue;
import io.lattice.proto.console.EventView;
import io.lattice.proto.inspect.Interval;
import io.lattice.proto.inspect.RecordEvent;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;

/// Collects the latest events of each node and kind, and joins those that several nodes have recorded. Not thread-safe.
final class EventList {
    private static final int PER_NODE_AND_KIND_MAX = 2_000;

    /// Nodes poll every five seconds, and their clocks may differ.
    private static final long SAME_SECONDS_MAX = 15;

    private final Map<String, Queue<EventView>> events = new HashMap<>();

    /// The end of each node's latest interval, unless the node stopped in it.
    private final Map<String, Long> running = new HashMap<>();

    void add(String node, Interval interval) {
        Long lastSeen = running.put(node, interval.getEndSecond());
        for (RecordEvent event : interval.getEventsList()) {
            if (event.getKind() == RecordEvent.Kind.START && lastSeen != null) {
                add(
                        node,
                        RecordEvent.Kind.STOP,
                        Math.min(lastSeen, event.getSecond()),
                        "the node's record breaks off without an orderly stop, as after a crash or a kill");
            } else if (event.getKind() == RecordEvent.Kind.STOP) {
                running.remove(node);
            }
            add(node, event.getKind(), event.getSecond(), event.getText());
        }
    }

    private void add(String node, RecordEvent.Kind kind, long second, String text) {
        events.computeIfAbsent(node + " " + kind, _ -> EvictingQueue.create(PER_NODE_AND_KIND_MAX))
                .add(
                        EventView.newBuilder()
                                .setKind(kind)
                                .setSecond(second)
                                .setText(text)
                                .addNodes(node)
                                .build());
    }

    /// Returns the events, oldest first.
    List<EventView> joined() {
        List<EventView.Builder> joined = new ArrayList<>();
        Map<String, EventView.Builder> latest = new HashMap<>();
        events.values().stream()
                .flatMap(Collection::stream)
                .sorted(
                        Comparator.comparingLong(EventView::getSecond)
                                .thenComparing(event -> event.getNodes(0)))
                .forEach(event -> {
                    EventView.Builder same = latest.get(event.getText());
                    if (same == null || event.getSecond() - same.getSecond() > SAME_SECONDS_MAX) {
                        joined.add(event.toBuilder());
                        latest.put(event.getText(), joined.getLast());
                    } else if (!same.getNodesList().contains(event.getNodes(0))) {
                        same.addNodes(event.getNodes(0));
                    }
                });
        return joined.stream().map(EventView.Builder::build).toList();
    }
}
