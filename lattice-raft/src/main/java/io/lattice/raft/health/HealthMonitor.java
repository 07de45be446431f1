package io.lattice.raft.health;

import io.lattice.proto.peer.HealthReport;
import io.lattice.proto.peer.Sickness;
import io.lattice.proto.peer.Standing;
import io.lattice.raft.metrics.FsyncTimer;
import io.lattice.raft.peer.PeerClients;
import io.lattice.raft.peer.RaftId;
import io.lattice.raft.polls.PeriodicTask;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Measures this node's disk and pauses, exchanges the results with its peers, and has each of its
/// members assessed. It does that four times a second, and more often while something is in doubt.
/// In between, it watches the disk and the links, unless the node is idle.
///
/// It has its own thread, because the Raft ticker reads files and may wait for a sick disk.
public final class HealthMonitor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(HealthMonitor.class);

    private static final Duration TICK = Duration.ofMillis(50);

    /// The tick while a peer may just have exited. Writes wait for three of them.
    private static final Duration URGENT_TICK = Duration.ofMillis(10);

    private static final long CALM_INTERVAL_MS = 250;

    /// How long a doubt outlasts its reason.
    private static final long DOUBT_MS = 1_000;

    /// How long the log line about a sick leader waits for the outcome of its handover.
    private static final long HANDOVER_MS = 2_000;

    private static final long PATIENCE_MS_MIN = 500;

    private final HealthReport constants;
    private final Supplier<List<GroupHealth>> members;
    private final PeerReports peers;
    private final DiskProbe probe;
    private final DiskMeter disk;
    private final PauseMeter pauses = new PauseMeter();
    private final PeriodicTask ticks;

    private volatile HealthReport report;

    // Used only by the monitor's thread.
    private long wokeNanos;
    private boolean comparing;
    private long doubtMs;
    private long unassessedMs;
    private long sickMs;
    private Sickness.@Nullable Cause loggedCause;

    /// Creates the monitor, without starting it.
    ///
    /// @param members supplies the members that are open
    /// @param failed is called if a tick fails
    public HealthMonitor(
            String raftId,
            boolean avoidsLeadership,
            Path walDirectory,
            Duration electionTimeoutMin,
            PeerClients channels,
            Supplier<List<GroupHealth>> members,
            Consumer<Throwable> failed) {
        this.constants =
                HealthReport.newBuilder()
                        .setRaftId(raftId)
                        .setAvoidsLeadership(avoidsLeadership)
                        .build();
        this.report = constants;
        this.members = members;
        this.peers = new PeerReports(channels, patienceMs(electionTimeoutMin));
        this.probe = new DiskProbe(walDirectory);
        this.disk = new DiskMeter(probe.timer(), probe::start);
        this.ticks =
                PeriodicTask.onThread(
                        Thread.ofPlatform().name("lattice-health").daemon(),
                        this::pause,
                        this::tick,
                        failed);
        channels.onStreamEnded(() -> ticks.runWithin(URGENT_TICK));
    }

    /// Returns how long a grave symptom is tolerated. Longer election timeouts say that delays are normal.
    static long patienceMs(Duration electionTimeoutMin) {
        return Math.max(PATIENCE_MS_MIN, electionTimeoutMin.toMillis());
    }

    /// Starts the thread.
    public void start() {
        wokeNanos = System.nanoTime();
        ticks.start();
    }

    /// Reports that the node is not idle, so that its disk and its links need watching. Never blocks.
    public void noteActivity() {
        ticks.runWithin(TICK);
    }

    /// Takes another node's report, and returns this node's. A node that is no member gets null, so
    /// that it does not relay to a group which has removed it.
    public @Nullable HealthReport exchange(HealthReport theirs) {
        if (theirs.getInDoubt()) {
            noteActivity();
        }
        return peers.receive(theirs) ? report : null;
    }

    /// Returns whether this node may be given more groups to lead.
    public boolean isWillingToLead() {
        return report.getGroupsMap().values().stream().noneMatch(Standing::hasSickness)
                && !report.getAvoidsLeadership();
    }

    private Duration pause() {
        if (peers.isAnyLeaving()) {
            return URGENT_TICK;
        }
        // Short sleeps measure the pauses of the process better.
        return comparing || pauses.percent() > 0
                ? TICK
                : Duration.ofMillis(
                        Math.max(URGENT_TICK.toMillis(), CALM_INTERVAL_MS - unassessedMs));
    }

    private void tick() {
        long nowNanos = System.nanoTime();
        long elapsedMs =
                pauses.observe(
                        ticks.plannedPause().toMillis(),
                        TimeUnit.NANOSECONDS.toMillis(nowNanos - wokeNanos));
        wokeNanos = nowNanos;
        List<GroupHealth> open = members.get();
        List<FsyncTimer> logs = open.stream().map(GroupHealth::flushes).toList();
        peers.observe(elapsedMs);
        boolean doubt =
                DiskMeter.fsyncMs(logs, nowNanos) > Diagnosis.FSYNC_MS_MIN
                        || open.stream().anyMatch(GroupHealth::isInDoubt);
        doubtMs = doubt && !peers.isEmpty() ? DOUBT_MS : Math.max(0, doubtMs - elapsedMs);
        comparing = doubtMs > 0 || peers.isAnyInDoubt();
        disk.observe(logs, comparing, nowNanos);
        unassessedMs += elapsedMs;
        if (comparing || peers.isAnyLeaving() || unassessedMs >= CALM_INTERVAL_MS) {
            assess(open);
            unassessedMs = 0;
            // One long sleep after a first symptom could use up a member's whole patience.
            comparing |= !peers.isEmpty() && open.stream().anyMatch(GroupHealth::isInDoubt);
        }
    }

    private void assess(List<GroupHealth> open) {
        HealthReport.Builder next =
                constants.toBuilder().setInDoubt(doubtMs > 0).setPausedPercent(pauses.percent());
        // A disk that has just damaged a file may do so again, which would cost a leader an
        // election.
        if (open.stream().anyMatch(GroupHealth::wasRepairedRecently)) {
            next.setAvoidsLeadership(true);
        }
        disk.peakMs().ifPresent(next::setFsyncPeakMs);
        peers.describeLinks(next);
        HealthReport node = next.build();
        Set<String> others = new HashSet<>();
        for (GroupHealth member : open) {
            try {
                others.addAll(member.members());
                next.putGroups(
                        member.groupId(),
                        member.assess(node, disk.currentMs(), peers, unassessedMs));
            } catch (IllegalStateException | RejectedExecutionException e) {
                // The group may close at any moment.
                LOG.debug("group {} was not assessed", member.groupId(), e);
            }
        }
        others.remove(node.getRaftId());
        report = next.build();
        peers.send(report, others);
        logChange();
    }

    /// Logs one line for the node, however many groups it has.
    private void logChange() {
        Standing worst =
                report.getGroupsMap().values().stream()
                        .filter(Standing::hasSickness)
                        .min(
                                Comparator.comparing((Standing standing) ->
                                                standing.getSickness().getCause())
                                        .thenComparing(standing -> !leads(standing))
                                        .thenComparing(standing ->
                                                !standing.getSickness().getGaveUpLeadership()))
                        .orElse(null);
        String node = RaftId.parse(report.getRaftId()).node();
        if (worst == null) {
            if (loggedCause != null) {
                LOG.info("node {} no longer counts as sick", node);
            }
            loggedCause = null;
            sickMs = 0;
        } else {
            sickMs += unassessedMs;
            boolean handingOver = leads(worst) && sickMs < HANDOVER_MS;
            if (worst.getSickness().getCause() != loggedCause && !handingOver) {
                loggedCause = worst.getSickness().getCause();
                LOG.warn(
                        "node {} is sick: {} See docs/sick-nodes.md.",
                        node,
                        GroupHealth.describe(worst.getSickness()));
            }
        }
    }

    private boolean leads(Standing standing) {
        return standing.getLeader().equals(report.getRaftId());
    }

    @Override
    public void close() {
        ticks.stop();
        probe.close();
    }
}
