package io.lattice.server.time;

import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Reads and prints durations such as `10s`, `1h30m` and `7d`.
public final class Durations {

    private static final Pattern PART =
            Pattern.compile(
                    "(\\d{1,9})\\s*(seconds?|secs?|s|minutes?|mins?|m|hours?|hrs?|h|days?|d|weeks?|w)\\s*");

    private static final long MINUTE = 60;
    private static final long HOUR = 60 * MINUTE;
    private static final long DAY = 24 * HOUR;
    private static final int CHARS_MAX = 100;

    private Durations() {}

    /// Returns the duration that a text names, or null if it names none.
    public static @Nullable Duration parse(String text) {
        String rest = text.strip();
        if (rest.isEmpty() || rest.length() > CHARS_MAX) {
            return null;
        }
        long seconds = 0;
        Matcher part = PART.matcher(rest);
        for (int at = 0; at < rest.length(); at = part.end()) {
            if (!part.region(at, rest.length()).lookingAt()) {
                return null;
            }
            seconds += Long.parseLong(part.group(1)) * unitSeconds(part.group(2));
        }
        return Duration.ofSeconds(seconds);
    }

    private static long unitSeconds(String unit) {
        return switch (unit.charAt(0)) {
            case 'w' -> 7 * DAY;
            case 'd' -> DAY;
            case 'h' -> HOUR;
            case 'm' -> MINUTE;
            default -> 1;
        };
    }

    /// Prints a duration with its two largest units. A negative one is printed as zero.
    public static String format(Duration duration) {
        long seconds = Math.max(0, duration.toSeconds());
        if (seconds >= DAY) {
            return parts(seconds / DAY, "d", seconds % DAY / HOUR, "h");
        }
        if (seconds >= HOUR) {
            return parts(seconds / HOUR, "h", seconds % HOUR / MINUTE, "m");
        }
        return seconds >= MINUTE
                ? parts(seconds / MINUTE, "m", seconds % MINUTE, "s")
                : seconds + "s";
    }

    private static String parts(long large, String largeUnit, long small, String smallUnit) {
        return large + largeUnit + (small == 0 ? "" : small + smallUnit);
    }
}
