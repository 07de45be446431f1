package io.lattice.server.time;

import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Finds the time zone in which `date` prints. In POSIX, `TZ=GMT+2` is two hours behind UTC, whereas
/// Java takes it to be two hours ahead.
public final class LocalZone {

    private static final Pattern FIXED_OFFSET =
            Pattern.compile(
                    ":?(?:[A-Za-z]{3,}|<[\\w+-]{3,}>)([+-]?)(0?\\d|1[0-7])(?::([0-5]?\\d))?(?::00)?");

    private LocalZone() {}

    /// Returns the local zone of a process with the given variables.
    public static ZoneId of(Map<String, String> environment) {
        Matcher fixed = FIXED_OFFSET.matcher(environment.getOrDefault("TZ", ""));
        if (!fixed.matches()) {
            return ZoneId.systemDefault();
        }
        int sign = fixed.group(1).equals("-") ? 1 : -1;
        int minutes = fixed.group(3) == null ? 0 : Integer.parseInt(fixed.group(3));
        return ZoneOffset.ofHoursMinutes(sign * Integer.parseInt(fixed.group(2)), sign * minutes);
    }
}
