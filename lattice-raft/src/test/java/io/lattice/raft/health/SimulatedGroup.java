package io.lattice.raft.health;

import io.lattice.proto.peer.HealthReport;
import io.lattice.proto.peer.Standing;
import io.lattice.raft.metrics.FsyncTimer;
import io.lattice.raft.write.Voters;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/// A Raft group whose members run the real meters, diagnosis and treatment on simulated disks, pauses
/// and links. Reports arrive late, and elections take no time.
final class SimulatedGroup {
    private static final long STEP_MS = 5;
    private static final long TICK_MS = 50;
    private static final long NANOS_PER_MS = 1_000_000;

    final List<Node> nodes = new ArrayList<>();
    final Random random;
    long nowMs;
    Node leader;
    int elections;

    SimulatedGroup(int size, long seed) {
        random = new Random(seed);
        for (int i = 1; i <= size; i++) {
            nodes.add(new Node("n" + i + "~0000000" + i));
        }
        Collections.shuffle(nodes, random);
        leader = nodes.getFirst();
        run(2_000 + random.nextInt(1_000));
    }

    void run(long ms) {
        for (long end = nowMs + ms; nowMs < end; nowMs += STEP_MS) {
            nodes.forEach(Node::step);
        }
    }

    private record Sent(long atMs, HealthReport report, Standing standing) {}

    final class Node implements Treatment.Actions {
        final String id;
        final Set<String> unreached = new HashSet<>();
        LongSupplier fsyncMs = () -> 1;
        BooleanSupplier paused = () -> false;
        boolean applies = true;
        boolean dead;
        boolean avoidsLeadership;
        long lastIndex;
        Standing standing = Standing.getDefaultInstance();

        private final FsyncTimer log = new FsyncTimer();
        private final DiskMeter disk = new DiskMeter(new FsyncTimer(), () -> {});
        private final PauseMeter pauses = new PauseMeter();
        private final Treatment treatment = new Treatment(new Diagnosis(500, () -> null), this);
        private final ArrayDeque<Sent> sent = new ArrayDeque<>();
        private long tickedMs = -random.nextLong(TICK_MS);
        private long noiseMs;
        private long applied;

        Node(String id) {
            this.id = id;
        }

        private void step() {
            if (dead || paused.getAsBoolean()) {
                return;
            }
            long nanos = nowMs * NANOS_PER_MS;
            if (log.inFlightNanos(nanos) < 0) {
                log.begin(nanos);
                noiseMs = random.nextInt(1_000) == 0 ? random.nextInt(100) : 0;
            } else if (log.inFlightNanos(nanos) / NANOS_PER_MS >= fsyncMs.getAsLong() + noiseMs) {
                log.end(nanos);
            }
            applied = applies ? nowMs : applied;
            if (nowMs - tickedMs >= TICK_MS) {
                disk.observe(List.of(log), false, nanos);
                assess(pauses.observe(TICK_MS, nowMs - tickedMs));
                tickedMs = nowMs;
            }
        }

        private void assess(long elapsedMs) {
            HealthReport.Builder report =
                    HealthReport.newBuilder()
                            .setRaftId(id)
                            .setPausedPercent(pauses.percent())
                            .addAllUnreached(unreached)
                            .setAvoidsLeadership(avoidsLeadership);
            disk.peakMs().ifPresent(report::setFsyncPeakMs);
            nodes.stream()
                    .filter(node -> node.dead)
                    .forEach(node -> report.addExited(node.id).addUnreached(node.id));
            Standing measured =
                    Standing.newBuilder()
                            .setTerm(elections + 1)
                            .setLeader(leader.id)
                            .setAppliedIndex(applied)
                            .setLastIndex(lastIndex)
                            .build();
            List<GroupPicture.Member> others =
                    nodes.stream()
                            .filter(node ->
                                    node != this
                                            && !(unreached.contains(node.id)
                                                    && node.unreached.contains(id)))
                            .flatMap(Node::reported)
                            .toList();
            Voters voters = new Voters(nodes.stream().map(node -> node.id).toList(), List.of());
            standing =
                    treatment.observe(
                            new GroupPicture(
                                    voters,
                                    new GroupPicture.Member(report.build(), measured, 0),
                                    disk.currentMs(),
                                    others),
                            elapsedMs);
            sent.addFirst(new Sent(nowMs + random.nextInt(40), report.build(), standing));
            sent.removeIf(old -> nowMs - old.atMs() > 1_000);
        }

        private Stream<GroupPicture.Member> reported() {
            return sent.stream()
                    .filter(one -> one.atMs() <= nowMs && nowMs - one.atMs() <= 1_000)
                    .limit(1)
                    .map(one ->
                            new GroupPicture.Member(
                                    one.report(), one.standing(), nowMs - one.atMs()));
        }

        @Override
        public boolean handOver(Set<String> successors, String reason) {
            nodes.stream()
                    .filter(node -> successors.contains(node.id))
                    .findFirst()
                    .ifPresent(Node::lead);
            return !successors.isEmpty();
        }

        @Override
        public void succeed(String exited, long term) {
            lead();
        }

        private void lead() {
            leader = this;
            elections++;
        }
    }
}
