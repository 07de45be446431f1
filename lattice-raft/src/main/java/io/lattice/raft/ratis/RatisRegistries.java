package io.lattice.raft.ratis;

import com.codahale.metrics.Counter;
import com.codahale.metrics.Gauge;
import com.codahale.metrics.MetricRegistry;
import com.codahale.metrics.SlidingWindowReservoir;
import com.codahale.metrics.Timer;
import io.lattice.raft.metrics.DurationHistogram;
import io.lattice.raft.metrics.FsyncTimer;
import io.lattice.raft.metrics.LibraryMetrics;
import io.lattice.statemachine.metrics.ExponentialHistogram;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.metrics.LongCounter;
import org.apache.ratis.metrics.MetricRegistries;
import org.apache.ratis.metrics.MetricRegistryInfo;
import org.apache.ratis.metrics.RatisMetricRegistry;
import org.apache.ratis.metrics.Timekeeper;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.Nullable;

/// Stores Ratis' metrics in Dropwizard registries. Ratis discovers this class as a service provider
/// and creates one instance per process. The log's write and fsync durations are also recorded in
/// buckets, which Dropwizard's timers lack. Thread-safe.
public final class RatisRegistries extends MetricRegistries {
    private static final String LOG_WORKER = "log_worker";
    private static final String LOG_APPENDER = "log_appender";
    private static final String SYNC_TIME = "syncTime";
    private static final String FLUSH_TIME = "flushTime";
    private static final String WRITE_TIME = "writelogExecutionTime";

    /// The number of recent durations from which a timer computes its quantiles. Ratis records
    /// about a dozen durations for each entry, and Dropwizard's default reservoir would keep them
    /// in a sorted map.
    private static final int SAMPLES = 512;

    private static final Pattern MEMBER_GROUP = Pattern.compile("@group-([0-9A-F]+)");

    private final Map<MetricRegistryInfo, Registry> registries = new ConcurrentHashMap<>();
    private final List<Consumer<RatisMetricRegistry>> creations = new CopyOnWriteArrayList<>();
    private final List<Consumer<RatisMetricRegistry>> removals = new CopyOnWriteArrayList<>();

    /// Returns all of Ratis' current metric registries.
    public static List<LibraryMetrics> all() {
        return own().registries.values().stream()
                .map(r ->
                        new LibraryMetrics(r.info.getMetricsComponentName(), r.group(), r.metrics))
                .toList();
    }

    /// Returns the histogram of fsync durations of a member's log since the log was opened.
    ///
    /// @param member the member's Raft identity and group, as Ratis' metrics name them
    public static DurationHistogram syncs(String member) {
        return own().registries.values().stream()
                .filter(r -> r.isOf(LOG_WORKER, member))
                .map(r -> r.syncs)
                .findFirst()
                .orElseGet(DurationHistogram::ofDisk);
    }

    /// Returns the timer of a member's log flushes, which include the fsync of the log's folder.
    ///
    /// @param member the member's Raft identity and group, as Ratis' metrics name them
    public static FsyncTimer flushes(String member) {
        return flushesIfOpen(member).orElseGet(FsyncTimer::new);
    }

    /// Returns the same as [#flushes], or nothing while the log is not open.
    public static Optional<FsyncTimer> flushesIfOpen(String member) {
        return own().registries.values().stream()
                .filter(r -> r.isOf(LOG_WORKER, member))
                .map(r -> r.flushes)
                .findFirst();
    }

    /// Returns the last index that a follower is known to have, according to the leader's appender
    /// for it. Returns null if there is no such appender.
    public static @Nullable Long matchIndex(String leader, String follower) {
        for (Registry registry : own().registries.values()) {
            if (registry.isOf(LOG_APPENDER, leader)) {
                for (Map.Entry<String, Gauge<?>> gauge : registry.gauges().entrySet()) {
                    if (gauge.getKey().equals("follower_" + follower + "_match_index")
                            && gauge.getValue().getValue() instanceof Long index) {
                        return index;
                    }
                }
            }
        }
        return null;
    }

    private static RatisRegistries own() {
        if (MetricRegistries.global() instanceof RatisRegistries registries) {
            return registries;
        }
        throw new IllegalStateException(
                "another implementation of Ratis' metrics is on the class path: "
                        + MetricRegistries.global().getClass());
    }

    @Override
    public RatisMetricRegistry create(MetricRegistryInfo info) {
        return registries.computeIfAbsent(
                info,
                i -> {
                    Registry made = new Registry(i);
                    creations.forEach(c -> c.accept(made));
                    return made;
                });
    }

    @Override
    public boolean remove(MetricRegistryInfo info) {
        Registry removed = registries.remove(info);
        if (removed != null) {
            removals.forEach(r -> r.accept(removed));
        }
        return removed != null;
    }

    @Override
    public void clear() {
        registries.clear();
    }

