package io.lattice.server.time;

import com.google.common.base.Splitter;
import io.lattice.proto.store.ClockSetback;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.DateTimeParseException;
import java.time.format.ResolverStyle;
import java.time.temporal.ChronoField;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalQueries;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Reads a point in time in the spellings that logs, `date` and people use, and prints one in UTC.
/// All results are seconds since 1970. A fraction of a second is cut off.
public final class Moments {

    private static final String EXPECTED =
            "a time such as 2026-12-26T14:05:00Z, \"2026-12-26 14:05\" or 14:05 in the local zone, \"10m ago\", or @1798293900";

    /// How far a time may be ahead of this machine's clock.
    private static final long SKEW_SECONDS = 5;

    private static final Pattern EPOCH = Pattern.compile("@?(\\d{10})(?:\\d{3}|\\.\\d{1,9})?");
    private static final Pattern AGO = Pattern.compile("(?:now\\s*)?-(.+)|(.+) ago");

    /// The abbreviation that Go prints after an offset, and the zone that Java prints there.
    private static final Pattern AFTER_OFFSET =
            Pattern.compile("(?<=[+-]\\d\\d:?\\d\\d)(?: [A-Za-z]{2,5}|\\[[\\w/+-]+])$");

    private static final String TIME = "H:mm[:ss]";

    /// In each pattern, `~` stands for an optional fraction and `^` for an optional zone.
    private static final List<DateTimeFormatter> FORMATS =
            Stream.of(
                            "uuuu-M-d['T'][ ]" + TIME + "~^",
                            "uuuu/M/d " + TIME + "~^",
                            "uuuuMMdd'T'HHmm[ss]^",
                            "uuuu-M-d",
                            TIME + "~^",
                            "[EEE[,] ]d MMM uuuu " + TIME + "^",
                            "EEE MMM d " + TIME + "^ uuuu",
                            "EEE MMM d h:mm:ss a^ uuuu",
                            "EEE d MMM uuuu h:mm:ss a^")
                    .map(Moments::formatter)
                    .toList();

    private Moments() {}

    private static DateTimeFormatter formatter(String pattern) {
        DateTimeFormatterBuilder format = new DateTimeFormatterBuilder().parseCaseInsensitive();
        for (String part : Splitter.on(Pattern.compile("(?<=[~^])|(?=[~^])")).split(pattern)) {
            switch (part) {
                case "~" ->
                        format.optionalStart()
                                .appendFraction(ChronoField.NANO_OF_SECOND, 1, 9, true)
                                .optionalEnd();
                case "^" ->
                        format.optionalStart()
                                .appendPattern("[ ]")
                                .parseLenient()
                                .appendOffset("+HH", "Z")
                                .parseStrict()
                                .optionalEnd();
                default -> format.appendPattern(part);
            }
        }
        return format.toFormatter(Locale.ENGLISH).withResolverStyle(ResolverStyle.STRICT);
    }

    /// Returns the past second that a text names.
    ///
    /// @param now the current time, in the zone of a text that names none
    /// @throws IllegalArgumentException if the text names no time, an ambiguous one or a future one
    public static long parse(String text, ZonedDateTime now) {
        long second = secondOf(text.strip().replaceAll("\\s+", " "), now);
        if (second > now.toEpochSecond() + SKEW_SECONDS || second <= 0) {
            throw new IllegalArgumentException(
                    "the time \"%s\" (%s) is out of range: expected a time between 1970 and now (%s)"
                            .formatted(text, format(second), format(now.toEpochSecond())));
        }
        return second;
    }

    private static long secondOf(String text, ZonedDateTime now) {
        if (text.equalsIgnoreCase("now")) {
            return now.toEpochSecond();
        }
        Matcher epoch = EPOCH.matcher(text);
        if (epoch.matches()) {
            return Long.parseLong(epoch.group(1));
        }
        Matcher ago = AGO.matcher(text.toLowerCase(Locale.ROOT));
        Duration age =
                ago.matches()
                        ? Durations.parse(ago.group(1) != null ? ago.group(1) : ago.group(2))
                        : null;
        if (age != null) {
            return Math.max(0, now.toEpochSecond() - age.toSeconds());
        }
        // Zone abbreviations other than UTC and GMT are ambiguous.
        String plain =
                AFTER_OFFSET
                        .matcher(text)
                        .replaceFirst("")
                        .replaceFirst("(?i)(?:UTC|GMT)(?![+-])", "Z")
                        .replaceFirst("(?<=:\\d\\d),(?=\\d)", ".");
        DateTimeParseException failure = null;
        for (DateTimeFormatter format : FORMATS) {
            try {
                return resolve(text, format.parse(plain), now);
            } catch (DateTimeParseException e) {
                failure = e;
            }
        }
        throw new IllegalArgumentException(
                "invalid time \"%s\": expected %s".formatted(text, EXPECTED), failure);
    }

    private static long resolve(String text, TemporalAccessor parsed, ZonedDateTime now) {
        ZoneOffset offset = parsed.query(TemporalQueries.offset());
        ZoneId zone = offset != null ? offset : now.getZone();
        LocalDate date = parsed.query(TemporalQueries.localDate());
        LocalTime time = parsed.query(TemporalQueries.localTime());
        LocalDateTime local =
                LocalDateTime.of(
                        date != null ? date : now.withZoneSameInstant(zone).toLocalDate(),
                        time != null ? time : LocalTime.MIDNIGHT);
        List<ZoneOffset> offsets = zone.getRules().getValidOffsets(local);
        if (offsets.size() != 1) {
            throw new IllegalArgumentException(
                    "the time \"%s\" %s in %s because the clocks changed: expected a time with a UTC offset, such as +01:00"
                            .formatted(
                                    text,
                                    offsets.isEmpty() ? "does not exist" : "occurs twice",
                                    zone));
        }
        return local.toEpochSecond(offsets.getFirst());
    }

    /// Prints a second in UTC, in a form that [#parse] accepts.
    public static String format(long second) {
        return Instant.ofEpochSecond(second).toString();
    }

    /// Describes for an error message a period whose times cannot be mapped to revisions.
    public static String describe(ClockSetback setback) {
        return "times from %s to %s cannot be mapped to revisions, because %s"
                .formatted(
                        format(setback.getFirstSecond()),
                        format(setback.getLastSecond()),
                        setback.getLagging()
                                ? "replication from etcd was lagging then"
                                : "a leader's clock had jumped");
    }
}
