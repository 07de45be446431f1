package io.lattice.server.record;

import com.google.common.util.concurrent.Uninterruptibles;
import io.lattice.cp.manifest.Manifest;
import io.lattice.gateway.admission.LiveTenants;
import io.lattice.gateway.admission.Tenants;
import io.lattice.gateway.inspect.LoadMeter;
import io.lattice.gateway.inspect.LoadSummary;
import io.lattice.gateway.inspect.Viewer;
import io.lattice.proto.inspect.DiagnosticsResponse;
import io.lattice.proto.inspect.Interval;
import io.lattice.proto.inspect.RecordEntry;
import io.lattice.proto.inspect.RecordEvent;
import io.lattice.raft.metrics.GroupWork;
import io.lattice.server.observability.BuildVersion;
import io.lattice.server.observability.OutputQueue;
import io.lattice.server.observability.PolledState;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Makes a node's record. It ends an interval at each tenth second of the clock, so that the intervals of all nodes match. The
/// entries wait in a bounded queue for a thread of their own. Thread-safe. An instance is started and closed once.
public final class Recorder implements AutoCloseable {
    private static final long INTERVAL_MS =
            TimeUnit.SECONDS.toMillis(RecordFolder.INTERVAL_SECONDS);

    /// A poll comes this late, so that it does not precede the time that it is meant for.
    private static final long POLL_DELAY_MS = 50;

    private static final Duration CLOSE_TIMEOUT = Duration.ofMillis(200);

    private final File disk;
    private final LiveTenants tenants;
    private final LoadMeter load;
    private final Supplier<List<GroupWork>> groups;
    private final OutputQueue queue;
    private final WarningKeeper warnings = new WarningKeeper(this::write);
    private final PauseClock pauses = new PauseClock();
    private final IntervalMeter meter = new IntervalMeter();
    private final Lock polling = new ReentrantLock();

    // Guarded by polling.
    private final ResourceMeter resources = new ResourceMeter();
    private long beganNanos = System.nanoTime();
    private long slot = System.currentTimeMillis() / INTERVAL_MS;
    private PolledState state = new PolledState(List.of(), List.of(), 0, 0);
    private boolean closed;

    private volatile Interval latest = Interval.getDefaultInstance();
    private volatile boolean idle;
    private volatile boolean knowsTenants;
    private volatile @Nullable TenantIds ids;

    private record TenantIds(Tenants of, Set<Long> ids) {}

    /// Creates the recorder of a node that has locked its data directory.
    ///
    /// @param groups supplies the clocks of the node's groups
    public Recorder(
            Path dataDirectory,
            LiveTenants tenants,
            LoadMeter load,
            Supplier<List<GroupWork>> groups) {
        this.disk = dataDirectory.toFile();
        this.tenants = tenants;
        this.load = load;
        this.groups = groups;
        RecordWriter writer =
                new RecordWriter(
                        new RecordFolder(dataDirectory),
                        () -> knowsTenants ? Optional.of(tenantIds()) : Optional.empty());
        this.queue = OutputQueue.open(writer::write, _ -> new byte[0], () -> {});
    }

    /// Returns the time until the next poll. Polls come at the multiples of a pause that divides ten seconds.
    public static Duration untilPoll(Duration pause) {
        return Duration.ofMillis(
                pause.toMillis() - System.currentTimeMillis() % pause.toMillis() + POLL_DELAY_MS);
    }

    /// Records the start and the configuration, and begins to keep the warnings and to measure pauses.
    public void start(DiagnosticsResponse configuration) {
        write(RecordEntry.newBuilder().setConfiguration(configuration).build());
        note(RecordEvent.Kind.START, "the node started, with Lattice " + BuildVersion.lattice());
        warnings.start();
        pauses.start();
    }

    /// Reports that the node knows its cluster's tenants, so that the names of others may be removed.
    public void beginServing() {
        knowsTenants = true;
    }

    /// Keeps the reason why the node does not start.
    public void noteFailedStart(Exception failure) {
        warnings.keep("the start failed", failure);
    }