    @Override
    public Optional<RatisMetricRegistry> get(MetricRegistryInfo info) {
        return Optional.ofNullable(registries.get(info));
    }

    @Override
    public Set<MetricRegistryInfo> getMetricRegistryInfos() {
        return Set.copyOf(registries.keySet());
    }

    @Override
    public Collection<RatisMetricRegistry> getMetricRegistries() {
        return List.copyOf(registries.values());
    }

    @Override
    public void addReporterRegistration(
            Consumer<RatisMetricRegistry> created, Consumer<RatisMetricRegistry> removed) {
        creations.add(created);
        removals.add(removed);
    }

    @Override
    public void removeReporterRegistration(
            Consumer<RatisMetricRegistry> created, Consumer<RatisMetricRegistry> removed) {
        creations.remove(created);
        removals.remove(removed);
    }

    /// Always throws, because metrics are exported only on the telemetry port.
    @Override
    public void enableJmxReporter() {
        throw new UnsupportedOperationException("metrics are served on the telemetry port");
    }

    /// Always throws, because metrics are exported only on the telemetry port.
    @Override
    public void enableConsoleReporter(TimeDuration interval) {
        throw new UnsupportedOperationException("metrics are served on the telemetry port");
    }

    /// One of Ratis' metric registries, backed by a Dropwizard registry.
    private static final class Registry implements RatisMetricRegistry {
        private final MetricRegistryInfo info;
        private final MetricRegistry metrics = new MetricRegistry();
        private final DurationHistogram syncs = DurationHistogram.ofDisk();
        private final FsyncTimer flushes = new FsyncTimer();

        /// The duration of the flush with which the current write ended, or 0. Confined to the log
        /// writer thread.
        private long flushNanos;

        Registry(MetricRegistryInfo info) {
            this.info = info;
        }

        /// Returns the group id in the prefix, in Ratis' short form. Returns an empty string if the
        /// registry belongs to no group.
        private String group() {
            Matcher member = MEMBER_GROUP.matcher(info.getPrefix());
            return member.find() ? member.group(1) : "";
        }

        private boolean isOf(String component, String member) {
            // The prefix names the member: identity and group.
            return info.getMetricsComponentName().equals(component)
                    && info.getPrefix().startsWith(member);
        }

        @SuppressWarnings({"unchecked", "rawtypes"}) // dropwizard's own signature is raw
        private Map<String, Gauge<?>> gauges() {
            return (Map) metrics.getGauges();
        }

        @Override
        public Timekeeper timer(String name) {
            Timer timer = metrics.timer(name, () -> new Timer(new SlidingWindowReservoir(SAMPLES)));
            return switch (info.getMetricsComponentName().equals(LOG_WORKER) ? name : "") {
                case SYNC_TIME -> timekeeper(timer, syncs::record);
                case FLUSH_TIME -> () -> beginFlush(timer);
                case WRITE_TIME -> timekeeper(timer, this::written);
                default -> timekeeper(timer, _ -> {});
            };
        }

        private static Timekeeper timekeeper(Timer timer, LongConsumer further) {
            return () -> new TimerContext(timer, further, System.nanoTime());
        }

        private TimerContext beginFlush(Timer timer) {
            long began = System.nanoTime();
            flushes.begin(began);
            return new TimerContext(
                    timer,
                    nanos -> {
                        flushNanos = nanos;
                        flushes.end(began + nanos);
                    },
                    began);
        }

        private void written(long nanos) {
            ExponentialHistogram.LOG_WRITES.record(nanos - flushNanos);
            flushNanos = 0;
        }

        @Override
        public LongCounter counter(String name) {
            return new DropwizardCounter(metrics.counter(name));
        }

        @Override
        public boolean remove(String name) {
            return metrics.remove(name);
        }

        /// Registers a gauge. It replaces any earlier gauge of the same name, whose source object
        /// is gone.
        @Override
        public <T> void gauge(String name, Supplier<Supplier<T>> supplier) {
            Supplier<T> value = Objects.requireNonNull(supplier.get());
            metrics.remove(name);
            Gauge<T> gauge = value::get;
            metrics.gauge(name, () -> gauge);
        }

        @Override
        public MetricRegistryInfo getMetricRegistryInfo() {
            return info;
        }
    }

    private record TimerContext(Timer timer, LongConsumer further, long beganNanos)
            implements Timekeeper.Context {
        @Override
        public long stop() {
            long nanos = System.nanoTime() - beganNanos;
            timer.update(nanos, TimeUnit.NANOSECONDS);
            further.accept(nanos);
            return nanos;
        }
    }

    private record DropwizardCounter(Counter counter) implements LongCounter {
        @Override
        public void inc(long n) {
            counter.inc(n);
        }

        @Override
        public void dec(long n) {
            counter.dec(n);
        }

        @Override
        public long getCount() {
            return counter.getCount();
        }
    }
}
