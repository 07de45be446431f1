package io.lattice.server.config;

import io.lattice.server.config.ConfigException.Problem;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tomlj.TomlArray;
import org.tomlj.TomlTable;

/// Collects the raw value of each configuration key from the file, the environment and the command
/// line, together with the problems found. A later source overrides an earlier one. Confined to the
/// thread that loads the configuration.
final class Settings {
    /// The source location of a value or problem. Problems are sorted by `order`, then by `line`.
    ///
    /// @param order 0 for the file, 1 for the environment, 2 for the command line
    /// @param line the line in the file, counted from 1; 0 for other sources
    /// @param base the base directory of relative paths
    record Place(int order, String text, int line, Path base) {
        @Override
        public String toString() {
            return line > 0 ? text + ":" + line : text;
        }
    }

    private record Raw(ConfigKey<?> key, Object toml, Place place) {}

    private record Located(Place place, Problem problem) {}

    private final Map<String, Raw> raw = new HashMap<>();
    private final Map<String, Place> sections = new HashMap<>();
    private final Set<String> tenants = new LinkedHashSet<>();
    private final Set<String> sources = new LinkedHashSet<>();
    private final List<Located> located = new ArrayList<>();
    private final Set<String> broken = new HashSet<>();
    private final Place fallback;

    /// Creates empty settings.
    ///
    /// @param fallback the location to report for a section that no source mentions
    Settings(Place fallback) {
        this.fallback = fallback;
    }

    void put(ConfigKey<?> key, Object toml, Place place) {
        raw.put(key.name(), new Raw(key, toml, place));
    }

    void section(String name, Place place) {
        sections.put(name, place);
    }

    /// Records that a tenant with this name is configured.
    void tenant(String name) {
        tenants.add(name);
    }

    /// Returns the names of the tenants that have a table, in file order.
    Set<String> tenants() {
        return tenants;
    }

    /// Records that a source with this name is configured.
    void source(String name) {
        sources.add(name);
    }

    Set<String> sources() {
        return sources;
    }

    /// Returns the keys that some source sets.
    List<ConfigKey<?>> givenKeys() {
        return raw.values().stream().<ConfigKey<?>>map(Raw::key).toList();
    }

    boolean has(ConfigKey<?> key) {
        return raw.containsKey(key.name());
    }

    /// Returns the key's value, or else its default, or null if it has neither. An invalid value or
    /// a missing required value is reported as a problem, and marks the key as broken.
    <T> @Nullable T get(ConfigKey<T> key) {
        Raw given = raw.get(key.name());
        if (given == null) {
            if (key.required()) {
                report(
                        key,
                        "this required key is missing. Set it to %s."
                                .formatted(key.type().expected()));
            }
            return key.defaultValue();
        }
        T value = key.type().parser().apply(given.toml());
        if (value == null) {
            report(key, invalid(render(given.toml()), key.type().expected()));
            return key.defaultValue();
        }
        return value;
    }

    /// Reports each value that is invalid for its key.
    void checkValues() {
        raw.values().forEach(given -> get(given.key()));
    }

    /// Returns the same as [#get(ConfigKey)], for a key that has a default.
    <T> T getOrDefault(ConfigKey<T> key) {
        T value = get(key);
        if (value == null) {
            throw new IllegalStateException(key.name() + " has no default");
        }
        return value;
    }

    /// Returns a path value, resolved against the base directory of the source that sets it.
    @Nullable Path getPath(ConfigKey<Path> key) {
        Path path = get(key);
        return path == null ? null : base(key).resolve(path).normalize();
    }

    /// Returns the directory from which a relative path in a key's value starts.
    Path base(ConfigKey<?> key) {
        return place(key).base();
    }

    /// Reports what is wrong with a key and marks the key as broken.
    void report(ConfigKey<?> key, String message) {
        broken.add(key.name());
        report(place(key), key.name(), message);
    }

    /// Reports what is wrong with the file or other part of the surroundings on which a key depends.
    /// A service manager repeats a start that has failed only for such reasons.
    void reportSurroundings(ConfigKey<?> key, String message) {
        broken.add(key.name());
        Place place = place(key);
        located.add(new Located(place, new Problem(place.toString(), key.name(), message, true)));
    }

    void report(Place place, String key, String message) {
        located.add(new Located(place, new Problem(place.toString(), key, message)));
    }

    /// Describes a key that is set as a problem, without reporting it.
    Problem problem(ConfigKey<?> key, String message) {
        return new Problem(place(key).toString(), key.name(), message);
    }

    /// Returns the value that was given for a key, as it is written in TOML.
    String written(ConfigKey<?> key) {
        return render(Objects.requireNonNull(raw.get(key.name())).toml());
    }

    /// Returns the message for a value that is malformed or out of range.
    static String invalid(Object value, String expected) {
        return "invalid value " + value + ": expected " + expected;
    }

    boolean isBroken(ConfigKey<?> key) {
        return broken.contains(key.name());
    }

    /// Returns all problems without duplicates, sorted by location.
    List<Problem> problems() {
        return located.stream()
                .sorted(
                        Comparator.<Located>comparingInt(item -> item.place().order())
                                .thenComparingInt(item -> item.place().line()))
                .map(Located::problem)
                .distinct()
                .toList();
    }

    /// Returns the location of the key, or of its section if the key is not set.
    private Place place(ConfigKey<?> key) {
        Raw given = raw.get(key.name());
        return given != null ? given.place() : sections.getOrDefault(key.section(), fallback);
    }

    /// Formats a TOML value for messages.
    static String render(Object toml) {
        return switch (toml) {
            case String text -> ValueType.quote(text);
            case TomlArray array ->
                    array.toList().stream()
                            .map(Settings::render)
                            .collect(Collectors.joining(", ", "[", "]"));
            case TomlTable _ -> "{...}";
            default -> toml.toString();
        };
    }
}
