package io.lattice.server.etcdflags;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Holds the etcd option values from the command line, the environment or the configuration file.
/// Returns etcd's default for an option that was not given.
final class GivenOptions {
    private final Map<String, String> given = new LinkedHashMap<>();

    /// Sets an option's value, replacing any earlier one.
    ///
    /// @param source the option's name in messages, such as `flag -name`
    /// @throws OptionException if the value is invalid for the option
    void give(EtcdOption option, String text, String source) throws OptionException {
        // A path cannot contain a NUL character, and no other value needs one.
        String value = text.indexOf('\0') < 0 ? option.kind().kept(text) : null;
        if (value == null) {
            throw OptionException.ofUsage(
                    "invalid value \"%s\" for %s: expected %s"
                            .formatted(text.replace("\0", "\\0"), source, expected(option.kind())));
        }
        given.put(option.name(), value);
    }

    private static String expected(ValueKind kind) {
        return switch (kind) {
            case TEXT, FORGOTTEN -> "text without a NUL character";
            case BOOLEAN -> "true or false";
            case INTEGER -> "an integer";
            case COUNT -> "an integer of 0 or more";
            case DURATION -> "a duration such as 500ms or 1h30m";
        };
    }

    /// Returns the names of all options that were given.
    Set<String> names() {
        return given.keySet();
    }

    /// Returns whether the option was given a non-empty value. In etcd an empty value means unset.
    boolean has(String name) {
        return !given.getOrDefault(name, "").isEmpty();
    }

    /// Returns whether the option was given a value other than its default.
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

    ValueKind kind(String name) {
        return option(name).kind();
    }

    /// Passes the value of each renamed option on to its present name, unless that is given too.
    void adoptRenamed() {
        for (String name : List.copyOf(given.keySet())) {
            if (option(name).effect() == EtcdOption.Effect.RENAMED) {
                given.putIfAbsent(option(name).meaning(), text(name));
            }
        }
    }

    /// Returns the option's comma-separated elements, without duplicates.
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
            throw new IllegalArgumentException(
                    "internal error: Lattice's own table of options lacks %s. Your options are not at fault. Report a bug."
                            .formatted(name));
        }
        return option;
    }
}
