package io.lattice.server.backup.format;

import com.google.common.base.Strings;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Prints and parses the parts of an [ObjectName]. Names sort by their sequence.
final class Spelling {

    private static final int SEQUENCE_DIGITS = 12;

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT)
                    .withZone(ZoneOffset.UTC);

    private static final Pattern NAME =
            Pattern.compile(
                    "(?:base-(?<base>\\d{12})|log-(?<segment>\\d{12})-(?<first>\\d{1,19}))"
                            + "-(?<revision>\\d{1,19})-(?<time>\\d{8}T\\d{6}Z)-(?<random>[0-9a-f]{8})");

    private Spelling() {}

    static String sequence(long sequence) {
        return Strings.padStart(Long.toString(sequence), SEQUENCE_DIGITS, '0');
    }

    /// Returns the text after which the segments from a sequence on sort.
    static String segmentsFrom(long sequence) {
        return "log-" + sequence(sequence);
    }

    static String time(long second) {
        return TIME.format(Instant.ofEpochSecond(second));
    }

    /// Parses what [#time] has printed.
    ///
    /// @throws DateTimeException if the text is not a time
    static long second(String time) {
        return Instant.from(TIME.parse(time)).getEpochSecond();
    }

    static String end(ObjectName name) {
        return time(name.second()) + "-" + HexFormat.of().toHexDigits(name.random());
    }

    static @Nullable ObjectName parse(String text) {
        Matcher parts = NAME.matcher(text);
        if (!parts.matches()) {
            return null;
        }
        try {
            long revision = Long.parseLong(parts.group("revision"));
            long second = second(parts.group("time"));
            int random = HexFormat.fromHexDigits(parts.group("random"));
            ObjectName name =
                    parts.group("base") != null
                            ? new ObjectName.Base(
                                    Long.parseLong(parts.group("base")), revision, second, random)
                            : new ObjectName.Segment(
                                    Long.parseLong(parts.group("segment")),
                                    Long.parseLong(parts.group("first")),
                                    revision,
                                    second,
                                    random);
            return name.toString().equals(text) ? name : null;
        } catch (NumberFormatException | DateTimeException notAName) {
            return null;
        }
    }
}
