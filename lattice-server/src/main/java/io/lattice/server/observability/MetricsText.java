package io.lattice.server.observability;

import io.prometheus.client.Collector;
import io.prometheus.client.Collector.MetricFamilySamples;
import io.prometheus.client.Collector.MetricFamilySamples.Sample;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/// Writes the Prometheus text format as Go's library, and therefore etcd, writes it. Scripts match
/// etcd's lines as text, and Java's library writes numbers and labels differently.
final class MetricsText {
    /// The labels that divide one series into buckets or quantiles. They come last.
    private static final Set<String> PARTS = Set.of("le", "quantile");

    // Go writes a number without an exponent if its first digit is in this range of places.
    private static final int PLAIN_EXPONENT_MIN = -4;
    private static final int PLAIN_EXPONENT_MAX = 5;

    private MetricsText() {}

    /// One sample as text.
    ///
    /// @param series its labels without [#PARTS]
    private record Line(String series, boolean isCount, String text) {}

    /// Returns the families that have samples, sorted by name and labels.
    static String of(List<MetricFamilySamples> families) {
        StringBuilder text = new StringBuilder();
        families.stream()
                .filter(family -> !family.samples.isEmpty())
                .sorted(Comparator.comparing(MetricsText::name))
                .forEach(family -> write(family, text));
        return text.toString();
    }

    private static void write(MetricFamilySamples family, StringBuilder text) {
        text.append("# HELP " + name(family) + " " + escaped(family.help) + "\n");
        text.append("# TYPE " + name(family) + " " + type(family) + "\n");
        family.samples.stream()
                .map(MetricsText::line)
                .sorted(Comparator.comparing(Line::series).thenComparing(Line::isCount))
                .forEach(line -> text.append(line.text()));
    }

    private static String name(MetricFamilySamples family) {
        return switch (family.type) {
            case COUNTER -> family.name + "_total";
            case INFO -> family.name + "_info";
            default -> family.name;
        };
    }

    /// Returns a family's type. See [MetricFamilies#BARE_COUNTER] for the unknown type.
    private static String type(MetricFamilySamples family) {
        return switch (family.type) {
            case COUNTER, UNKNOWN -> "counter";
            case GAUGE, INFO, STATE_SET -> "gauge";
            case HISTOGRAM, GAUGE_HISTOGRAM -> "histogram";
            case SUMMARY -> "summary";
        };
    }

    private static Line line(Sample sample) {
        List<String> labels = new ArrayList<>();
        List<String> parts = new ArrayList<>();
        for (int i = 0; i < sample.labelNames.size(); i++) {
            String name = sample.labelNames.get(i);
            String value = escaped(sample.labelValues.get(i)).replace("\"", "\\\"");
            (PARTS.contains(name) ? parts : labels).add(name + "=\"" + value + "\"");
        }
        Collections.sort(labels);
        String series = String.join(",", labels);
        labels.addAll(parts);
        String braces = labels.isEmpty() ? "" : "{" + String.join(",", labels) + "}";
        return new Line(
                series,
                sample.name.endsWith("_count"),
                sample.name + braces + " " + number(sample.value) + "\n");
    }

    private static String escaped(String text) {
        return text.replace("\\", "\\\\").replace("\n", "\\n");
    }

    /// Formats a number like Go's `strconv.FormatFloat(value, 'g', -1, 64)`.
    static String number(double value) {
        if (!Double.isFinite(value)) {
            return Collector.doubleToGoString(value);
        }
        BigDecimal decimal = BigDecimal.valueOf(value).stripTrailingZeros();
        int exponent = decimal.precision() - decimal.scale() - 1;
        return exponent >= PLAIN_EXPONENT_MIN && exponent <= PLAIN_EXPONENT_MAX
                ? decimal.toPlainString()
                : String.format(
                        Locale.ROOT,
                        "%se%+03d",
                        decimal.scaleByPowerOfTen(-exponent).toPlainString(),
                        exponent);
    }
}
