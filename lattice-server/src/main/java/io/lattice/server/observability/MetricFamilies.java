package io.lattice.server.observability;

import com.google.common.collect.ObjectArrays;
import io.lattice.gateway.audit.VisibleText;
import io.lattice.raft.metrics.DurationHistogram;
import io.lattice.statemachine.metrics.Activity;
import io.lattice.statemachine.metrics.ExponentialHistogram;
import io.lattice.statemachine.metrics.Timings;
import io.prometheus.client.Collector;
import io.prometheus.client.Collector.MetricFamilySamples;
import io.prometheus.client.Collector.MetricFamilySamples.Sample;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Builds the metric families of one Prometheus scrape. A family is one metric name with its type,
/// its help text and the samples for all label values. Used by one thread.
final class MetricFamilies {
    /// The type for a counter whose name lacks `_total`, which the library's own type would append.
    static final Collector.Type BARE_COUNTER = Collector.Type.UNKNOWN;

    private final List<Family> families = new ArrayList<>();

    List<MetricFamilySamples> toList() {
        return families.stream().map(Family::build).toList();
    }

    void gauge(String name, String help, long value) {
        gauge(name, help, (double) value);
    }

    void gauge(String name, String help, double value) {
        labelled(name, Collector.Type.GAUGE, help).add(value);
    }

    /// Adds a counter, whose `name` must end in `_total`.
    void counter(String name, String help, long value) {
        labelled(name, Collector.Type.COUNTER, help).add(value);
    }

    void histogram(String name, String help, DurationHistogram.Reading reading) {
        labelled(name, Collector.Type.HISTOGRAM, help).add(reading);
    }

    /// Adds a family whose samples are distinguished by labels. A family without samples is not
    /// exported.
    Family labelled(String name, Collector.Type type, String help, String... labels) {
        Family family = new Family(name, type, help, List.of(labels));
        families.add(family);
        return family;
    }

    /// Collects the samples of one Prometheus metric family.
    static final class Family {
        private final String name;
        private final Collector.Type type;
        private final String help;
        private final List<String> labels;
        private final List<Sample> samples = new ArrayList<>();

        private Family(String name, Collector.Type type, String help, List<String> labels) {
            this.name = name;
            this.type = type;
            this.help = help;
            this.labels = labels;
        }

        private MetricFamilySamples build() {
            return new MetricFamilySamples(name, type, help, samples);
        }

        /// Formats a bucket bound. Prometheus compares bounds as strings, so etcd's metrics use
        /// etcd's formatting.
        private String bound(double seconds) {
            return name.startsWith("lattice_")
                    ? Double.toString(seconds)
                    : MetricsText.number(seconds);
        }

        /// Adds a sample. Like every Prometheus value, it is exact only up to 2^53.
        void add(long value, String... labelValues) {
            add((double) value, labelValues);
        }

        void add(double value, String... labelValues) {
            samples.add(
                    new Sample(
                            name,
                            labels,
                            Stream.of(labelValues).map(VisibleText::line).toList(),
                            value));
        }

        /// Adds the durations of an activity's successful runs, in the unit that ends the name.
        void add(Activity.Figures runs, String... labelValues) {
            double nanosPerUnit = name.endsWith("_milliseconds") ? 1e6 : 1e9;
            add(
                    new DurationHistogram.Reading(
                            runs.bounds().stream()
                                    .map(bound -> bound.toNanos() / nanosPerUnit)
                                    .toList(),
                            runs.cumulative(),
                            runs.total().toNanos() / nanosPerUnit),
                    labelValues);
        }

        void add(ExponentialHistogram histogram, String... labelValues) {
            add(
                    new DurationHistogram.Reading(
                            histogram.boundsSeconds(),
                            histogram.cumulative(),
                            histogram.sumSeconds()),
                    labelValues);
        }

        /// Adds the successes and the failures, each only once there is one, as in etcd. The family's
        /// last label must be `success`.
        void add(Timings timings, String... labelValues) {
            for (boolean success : List.of(false, true)) {
                if (timings.of(success).cumulative().getLast() > 0) {
                    add(
                            timings.of(success),
                            ObjectArrays.concat(labelValues, Boolean.toString(success)));
                }
            }
        }

        void add(DurationHistogram histogram, String... labelValues) {
            add(histogram.read(), labelValues);
        }

        void add(DurationHistogram.Reading reading, String... labelValues) {
            List<String> bucketLabels = new ArrayList<>(labels);
            bucketLabels.add("le");
            for (int i = 0; i < reading.cumulative().size(); i++) {
                List<String> values = new ArrayList<>(List.of(labelValues));
                values.add(
                        i < reading.boundsSeconds().size()
                                ? bound(reading.boundsSeconds().get(i))
                                : "+Inf");
                samples.add(
                        new Sample(
                                name + "_bucket",
                                bucketLabels,
                                values,
                                reading.cumulative().get(i)));
            }
            samples.add(
                    new Sample(
                            name + "_count",
                            labels,
                            List.of(labelValues),
                            (double) reading.count()));
            samples.add(
                    new Sample(name + "_sum", labels, List.of(labelValues), reading.sumSeconds()));
        }
    }
}
