package io.lattice.server.observability;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.raft.metrics.DurationHistogram;
import io.prometheus.client.Collector;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MetricsTextTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "0",
                "1",
                "-1",
                "100",
                "999999",
                "1e+06",
                "2.147483648e+09",
                "-1.5e+100",
                "0.0001",
                "9.5e-05",
                "12.5",
                "NaN"
            })
    void numbersAreWrittenAsGoWritesThem(String number) {
        assertThat(MetricsText.number(Double.parseDouble(number))).isEqualTo(number);
    }

    @Test
    void familiesSeriesAndLabelsAreSortedAndEscaped() {
        MetricFamilies families = new MetricFamilies();
        families.labelled("empty", Collector.Type.GAUGE, "None.");
        families.labelled("b", Collector.Type.HISTOGRAM, "B.", "z", "a")
                .add(new DurationHistogram.Reading(List.of(1.0), List.of(1L, 2L), 3), "\"", "x");
        MetricFamilies.Family counter =
                families.labelled("a_total", Collector.Type.COUNTER, "A.", "k");
        counter.add(1, "y");
        counter.add(2, "x");

        assertThat(MetricsText.of(families.toList()).lines())
                .containsExactly(
                        "# HELP a_total A.",
                        "# TYPE a_total counter",
                        "a_total{k=\"x\"} 2",
                        "a_total{k=\"y\"} 1",
                        "# HELP b B.",
                        "# TYPE b histogram",
                        "b_bucket{a=\"x\",z=\"\\\"\",le=\"1\"} 1",
                        "b_bucket{a=\"x\",z=\"\\\"\",le=\"+Inf\"} 2",
                        "b_sum{a=\"x\",z=\"\\\"\"} 3",
                        "b_count{a=\"x\",z=\"\\\"\"} 2");
    }
}