    private void note(RecordEvent.Kind kind, String text) {
        meter.note(
                RecordEvent.newBuilder().setKind(kind).setText(text),
                System.currentTimeMillis() / 1_000);
    }

    private void write(RecordEntry entry) {
        queue.add(entry.toByteArray());
    }

    /// Records the result of a probe of a peer. It never blocks.
    ///
    /// @param time null if the peer did not respond
    public void noteRoundTrip(String node, @Nullable Duration time) {
        meter.noteRoundTrip(node, time);
    }

    /// Takes the result of a poll, and ends the interval if its time is over.
    ///
    /// @return whether the peers should be probed now, which an idle node does once in each interval
    public boolean observe(PolledState polled) {
        polling.lock();
        try {
            long nowMs = System.currentTimeMillis();
            state = polled;
            meter.observe(polled, nowMs / 1_000);
            if (closed || nowMs / INTERVAL_MS == slot) {
                return !closed && !idle;
            }
            endInterval(nowMs);
            return true;
        } finally {
            polling.unlock();
        }
    }

    private void endInterval(long nowMs) {
        long nowNanos = System.nanoTime();
        long millis = Math.max(1, TimeUnit.NANOSECONDS.toMillis(nowNanos - beganNanos));
        // The clock may have been set meanwhile.
        long firstSlot = (nowMs - millis) / INTERVAL_MS;
        beganNanos = nowNanos;
        slot = nowMs / INTERVAL_MS;
        LoadSummary calls = load.takeForRecord();
        Interval.Builder interval = IntervalMeter.takeWork(groups.get(), nowNanos);
        idle = calls.isEmpty() && interval.getApplies().getCount() == 0;
        long diskBytes = Math.max(1, disk.getTotalSpace());
        interval.setFirstSecond(firstSlot * RecordFolder.INTERVAL_SECONDS)
                .setEndSecond(Math.max(slot, firstSlot + 1) * RecordFolder.INTERVAL_SECONDS)
                .setMillis(millis)
                .setPauses(pauses.take(nowNanos, idle))
                .setResources(
                        resources
                                .take(millis, idle)
                                .setWatchers(state.watchers())
                                .setLeases(state.leases())
                                .setDiskUsedPercent(100 - 100 * disk.getUsableSpace() / diskBytes));
        Interval ended = meter.finish(interval, calls);
        latest = knowsTenants ? Visibility.ofExisting(ended, tenantIds()) : ended;
        write(RecordEntry.newBuilder().setInterval(latest).build());
    }

    @SuppressWarnings("ReferenceEquality") // Each manifest has its own instance.
    private Set<Long> tenantIds() {
        Tenants now = tenants.get();
        TenantIds known = ids;
        if (known == null || known.of() != now) {
            known =
                    new TenantIds(
                            now,
                            now.all().stream()
                                    .map(LoadSummary::idOf)
                                    .collect(Collectors.toUnmodifiableSet()));
            ids = known;
        }
        return known.ids();
    }

    /// Returns the function that reduces an interval to what a client may see.
    public UnaryOperator<Interval> visibleTo(Viewer viewer) {
        Set<Long> existing = tenantIds();
        Manifest.Group group = tenants.manifest().groups().get(viewer.tenant().group());
        return interval ->
                Visibility.to(
                        viewer,
                        Visibility.ofExisting(interval, existing),
                        node -> group != null && group.hasNode(node));
    }

    /// Returns what a client may see of the interval that has ended last.
    public Interval latest(Viewer viewer) {
        return visibleTo(viewer).apply(latest);
    }

    /// Records the stop, and waits for a second at most until all is written.
    @Override
    public void close() {
        warnings.stop();
        // A poll may be waiting for a disk that hangs.
        if (Uninterruptibles.tryLockUninterruptibly(polling, CLOSE_TIMEOUT)) {
            try {
                if (!closed) {
                    closed = true;
                    note(RecordEvent.Kind.STOP, "the node stopped");
                    endInterval(System.currentTimeMillis());
                }
            } finally {
                polling.unlock();
            }
        }
        pauses.close();
        queue.close();
        OutputQueue.flushAll();
    }
}
