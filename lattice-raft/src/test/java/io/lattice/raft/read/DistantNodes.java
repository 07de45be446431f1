package io.lattice.raft.read;

import io.lattice.proto.peer.PeerReply;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.proto.peer.TermReply;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.write.Distances;
import io.lattice.raft.write.LeadershipView;
import io.lattice.raft.write.Pauses;
import io.lattice.raft.write.Voters;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assertions;

/// Three nodes, the first of which leads at first, whose messages take their time on a clock that the test drives. A message that
/// meets a break of the network is held up, as TCP does, and comes after it.
final class DistantNodes implements Pauses {
    private static final long TICK_MS = 10;
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(7);

    final List<Node> nodes = new ArrayList<>();
    final List<String> problems = new ArrayList<>();
    private final PriorityQueue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::due).thenComparing(Event::number));
    private final long began = System.nanoTime();
    private final long distanceMs;
    private long elapsed;
    private long lastEvent;
    private long brokenUntil;

    /// The newest leadership, and the last write that was acknowledged.
    private long term = 1;

    private Node leader;
    private long acknowledged = 10;
    int reads;
    int served;

    DistantNodes(long distanceMs) {
        this.distanceMs = distanceMs;
        for (String id : List.of("n1", "n2", "n3")) {
            nodes.add(new Node(id));
        }
        leader = nodes.getFirst();
        nodes.forEach(Node::learn);
        tick();
    }

    private record Event(long due, long number, Runnable action) {}

    @Override
    public long nanos() {
        return began + elapsed;
    }

    @Override
    public void later(long nanos, Runnable callback) {
        events.add(new Event(elapsed + nanos, ++lastEvent, callback));
    }

    void after(long millis, Runnable action) {
        later(TimeUnit.MILLISECONDS.toNanos(millis), action);
    }

    void run(long millis) {
        long end = elapsed + TimeUnit.MILLISECONDS.toNanos(millis);
        while (events.element().due() <= end) {
            Event event = events.remove();
            elapsed = event.due();
            event.action().run();
        }
        elapsed = end;
    }

    /// No message arrives for so long.
    void breakFor(long millis) {
        brokenUntil = elapsed + TimeUnit.MILLISECONDS.toNanos(millis);
    }

    private void deliver(Runnable message) {
        after(distanceMs, () -> arrive(message));
    }

    private void arrive(Runnable message) {
        if (elapsed < brokenUntil) {
            later(brokenUntil - elapsed, () -> arrive(message));
        } else {
            message.run();
        }
    }

    private void tick() {
        for (Node node : nodes) {
            node.distances.refresh();
            node.readIndex.tick(nanos());
            node.applied.expire(nanos());
        }
        after(TICK_MS, this::tick);
    }

    /// The leader acknowledges a write; the others hear of it `lagMs` later.
    void write(long lagMs) {
        acknowledged++;
        leader.learn();
        after(lagMs, () -> nodes.forEach(Node::apply));
    }

    /// One node is elected by another; the third hears of it `lagMs` later.
    void elect(Node elected, Node voter, long lagMs) {
        term++;
        leader = elected;
        elected.learn();
        voter.learn();
        after(lagMs, () -> nodes.forEach(Node::learn));
    }

    final class Node implements LeadershipView, PeerSender {
        private final String id;
        private final ApplyWait applied = new ApplyWait();
        private final Distances distances =
                new Distances(this, _ -> TimeUnit.MILLISECONDS.toNanos(2 * distanceMs));
        private final ReadIndex readIndex =
                new ReadIndex(this, this, distances, applied, DistantNodes.this, Assertions::fail);
        private long knownTerm;
        private String knownLeader = "";
        private long index;

        Node(String id) {
            this.id = id;
        }

        private void learn() {
            knownTerm = term;
            knownLeader = leader.id;
            apply();
        }

        private void apply() {
            if (knownTerm == term) {
                index = acknowledged;
                applied.advance(index);
            }
        }

        void read() {
            long wanted = acknowledged;
            reads++;
            readIndex.await(
                    nanos() + PATIENCE_NANOS,
                    () -> {
                        served++;
                        if (index < wanted) {
                            problems.add(id + " served " + index + " for " + wanted);
                        }
                    },
                    failure -> problems.add(id + " " + failure));
        }

        @Override
        public void send(
                String nodeId,
                PeerRequest.Builder request,
                Consumer<@Nullable PeerReply> callback) {
            Node asked = nodes.stream().filter(n -> n.id.equals(nodeId)).findFirst().orElseThrow();
            boolean forTerm = request.hasTerm();
            deliver(() -> {
                if (forTerm) {
                    var reply = TermReply.newBuilder().setTerm(asked.knownTerm);
                    answer(PeerReply.newBuilder().setTerm(reply), callback);
                } else {
                    asked.readIndex.respond(
                            request.getReadIndex(),
                            nanos() + PATIENCE_NANOS,
                            reply -> answer(PeerReply.newBuilder().setReadIndex(reply), callback));
                }
            });
        }

        private void answer(PeerReply.Builder reply, Consumer<@Nullable PeerReply> callback) {
            deliver(() -> callback.accept(reply.build()));
        }

        @Override
        public String raftId() {
            return id;
        }

        @Override
        public long term() {
            return knownTerm;
        }

        @Override
        public boolean isReadyLeader() {
            return knownLeader.equals(id);
        }

        @Override
        public String leader() {
            return knownLeader;
        }

        @Override
        public long committedIndex() {
            return index;
        }

        @Override
        public boolean mayConfirm() {
            return true;
        }

        @Override
        public Map<String, Long> announced(long ofTerm) {
            return Map.of();
        }

        @Override
        public Voters voters() {
            return new Voters(List.of("n1", "n2", "n3"), List.of());
        }
    }
}
