package io.lattice.server.observability;

import com.codahale.metrics.MetricFilter;
import com.google.common.base.Ascii;
import io.lattice.raft.metrics.LibraryMetrics;
import io.prometheus.client.Collector;
import io.prometheus.client.dropwizard.DropwizardExports;
import io.prometheus.client.dropwizard.samplebuilder.SampleBuilder;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Exports the Dropwizard metrics of Ratis to Prometheus, under snake-case names of the form
/// `ratis_<component>_<name>`. A member id inside a metric name becomes the label `peer`. The Raft
/// group that a registry belongs to becomes the label `group`.
final class DropwizardCollector extends Collector {
    /// Matches a Raft member id: the node id, a tilde, a suffix that distinguishes the member from
    /// its earlier incarnations, and optionally the group.
    private static final Pattern MEMBER =
            Pattern.compile("_?([A-Za-z0-9][A-Za-z0-9.-]*)~[0-9A-Za-z]+(?:@group-[0-9A-F]+)?");

    private final Supplier<List<LibraryMetrics>> sources;

    DropwizardCollector(Supplier<List<LibraryMetrics>> sources) {
        this.sources = sources;
    }

    @Override
    public List<MetricFamilySamples> collect() {
        Map<String, MetricFamilySamples> byName = new LinkedHashMap<>();
        for (LibraryMetrics source : sources.get()) {
            DropwizardExports exports =
                    new DropwizardExports(
                            source.registry(),
                            MetricFilter.ALL,
                            new Names(source.component(), source.group()));
            for (MetricFamilySamples family : exports.collect()) {
                byName.merge(family.name, family, DropwizardCollector::joined);
            }
        }
        return List.copyOf(byName.values());
    }

    private static MetricFamilySamples joined(MetricFamilySamples a, MetricFamilySamples b) {
        List<MetricFamilySamples.Sample> samples = new ArrayList<>(a.samples);
        samples.addAll(b.samples);
        return new MetricFamilySamples(a.name, a.type, a.help, samples);
    }

    /// Builds the Prometheus names and labels for the metrics of one Dropwizard registry.
    private record Names(String component, String group) implements SampleBuilder {
        @Override
        public MetricFamilySamples.Sample createSample(
                String metric,
                @Nullable String suffix,
                @Nullable List<String> labels,
                @Nullable List<String> values,
                double value) {
            List<String> allLabels = new ArrayList<>(labels == null ? List.of() : labels);
            List<String> allValues = new ArrayList<>(values == null ? List.of() : values);
            if (!group.isEmpty()) {
                allLabels.add("group");
                allValues.add(group);
            }
            Matcher member = MEMBER.matcher(metric);
            String bare = metric;
            if (member.find()) {
                allLabels.add("peer");
                allValues.add(member.group(1));
                bare = metric.substring(0, member.start()) + metric.substring(member.end());
            }
            String name = snake("ratis_" + component + "_" + bare) + (suffix == null ? "" : suffix);
            return new MetricFamilySamples.Sample(name, allLabels, allValues, value);
        }

        /// Converts a name to snake case. Each scrape converts hundreds of names per group, so
        /// regular expressions would dominate its time.
        private static String snake(String name) {
            StringBuilder snake = new StringBuilder(name.length() + 8);
            char before = '_';
            for (int i = 0; i < name.length(); i++) {
                char c = name.charAt(i);
                if (Ascii.isUpperCase(c) && (Ascii.isLowerCase(before) || isDigit(before))) {
                    snake.append('_');
                }
                char next = Ascii.toLowerCase(c);
                if (Ascii.isLowerCase(next) || isDigit(next)) {
                    snake.append(next);
                } else if (snake.isEmpty() || snake.charAt(snake.length() - 1) != '_') {
                    snake.append('_');
                }
                before = c;
            }
            return snake.toString();
        }

        private static boolean isDigit(char c) {
            return c >= '0' && c <= '9';
        }
    }
}
