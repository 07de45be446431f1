package io.lattice.server.config;

import io.lattice.cp.policy.CompactionPolicy;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The amount of history that automatic compaction retains, in etcd's notation. It is either a
/// plain number, which means hours or revisions depending on whether the compaction [Mode] is
/// periodic or revision, or a duration such as `1h30m`. Zero disables automatic compaction. Any
/// other duration is valid only in periodic mode.
///
/// @param number the plain number; null if the value is a duration
/// @param time the duration; null if the value is a plain number
record Retention(@Nullable Long number, @Nullable Duration time) {
    /// The values of `auto_compaction_mode`: retention by time or by number of revisions.
    enum Mode {
        PERIODIC,
        REVISION
    }

    /// Disables automatic compaction.
    static final Retention NONE = new Retention(0L, null);

    static final ValueType<Retention> TYPE =
            new ValueType<>(
                    "\"0\", a number of hours or revisions, or a duration such as \"30m\" or \"1h30m\", from 1 s to 8760 h",
                    text -> text,
                    Retention::parse,
                    _ -> true);

    private static final Pattern PART = Pattern.compile("(\\d{1,12}(?:\\.\\d{1,9})?)(h|ms|m|s)");
    private static final Pattern TIME = Pattern.compile("(?:" + PART.pattern() + ")+");
    private static final Pattern NUMBER = Pattern.compile("\\d{1,15}");

    private static @Nullable Retention parse(Object toml) {
        String text = toml instanceof Long ? toml.toString() : toml instanceof String s ? s : "";
        if (NUMBER.matcher(text).matches()) {
            return new Retention(Long.valueOf(text), null);
        }
        if (!TIME.matcher(text).matches()) {
            return null;
        }
        BigDecimal millis = BigDecimal.ZERO;
        Matcher parts = PART.matcher(text);
        while (parts.find()) {
            millis = millis.add(new BigDecimal(parts.group(1)).multiply(unitMillis(parts)));
        }
        return isKept(millis) ? new Retention(null, Duration.ofMillis(millis.longValue())) : null;
    }

    private static BigDecimal unitMillis(Matcher part) {
        return BigDecimal.valueOf(
                switch (part.group(2)) {
                    case "h" -> 3_600_000;
                    case "m" -> 60_000;
                    case "s" -> 1_000;
                    default -> 1;
                });
    }

    private static boolean isKept(BigDecimal millis) {
        return millis.signum() == 0
                || (millis.compareTo(BigDecimal.valueOf(1_000)) >= 0
                        && millis.compareTo(
                                        BigDecimal.valueOf(
                                                CompactionPolicy.RETENTION_MAX.toMillis()))
                                <= 0);
    }

    /// Returns the compaction policy for this value in a mode, or null if it is invalid in that
    /// mode.
    @Nullable CompactionPolicy in(Mode mode) {
        return switch (mode) {
            case PERIODIC -> periodic();
            case REVISION ->
                    number == null
                            ? time != null && time.isZero() ? CompactionPolicy.OFF : null
                            : CompactionPolicy.revisions(number);
        };
    }

    private @Nullable CompactionPolicy periodic() {
        if (time != null) {
            return CompactionPolicy.periodic(time);
        }
        long hours = number == null ? 0 : number;
        return hours <= CompactionPolicy.RETENTION_MAX.toHours()
                ? CompactionPolicy.periodic(Duration.ofHours(hours))
                : null;
    }

    /// Returns the number or duration as text for messages.
    @Override
    public String toString() {
        return number != null ? number.toString() : String.valueOf(time);
    }
}
