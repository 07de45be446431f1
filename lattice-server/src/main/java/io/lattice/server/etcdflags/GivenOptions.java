package io.lattice.server.etcdflags;

import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// What was asked for, in whichever way, and etcd's defaults for all else.
final class GivenOptions {
    private final Map<String, String> given = new LinkedHashMap<>();

    /// Takes a value; a later one replaces an earlier one.
    ///
    /// @param source what messages call the option, such as `flag -name`
    /// @throws OptionException if the option can't have that value
    void give(EtcdOption option, String text, String source) throws OptionException {
        // No path can have a zero character, and nothing else needs one.
        String value = text.indexOf('\0') < 0 ? option.kind().kept(text) : null;
        if (value == null) {
            throw OptionException.ofUsage(
                    "invalid value \"%s\" for %s: allowed %s"
                            .formatted(text.replace("\0", "\\0"), source, allowed(option.kind())));
        }
        given.put(option.name(), value);
    }

    private static String allowed(ValueKind kind) {
        return switch (kind) {
            case TEXT, FORGOTTEN -> "any text without a zero character";
            case BOOLEAN -> "true or false";
            case INTEGER -> "an integer";
            case COUNT -> "an integer from 0 on";
            case DURATION -> "a time such as 500ms or 1h30m";
        };
    }

    /// The names of all options that were given.
    Set<String> names() {
        return given.keySet();
    }

    /// Whether it was given, and as something. An empty text is etcd's way to say "not at all".
    boolean has(String name) {
        return !given.getOrDefault(name, "").isEmpty();
    }

    /// Whether it was given and isn't what it would be anyway.
    boolean isUnusual(String name) {
        return has(name) && !text(name).equals(option(name).standard());
    }

    String text(String name) {
        String value = given.getOrDefault(name, "");
        return value.isEmpty() ? option(name).standard() : value;
    }

    boolean isOn(String name) {
        return text(name).equals("true");
    }

    long number(String name) {
        return Long.parseLong(text(name));
    }

    Duration duration(String name) {
        return Duration.ofNanos(number(name));
    }

    /// The elements between commas, each once.
    List<String> list(String name) {
        return Arrays.stream(text(name).split(","))
                .map(String::strip)
                .filter(element -> !element.isEmpty())
                .distinct()
                .toList();
    }

    private static EtcdOption option(String name) {
        EtcdOption option = EtcdOptions.byName().get(name);
        if (option == null) {
            throw new IllegalArgumentException("etcd has no option " + name);
        }
        return option;
    }
}
