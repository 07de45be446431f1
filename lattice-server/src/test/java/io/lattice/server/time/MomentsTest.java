package io.lattice.server.time;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.ZonedDateTime;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MomentsTest {

    private static final ZonedDateTime NOW =
            ZonedDateTime.parse("2026-12-26T15:15:00+01:00[Europe/Berlin]");

    @ParameterizedTest
    @ValueSource(
            strings = {
                "2026-12-26T14:05:00Z",
                "2026-12-26t14:05:00.999999999z",
                "2026-12-26T14:05Z",
                "2026-12-26T15:05:00+01:00",
                "2026-12-26 09:05:00-0500",
                "2026-12-26 19:35:00 +05:30",
                "2026-12-26 15:05:00+01",
                "2026-12-26 14:05:00 UTC",
                "2026-12-26 15:05:00.123 +0100 CET",
                "2026-12-26 14:05:00 +0000 UTC",
                "2026-12-26T15:05+01:00[Europe/Berlin]",
                "2026-12-26 15:05:00,250",
                "  2026-12-26   15:05 ",
                "2026/12/26 15:05:00",
                "20261226T140500Z",
                "15:05",
                "14:05:00 UTC",
                "Sat, 26 Dec 2026 14:05:00 GMT",
                "Sat Dec 26 14:05:00 UTC 2026",
                "Sat Dec 26 02:05:00 PM UTC 2026",
                "Sat Dec 26 15:05:00 2026",
                "1798293900",
                "@1798293900",
                "1798293900500",
                "10m ago",
                "10 minutes ago",
                "-10m",
                "now-600s"
            })
    void usualSpellingsMeanTheSameSecond(String text) {
        assertThat(Moments.format(Moments.parse(text, NOW))).isEqualTo("2026-12-26T14:05:00Z");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "yesterday",
                "12",
                "2026-02-30",
                "03/04/2026 10:00",
                "25:00",
                "2026-12-26 14:05 IST",
                "16:00",
                "2026-10-25 02:30",
                "2026-03-29 02:30",
                "99999w ago"
            })
    void impossibleAmbiguousAndFutureTimesAreRefused(String text) {
        assertThatThrownBy(() -> Moments.parse(text, NOW))
                .hasMessageContaining("time \"" + text + '"')
                .hasMessageContaining(": expected a time");
    }

    @Test
    void durationsAreReadAndPrinted() {
        assertThat(Durations.parse("1h30m")).isEqualTo(Duration.ofMinutes(90));
        assertThat(Durations.parse("7d")).isEqualTo(Duration.ofDays(7));
        assertThat(Stream.of("", "10", "500ms", "-1s", "1.5h").map(Durations::parse))
                .containsOnlyNulls();
        assertThat(Durations.format(Duration.ofSeconds(5_401))).isEqualTo("1h30m");
    }

    @ParameterizedTest
    @CsvSource({"GMT+2, -02:00", "UTC-5:30, +05:30", "EST5, -05:00", "<+03>-3, +03:00"})
    void anOffsetInTheVariableHasTheSignOfPosix(String variable, String offset) {
        assertThat(LocalZone.of(Map.of("TZ", variable))).hasToString(offset);
    }
}
