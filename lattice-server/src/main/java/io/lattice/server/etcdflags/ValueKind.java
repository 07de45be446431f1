package io.lattice.server.etcdflags;

import java.math.BigDecimal;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The type of an etcd option's value, with the syntax of Go's `flag` package. Each type converts
/// its values to one canonical string form.
enum ValueKind {
    /// Any text, stored unchanged.
    TEXT {
        @Override
        @Nullable String kept(String text) {
            return text;
        }
    },
    /// A boolean, stored as `true` or `false`.
    BOOLEAN {
        @Override
        @Nullable String kept(String text) {
            return TRUE.contains(text) ? "true" : FALSE.contains(text) ? "false" : null;
        }
    },
    /// Any text or no value, for obsolete options that etcd accepts and ignores.
    FORGOTTEN {
        @Override
        @Nullable String kept(String text) {
            return text;
        }
    },
    /// An integer, stored in decimal.
    INTEGER {
        @Override
        @Nullable String kept(String text) {
            try {
                return Long.decode(text).toString();
            } catch (NumberFormatException notANumber) {
                return null;
            }
        }
    },
    /// An integer that isn't negative.
    COUNT {
        @Override
        @Nullable String kept(String text) {
            String number = INTEGER.kept(text);
            return number == null || number.startsWith("-") ? null : number;
        }
    },
    /// A duration such as `1h30m`. It is stored in nanoseconds, the unit of plain numbers in
    /// configuration files.
    DURATION {
        @Override
        @Nullable String kept(String text) {
            if (text.equals("0") || !TIME.matcher(text).matches()) {
                return text.equals("0") ? text : null;
            }
            BigDecimal nanos = BigDecimal.ZERO;
            Matcher parts = PART.matcher(text);
            while (parts.find()) {
                nanos =
                        nanos.add(
                                new BigDecimal(parts.group(1))
                                        .multiply(BigDecimal.valueOf(nanosOf(parts.group(2)))));
            }
            return (text.startsWith("-") ? nanos.negate() : nanos).toBigInteger().toString();
        }
    };

    private static final Set<String> TRUE = Set.of("1", "t", "T", "TRUE", "true", "True");
    private static final Set<String> FALSE = Set.of("0", "f", "F", "FALSE", "false", "False");
    private static final Pattern PART =
            Pattern.compile("([0-9]{1,18}(?:\\.[0-9]{1,9})?|\\.[0-9]{1,9})(ns|us|µs|ms|s|m|h)");
    private static final Pattern TIME = Pattern.compile("[+-]?(?:" + PART.pattern() + ")+");

    /// Returns whether the option may appear without a value, which then means `true`.
    boolean standsAlone() {
        return this == BOOLEAN || this == FORGOTTEN;
    }

    private static long nanosOf(String unit) {
        return switch (unit) {
            case "ns" -> 1;
            case "us", "µs" -> 1_000;
            case "ms" -> 1_000_000;
            case "s" -> 1_000_000_000;
            case "m" -> 60_000_000_000L;
            default -> 3_600_000_000_000L;
        };
    }

    /// Returns the canonical form of a value, or null if the text is invalid for this type.
    abstract @Nullable String kept(String text);
}
